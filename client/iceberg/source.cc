#include "client/iceberg/source.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <arrow/record_batch.h>
#include <fmt/format.h>

#include "client/table/snapshot_scan.h"
#include "client/table/table_partitions.h"
#include "storage/base/crc32c.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/checksum.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/hive/partition_management.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/properties/held_properties.h"
#include "storage/model/properties/internal_keys.h"
#include "storage/model/properties/ownership.h"
#include "storage/model/properties/upgrade_mark.h"
#include "storage/table/record/file_verifier.h"

namespace skep::iceberg {
namespace {

// Properties that change often, and never what a file means.
bool IsBookkeeping(const std::string& name) {
  return IsInternalProperty(name) || name.starts_with("last_modified") ||
         name == "transient_lastDdlTime" || name == kReadOnlyProperty;
}

// These also change when the table moves between Hive and Skep.
bool IsBookkeepingOrOwners(const std::string& name) {
  const std::string lower = AsciiLower(name);
  return IsBookkeeping(name) || lower == "no_cleanup" || lower.starts_with("transactional") ||
         lower == kPurgeProperty || lower == "auto.purge" || lower == "skip.trash" ||
         lower == kPartitionRetentionProperty || lower.starts_with(HeldPropertyName("")) ||
         lower.starts_with("skep.compaction.");
}

std::string ReadingRulesOf(const client::TableInfo& table, bool (*is_ignored)(const std::string&)) {
  std::string rules = fmt::format("{} {}\n", table.id.value(), FileFormatName(table.format));
  for (const Column& column : table.schema.columns)
    rules += column.name + " " + column.type.ToString() + "\n";
  for (const auto& [name, value] : table.properties) {
    if (!is_ignored(name)) rules += fmt::format("{}={}\n", name, value);
  }
  const uint32_t forward = Crc32c(rules);
  std::ranges::reverse(rules);
  return fmt::format("{:08x}{:08x}", forward, Crc32c(rules));
}

void SetTable(std::shared_ptr<const client::TableInfo> table, SourcePartition& partition) {
  partition.reading_rules = ReadingRulesOf(*table, IsBookkeepingOrOwners);
  partition.former_reading_rules = ReadingRulesOf(*table, IsBookkeeping);
  partition.table = std::move(table);
}

}  // namespace

void SourcePartition::Reconcile(PublishedPartition& published) const {
  if (published.reading_rules == former_reading_rules) published.reading_rules = reading_rules;
  std::vector<std::pair<std::string, int64_t>> replaced;
  std::ranges::set_symmetric_difference(
      checksums, published.checksums, std::back_inserter(replaced));
  for (const auto& [file, time] : times) {
    const auto known = published.times.find(file);
    if (known != published.times.end() && known->second != time) replaced.emplace_back(file, time);
  }
  for (const auto& [file, mark] : replaced) {
    published.seen_deletes.erase(file);
    // Under another name it counts as gone.
    if (auto seen = published.seen.extract(file)) {
      seen.key() += " replaced";
      published.seen.insert(std::move(seen));
    }
  }
}

std::set<std::string> SourcePartition::FileNames() const {
  std::set<std::string> names = delete_files;
  for (const SourceFile& file : files) names.insert(file.name);
  return names;
}

bool SourcePartition::IsAsPublished(const PublishedPartition& published) const {
  const auto seen = [&](const SourceFile& file) { return published.seen.contains(file.name); };
  return files.size() == published.seen.size() && std::ranges::all_of(files, seen) &&
         delete_files == published.seen_deletes && write_ids == published.write_ids &&
         reading_rules == published.reading_rules && times == published.times;
}

absl::StatusOr<Source> Source::Open(std::shared_ptr<client::TransactionCore> core,
                                    fs::FileSystem& fs,
                                    const TableName& name,
                                    const Warnings& warn) {
  SKEP_ASSIGN_OR_RETURN(client::TableInfo table, core->GetTable(name));
  if (!IsTransactional(table.kind)) {
    return MakeError(
        ErrorReason::kTableNotTransactional,
        name.ToString() +
            " is not transactional; Iceberg's own procedures migrate an external table "
            "of ORC, Parquet or Avro. Copy any other with CREATE TABLE ... AS SELECT",
        {{"table", name.ToString()}});
  }
  SKEP_ASSIGN_OR_RETURN(
      const auto scan,
      client::SnapshotScan::Open(core, fs, name, {.warn = warn, .may_copy = true}));
  Source source;
  source.core_ = std::move(core);
  source.fs_ = &fs;
  source.table_ = std::make_shared<const client::TableInfo>(std::move(table));
  source.write_ids_ = scan->write_ids();
  source.columns_ = scan->columns();
  SourcePartition usual;
  SetTable(source.table_, usual);
  SKEP_RETURN_IF_ERROR(
      scan->ForEachPartition([&](const std::string& directory, const table::Scan& files) {
        SourcePartition partition = usual;
        partition.name = directory;
        if (const PartitionStorage& own = scan->current().storage; own != PartitionStorage())
          SetTable(std::make_shared<client::TableInfo>(AsStoredIn(*source.table_, own)), partition);
        return source.AddPartition(std::move(partition), files);
      }));
  return source;
}

absl::Status Source::ChecksumLookalikes(const SyncState& published) {
  if (!Ownership(*table_).is_followed() || !table_->partitioned()) return absl::OkStatus();
  // A file's name below its partition, and its time or 0.
  using Look = std::pair<std::string, int64_t>;
  const auto look_of =
      [](const std::string& partition, const std::string& file, const auto& times) {
        return Look(file.substr(partition.size() + 1), times.contains(file) ? times.at(file) : 0);
      };
  std::map<Look, std::set<std::string>> holders;
  for (const auto& [name, partition] : published.partitions) {
    for (const auto& [file, seen] : partition.seen)
      holders[look_of(name, file, partition.times)].insert(name);
  }
  for (const SourcePartition& partition : partitions_) {
    for (const std::string& file : partition.FileNames())
      holders[look_of(partition.name, file, partition.times)].insert(partition.name);
  }
  return ParallelFor(
      fs::RequestLimit(table_->location), partitions_.size(), [&](size_t i) -> absl::Status {
        SourcePartition& partition = partitions_[i];
        const auto is_elsewhere = [&](const Look& look) {
          const auto found = holders.find(look);
          return found != holders.end() &&
                 found->second.size() > found->second.count(partition.name);
        };
        for (const std::string& name : partition.FileNames()) {
          const Look look = look_of(partition.name, name, partition.times);
          if (!is_elsewhere(look) && !is_elsewhere({look.first, 0})) continue;
          const size_t space = name.rfind(' ');
          const int64_t size = ParseInt64(name.substr(space + 1)).value_or(0);
          SKEP_ASSIGN_OR_RETURN(const auto file,
                                fs_->OpenForRead(table_->location + name.substr(0, space)));
          SKEP_ASSIGN_OR_RETURN(partition.checksums[name], fs::ChecksumOf(*file, size));
        }
        return absl::OkStatus();
      });
}

absl::StatusOr<std::string> Source::NameOf(const table::SourceFile& file,
                                           const std::optional<FileRecord>& record,
                                           SourcePartition& partition,
                                           int64_t* bytes) const {
  if (file.tail != nullptr) {
    *bytes = static_cast<int64_t>(file.tail->file_length);
  } else {
    SKEP_ASSIGN_OR_RETURN(const fs::FileInfo info, fs_->Stat(file.path));
    *bytes = info.size;
  }
  const size_t common = file.path.starts_with(table_->location) ? table_->location.size() : 0;
  std::string name = fmt::format("{} {}", file.path.substr(common), *bytes);
  if (!record || record->times.empty()) return name;
  const auto time = record->times.find(
      table::PathBelow(PartitionDirectory(table_->location, partition.name), file.path));
  if (time != record->times.end()) partition.times[name] = time->second.time_since_epoch().count();
  return name;
}

absl::Status Source::AddPartition(SourcePartition partition, const table::Scan& scan) {
  const std::vector<table::ScanPiece>& files = scan.pieces();
  bool depends_on_snapshot = false;
  const std::vector<table::SourceFile>* last_deletes = nullptr;
  for (const table::ScanPiece& piece : files) {
    // A sync relies on a row id standing for one stored row.
    if (piece.file.first_layout) return UpgradeFirst(table_->name, "publish");
    SourceFile& file = partition.files.emplace_back(SourceFile{.whole = piece});
    SKEP_ASSIGN_OR_RETURN(file.name, NameOf(piece.file, scan.record(), partition, &file.bytes));
    if (const std::optional<FileRecord>& record = scan.record()) {
      const std::string dir = PartitionDirectory(table_->location, partition.name);
      file.checksum = FindChecksum(record->checksums, table::PathBelow(dir, piece.file.path));
    }
    if (piece.deletes == nullptr) continue;
    depends_on_snapshot |= table::RowsNeedCheck(piece.file, write_ids_);
    if (std::exchange(last_deletes, piece.deletes.get()) == piece.deletes.get()) continue;
    for (const table::SourceFile& deletes : *piece.deletes) {
      int64_t bytes = 0;
      SKEP_ASSIGN_OR_RETURN(std::string name, NameOf(deletes, scan.record(), partition, &bytes));
      partition.delete_files.insert(std::move(name));
      depends_on_snapshot |= table::RowsNeedCheck(deletes, write_ids_);
    }
  }
  if (depends_on_snapshot) partition.write_ids = FormatWriteIdList(write_ids_);
  if (!files.empty()) partitions_.push_back(std::move(partition));
  return absl::OkStatus();
}

absl::Status Source::Read(const SourcePartition& partition,
                          const SourceFile& file,
                          const table::ScanPiece& piece,
                          Columns columns,
                          const std::shared_ptr<table::LoadedDeletes>& deletes,
                          const Consume& consume) const {
  client::Split split{.table = *partition.table,
                      .write_ids = write_ids_,
                      .partitions = {{partition.name, {piece}}}};
  // Each sync reads the ids of all files in a partition that has changed, but copies few of them.
  if (columns == Columns::kNone) split.partitions[0].pieces[0].file.recorded = nullptr;
  SKEP_ASSIGN_OR_RETURN(const auto scan,
                        client::SnapshotScan::OpenSplit(*fs_,
                                                        std::move(split),
                                                        {.last_deletes = deletes,
                                                         .row_ids_as_runs = true,
                                                         .no_columns = columns == Columns::kNone}));
  for (int64_t row = 0; true;) {
    SKEP_ASSIGN_OR_RETURN(const std::optional<client::SnapshotBatch> next, scan->Next());
    if (!next) return core_->CheckLease();
    const format::BatchPtr& rows = next->batch->rows;
    IdRuns ids;
    AppendAcidRuns(next->batch->runs, 0, &ids);
    if (ids.empty()) ids = {{{file.number, 0, row}, rows->num_rows(), 0}};
    SKEP_RETURN_IF_ERROR(consume(rows, ids));
    row += rows->num_rows();
  }
}

}  // namespace skep::iceberg
