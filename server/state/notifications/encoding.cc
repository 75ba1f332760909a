#include "server/state/notifications/encoding.h"

#include <zstd.h>

#include <algorithm>
#include <concepts>
#include <type_traits>
#include <utility>

#include "storage/base/check.h"
#include "storage/model/packed_fields.h"

namespace skep::state {
namespace {

template <class T, class Model>
concept MaybeConst = std::same_as<std::remove_const_t<T>, Model>;

// These pass the stored fields of each structure to a writer or a reader.
void StoredFields(auto& io, MaybeConst<TableName> auto& name) { io(name.database, name.table); }
void StoredFields(auto& io, MaybeConst<Column> auto& column) {
  io(column.name, column.type, column.comment);
}
void StoredFields(auto& io, MaybeConst<ViewDefinition> auto& view) {
  io(view.query, view.database, view.materialized, view.rewrite);
}
void StoredFields(auto& io, MaybeConst<TableStatistics> auto& statistics) { io(statistics.rows); }
void StoredFields(auto& io, MaybeConst<DatabaseImage> auto& image) {
  auto& row = image.row;
  io(row.name, row.comment, row.location, row.owner, row.properties, image.fields);
}
void StoredFields(auto& io, MaybeConst<TableImage> auto& image) {
  auto& row = image.row;
  auto& schema = row.schema;
  io(row.id, row.name, row.kind, row.format, row.location, row.create_time);
  io(schema.columns, schema.partition_columns, schema.bucketing.columns, schema.bucketing.count);
  io(row.properties, row.view, row.statistics, image.fields);
}
void StoredFields(auto& io, MaybeConst<PartitionImage> auto& image) {
  auto& storage = image.storage;
  io(image.name, storage.location, storage.format, storage.properties, image.fields);
}
void StoredFields(auto& io, MaybeConst<Notification::Partition> auto& partition) {
  io(partition.image, partition.former, partition.files, partition.parameters);
}
void StoredFields(auto& io, MaybeConst<Notification::Write> auto& write) {
  io(write.table, write.name, write.write_id, write.partitions);
}
void StoredFields(auto& io, MaybeConst<Notification> auto& one) {
  using enum Notification::Type;
  io(one.type, one.time, one.name);
  if (one.type <= kCommitCompaction) io(one.txns, one.write_ids, one.writes);
  if (one.type == kCommitCompaction) io(one.compaction, one.compaction_type, one.partitions);
  if (one.type > kCommitCompaction)
    io(one.image, one.former_image, one.partitions, one.attachments);
}
void StoredFields(auto& io, MaybeConst<BlockHeader> auto& header) {
  io(header.compressed, header.lowest_commit, header.highest_commit);
}

constexpr bool HighestOf(bool /*value*/) { return true; }
constexpr int32_t HighestOf(int32_t /*value*/) { return INT32_MAX; }
constexpr auto HighestOf(TableKind /*value*/) { return TableKind::kView; }
constexpr auto HighestOf(FileFormat /*value*/) { return FileFormat::kOther; }
constexpr auto HighestOf(CompactionType /*value*/) { return CompactionType::kRebalance; }
constexpr auto HighestOf(Notification::Type /*value*/) { return Notification::Type::kInvalidate; }

class NotificationWriter {
 public:
  explicit NotificationWriter(std::string& out) : out_(out) {}

  void operator()(const auto&... values) { (Write(values), ...); }

 private:
  template <class T>
  void Write(const T& value) {
    if constexpr (std::is_scalar_v<T>) {
      PackNumber(out_, static_cast<int64_t>(value));
    } else {
      StoredFields(*this, value);
    }
  }
  template <class Tag>
  void Write(const StrongId<Tag>& id) {
    Write(id.value());
  }
  void Write(const Timestamp& time) { Write(time.time_since_epoch().count()); }
  void Write(const std::string& text) { PackText(out_, text); }
  void Write(const HiveType& type) { Write(type.ToString()); }
  template <class T>
  void Write(const std::optional<T>& value) {
    Write(value.has_value());
    if (value) Write(*value);
  }
  template <class T>
  void Write(const std::vector<T>& items) {
    Write(items.size());
    for (const T& item : items) Write(item);
  }
  void Write(const Properties& properties) {
    Write(properties.size());
    for (const auto& [key, value] : properties) (*this)(key, value);
  }

  std::string& out_;
};

class NotificationReader : public PackedReader {
 public:
  using PackedReader::PackedReader;

