#include "server/duties/restore/reconcile_record.h"

#include <algorithm>
#include <iterator>

#include "storage/acid/obsolete.h"
#include "storage/table/file_facts.h"
#include "storage/table/record/recorded_files.h"
#include "storage/table/sources.h"

namespace skep::duties {
namespace {

bool HasAborted(const StoredState& known, const TableRow& table, TxnId txn) {
  if (txn <= table.adopted_txn_bound)
    return std::ranges::binary_search(table.adopted_aborted_txns, txn.value());
  const auto next = known.aborted_txns.upper_bound(txn);
  return next != known.aborted_txns.begin() && txn <= std::prev(next)->second.last;
}

// A Hive 3 name has no transaction id, but an output is newer than the files that it replaces.
bool IsLaterOutput(const acid::AcidDir& dir,
                   const TableEvidence& evidence,
                   const FileSizes& recorded) {
  if (!dir.name.visibility.is_none()) return evidence.compactions.contains(dir.name.visibility);
  const bool is_base = dir.name.kind == acid::DirKind::kBase;
  if (dir.name.statement || (is_base && !dir.IsCompactedBase())) return false;
  return std::ranges::any_of(recorded, [&](const auto& file) {
    const auto input =
        acid::ParseDirName(table::DirectoryOfFile(file.first)).value_or(std::nullopt);
    return input ? acid::Covers(dir.name, *input) : is_base;
  });
}

// Among the originals and recorded directories of `part`.
std::vector<std::string> StaleFiles(fs::FileSystem& fs,
                                    const std::string& dir,
                                    TableKind kind,
                                    const acid::Selection& part,
                                    const FileSizes& recorded) {
  std::vector<std::string> stale;
  for (const auto& [path, size] : table::ListDataFiles(fs, dir, part, kind).value_or(FileSizes())) {
    if (size > 0 && !recorded.contains(path) && !table::MayGrow(kind, path)) stale.push_back(path);
  }
  // A stream's side file goes when its batch ends, and an old one would hide committed rows.
  for (const auto& [path, size] : recorded) {
    if (path.ends_with('/') || !table::MayGrow(kind, path)) continue;
    const auto flushed = table::ReadFlushLength(fs, fs::JoinPath(dir, path)).value_or(std::nullopt);
    if (flushed && *flushed < size) stale.push_back(acid::FlushLengthFileName(path));
  }
  return stale;
}

}  // namespace

RecordGaps FindRecordGaps(fs::FileSystem& fs,
                          const StoredState& known,
                          const TableRow& table,
                          const TableEvidence& evidence,
                          const IdSet& later,
                          const IdSet& aborted) {
  RecordGaps gaps{.unrecorded = {{"", later}}};
  for (auto it = known.unrecorded.lower_bound({table.id, ""});
       it != known.unrecorded.end() && it->second.table == table.id;
       ++it) {
    gaps.unrecorded[it->second.partition].AddRange(it->second.first.value(),
                                                   it->second.last.value());
  }
  std::map<std::string, FileSizes> records;
  ForEachRecordedFile(known, table.id, [&](const auto& partition, const auto& path) {
    records[partition][path] = known.files.at({table.id, partition, path}).size;
  });
  for (const auto& [partition, found] : evidence.survey) {
    const std::string dir = PartitionDirectory(table.location, partition);
    const FileSizes& recorded = records[partition];
    const IdSet open = gaps.unrecorded[""].With(gaps.unrecorded[partition]);
    const acid::Listing listing = table::ListDirectory(fs, dir).value_or(acid::Listing());
    acid::Selection settled;
    if (!open.Contains(0) &&
        (partition.empty() || known.partitions.contains({table.id, partition})))
      settled.originals = listing.originals;
    for (const acid::AcidDir& listed : listing.dirs) {
      const acid::AcidDirName& name = listed.name;
      const int64_t last = std::max<int64_t>(name.max_write_id, 0);
      const bool is_write = name.visibility.is_none() && !listed.IsCompactedBase();
      if (open.CountWithin(std::max<int64_t>(name.min_write_id, 0), last) > 0) continue;
      if (!table::FilesUnder(recorded, name.name).empty()) {
        settled.deltas.push_back(listed);
      } else if (IsLaterOutput(listed, evidence, recorded)) {
        gaps.unrecorded[partition].Add(last);
      } else if (is_write ? HasCommittedWrite(name, aborted)
                          : !HasAborted(known, table, name.visibility)) {
        gaps.stale.push_back({dir, name.name});
      }
    }
    for (const std::string& path : StaleFiles(fs, dir, table.kind, settled, recorded))
      gaps.stale.push_back({dir, path});
  }
  return gaps;
}

}  // namespace skep::duties
