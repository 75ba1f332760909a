#include "storage/format/orc/read/row_index.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "storage/format/orc/encoding/wire_scan.h"
#include "storage/format/orc/orc.pb.h"
#include "storage/format/orc/statistics.h"

namespace skep::orc {

namespace {

constexpr uint64_t kMaxIndexBytes = 64 << 20;

// A whole stream of the index. nullopt where there is none that can be what it should be.
template <class Message>
std::optional<Message> ReadIndex(StripeSource& source, const PlanNode& node, StreamKind kind) {
  const uint64_t length = source.StreamLength(node.column, kind);
  if (length == 0 || length > kMaxIndexBytes) return std::nullopt;
  ByteStream stream = source.Open(node, kind);
  std::string bytes;
  while (true) {
    if (!stream.Want(1).ok()) return std::nullopt;
    if (stream.available() == 0) break;
    if (bytes.size() + stream.available() > kMaxIndexBytes) return std::nullopt;
    bytes.append(reinterpret_cast<const char*>(stream.data()), stream.available());
    stream.Advance(stream.available());
  }
  absl::StatusOr<Message> message = ParseWithin<Message>(bytes, &source.index_memory());
  if (!message.ok()) return std::nullopt;
  return *std::move(message);
}

bool ReadOne(StripeSource& source,
             const PlanNode& node,
             size_t groups,
             std::vector<RowGroup>* out) {
  const auto index = ReadIndex<proto::RowIndex>(source, node, StreamKind::kRowIndex);
  if (!index || static_cast<size_t>(index->entry_size()) != groups) return false;
  out->reserve(groups);
  for (const proto::RowIndexEntry& entry : index->entry()) {
    RowGroup& group = out->emplace_back();
    group.positions.assign(entry.positions().begin(), entry.positions().end());
    if (entry.has_statistics()) group.statistics = FromProto(entry.statistics());
  }
  return true;
}

}  // namespace

bool ReadIndexes(
    StripeSource& source, const PlanNode& node, bool below, size_t groups, StripeIndexes* indexes) {
  if (!indexes->contains(node.column)) {
    std::vector<RowGroup> read;
    if (!ReadOne(source, node, groups, &read)) return false;
    indexes->emplace(node.column, std::move(read));
  }
  return !below ||
         std::all_of(node.children.begin(), node.children.end(), [&](const PlanNode& child) {
           return ReadIndexes(source, child, true, groups, indexes);
         });
}

std::vector<BloomFilter> ReadBloomFilters(StripeSource& source,
                                          const PlanNode& node,
                                          size_t groups) {
  auto index = ReadIndex<proto::BloomFilterIndex>(source, node, StreamKind::kBloomFilterUtf8);
  if (!index || static_cast<size_t>(index->bloom_filter_size()) != groups) return {};
  std::vector<BloomFilter> filters;
  filters.reserve(groups);
  for (proto::BloomFilter& entry : *index->mutable_bloom_filter()) {
    std::optional<BloomFilter> filter =
        BloomFilter::Of(entry.hash_functions(), std::move(*entry.mutable_utf8_bitset()));
    if (!filter) return {};
    filters.push_back(*std::move(filter));
  }
  return filters;
}

}  // namespace skep::orc