  void operator()(auto&... values) { (Read(values), ...); }

 private:
  template <class T>
  void Read(T& value) {
    if constexpr (std::is_scalar_v<T>) {
      value = static_cast<T>(AtMost(static_cast<size_t>(HighestOf(value))));
    } else {
      StoredFields(*this, value);
    }
  }
  void Read(int64_t& number) { number = Number(); }
  template <class Tag>
  void Read(StrongId<Tag>& id) {
    id = StrongId<Tag>(Number());
  }
  void Read(Timestamp& time) { time = Timestamp(std::chrono::milliseconds(Number())); }
  void Read(std::string& text) { text = Text(); }
  void Read(HiveType& type) {
    absl::StatusOr<HiveType> parsed = ParseStoredType(Text());
    if (!parsed.ok()) Fail();
    type = std::move(parsed).value_or(HiveType());
  }
  template <class T>
  void Read(std::optional<T>& value) {
    if (AtMost(1) == 1) Read(value.emplace());
  }
  template <class T>
  void Read(std::vector<T>& items) {
    for (size_t left = Count(); left > 0 && ok(); --left) Read(items.emplace_back());
  }
  void Read(Properties& properties) {
    for (size_t left = Count(); left > 0 && ok(); --left) Read(properties[Text()]);
  }
};

std::string EncodeWhole(const auto& value) {
  std::string bytes;
  NotificationWriter{bytes}(value);
  return bytes;
}

template <class T>
std::optional<T> DecodeWhole(std::string_view bytes) {
  T value;
  NotificationReader reader(bytes);
  reader(value);
  return reader.ok() && reader.at_end() ? std::optional(std::move(value)) : std::nullopt;
}

std::optional<std::string> DecompressBody(std::string_view frame) {
  constexpr uint64_t kHighestRatio = 1 << 15;  // that zstd can reach
  const uint64_t size = ZSTD_getFrameContentSize(frame.data(), frame.size());
  if (size > kHighestRatio * frame.size()) return std::nullopt;
  std::string body(size, '\0');
  if (ZSTD_decompress(body.data(), size, frame.data(), frame.size()) != size) return std::nullopt;
  return body;
}

}  // namespace

std::string EncodeImage(const DatabaseImage& image) { return EncodeWhole(image); }
std::string EncodeImage(const TableImage& image) { return EncodeWhole(image); }

std::optional<DatabaseImage> DecodeDatabaseImage(std::string_view bytes) {
  return DecodeWhole<DatabaseImage>(bytes);
}

std::optional<TableImage> DecodeTableImage(std::string_view bytes) {
  std::optional<TableImage> image = DecodeWhole<TableImage>(bytes);
  if (image && image->row.kind == TableKind::kView && !image->row.view) return std::nullopt;
  return image;
}

void BlockHeader::Include(TxnId commit) {
  if (commit.is_none()) return;
  lowest_commit = lowest_commit.is_none() ? commit : std::min(lowest_commit, commit);
  highest_commit = std::max(highest_commit, commit);
}

void AppendNotification(const Notification& notification, std::string& body) {
  NotificationWriter{body}(notification);
}

std::string EncodeBlock(const BlockHeader& header, std::string_view body) {
  std::string data = EncodeWhole(header);
  if (!header.compressed) return data.append(body);
  std::string frame(ZSTD_compressBound(body.size()), '\0');
  const size_t size = ZSTD_compress(frame.data(), frame.size(), body.data(), body.size(), 1);
  SKEP_CHECK(ZSTD_isError(size) == 0);
  return data.append(frame, 0, size);
}

BlockHeader TakeBlockHeader(std::string_view& data) {
  BlockHeader header;
  NotificationReader reader(data);
  reader(header);
  data = reader.rest();
  return header;
}

std::optional<std::vector<Notification>> DecodeBlock(std::string_view data) {
  std::optional<std::string> body;
  if (TakeBlockHeader(data).compressed) {
    body = DecompressBody(data);
    if (!body) return std::nullopt;
    data = *body;
  }
  std::vector<Notification> notifications;
  for (NotificationReader reader(data); !reader.at_end();) {
    Notification& one = notifications.emplace_back();
    reader(one);
    if (!reader.ok() || (one.type <= Notification::Type::kCommitCompaction && one.txns.empty()))
      return std::nullopt;
  }
  return notifications;
}

}  // namespace skep::state
