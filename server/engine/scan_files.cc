#include "server/engine/scan_files.h"

#include <optional>
#include <utility>

#include "proto/wire/base_wire.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/stored_time.h"
#include "storage/model/properties/upgrade_mark.h"
#include "storage/table/file_facts.h"
#include "storage/table/source_errors.h"

namespace skep::rpc {
namespace {

struct RowIdBounds {
  orc::AcidKey lowest;
  orc::AcidKey highest;
};

// `statistics` are those of a file with events, or of one of its stripes.
std::optional<RowIdBounds> BoundsOf(const orc::Tail& tail,
                                    const std::vector<orc::ColumnStatistics>& statistics) {
  constexpr size_t kFirstColumn = 2;
  if (!tail.StatisticsTrusted() || statistics.size() < kFirstColumn + 3) return std::nullopt;
  const orc::ColumnStatistics* const id = &statistics[kFirstColumn];
  if (!std::all_of(id, id + 3, [](const auto& part) { return part.int_min && part.int_max; }))
    return std::nullopt;
  return RowIdBounds{{*id[0].int_min, static_cast<int32_t>(*id[1].int_min), *id[2].int_min},
                     {*id[0].int_max, static_cast<int32_t>(*id[1].int_max), *id[2].int_max}};
}

void SetRowId(const orc::AcidKey& from, v1::RowId* to) {
  to->set_write_id(from.original_write_id);
  to->set_bucket(from.bucket);
  to->set_row(from.row_id);
}

void DescribeTail(const orc::Tail& tail, v1::ScanFile& to) {
  to.set_length(static_cast<int64_t>(tail.file_length));
  to.set_rows(static_cast<int64_t>(tail.rows));
  for (const orc::Stripe& stripe : tail.stripes)
    to.add_stripes()->set_offset(static_cast<int64_t>(stripe.offset));
}

absl::Status DescribeEvents(fs::FileSystem& fs, const table::SourceFile& file, v1::ScanFile& to) {
  const orc::Tail& tail = *file.tail;
  to.set_has_events(true);
  for (int i = 0; i < to.stripes_size() && !tail.stripe_statistics.empty(); ++i) {
    if (const auto bounds = BoundsOf(tail, tail.stripe_statistics.Of(i)))
      SetRowId(bounds->highest, to.mutable_stripes(i)->mutable_row_id_bound());
  }
  const std::optional<RowIdBounds> bounds = BoundsOf(tail, tail.file_statistics);
  const bool deletes = file.dir && file.dir->kind == acid::DirKind::kDeleteDelta;
  // Hive 3's compactor leaves no statistics, and can put deletes into the wrong bucket's file.
  if (!bounds && deletes) return table::CheckAllEvents(fs, file);
  if (!bounds || tail.rows == 0) return absl::OkStatus();
  const auto& [lowest, highest] = *bounds;
  for (const int32_t property : {lowest.bucket, highest.bucket}) {
    const auto decoded = acid::DecodeBucket(property);
    if (!decoded.ok() || decoded->bucket != file.bucket)
      return table::CorruptError(file.path, "has events of another bucket than its name says");
  }
  // Two transactions can delete the same row, so deletes may repeat an id.
  if (!deletes && lowest.original_write_id == highest.original_write_id &&
      lowest.bucket == highest.bucket && lowest.row_id >= 0 && highest.row_id >= 0 &&
      highest.row_id - lowest.row_id == to.rows() - 1)
    SetRowId(lowest, to.mutable_first_row_id());
  return absl::OkStatus();
}

}  // namespace

absl::Status ScanFileDescriber::AddGroups(const std::string& partition,
                                          const std::vector<table::ScanPiece>& pieces,
                                          const WriteIdSnapshot& write_ids,
                                          FileGroups& groups) {
  const std::string dir = PartitionDirectory(table_.location, partition);
  IdSet valid = write_ids.ids.Shown();
  valid.Add(0);
  for (const auto own : write_ids.own) valid.Add(WriteId(own).value());
  SKEP_ASSIGN_OR_RETURN(const auto format,
                        format::MakeDataFormat(fs_, table_.format, table_.properties));
  const table::ScanPiece* last = nullptr;
  for (const table::ScanPiece& piece : pieces) {
    if (last == nullptr || last->deletes != piece.deletes || last->victims != piece.victims) {
      v1::FileGroup& group = groups.emplace_back();
      group.set_partition(partition);
      group.set_directory(dir);
      group.set_trash(fs::JoinPath(dir, acid::kTrashDir));
      SKEP_RETURN_IF_ERROR(AddDeletes(piece, valid, group));
    }
    last = &piece;
    const table::SourceFile& file = piece.file;
    v1::ScanFile& to = *groups.back().add_files();
    SKEP_RETURN_IF_ERROR(DescribeFile(file, dir, valid, to));
    SKEP_RETURN_IF_ERROR(
        file.tail != nullptr
            ? SetLayout(file.path, table::ColumnsOfTail(*file.tail), LayoutOf(*file.tail), to)
            : table::BlameFormat(
                  DescribePlainFile(*format, file.path, to), fs_, file.path, table_.format));
  }
  return absl::OkStatus();
}

absl::Status ScanFileDescriber::AddDeletes(const table::ScanPiece& piece,
                                           const IdSet& valid,
                                           v1::FileGroup& group) {
  for (const auto& [files, to] : {std::pair(piece.deletes, group.mutable_deletes()),
                                  std::pair(piece.victims, group.mutable_only())}) {
    if (files == nullptr) continue;
    for (const table::SourceFile& file : *files)
      SKEP_RETURN_IF_ERROR(DescribeFile(file, group.directory(), valid, *to->Add()));
  }
  return absl::OkStatus();
}

absl::Status ScanFileDescriber::DescribeFile(const table::SourceFile& file,
                                             const std::string& dir,
                                             const IdSet& valid,
                                             v1::ScanFile& to) {
  if (file.first_layout) return UpgradeFirst(table_.name, "let an engine read");
  if (!IsValidUtf8(file.path))
    return table::MalformedError(file.path, "has a name that is not UTF-8; compact the table");
  to.set_path(file.path.substr(dir.size() + 1));
  // A stream may have appended to an ORC file since its checksum was recorded.
  const bool is_small_orc = file.recorded != nullptr && file.recorded->is_small() && file.tail &&
                            std::cmp_equal(file.tail->file_length, file.recorded->expected().size);
  if (is_small_orc || (file.recorded != nullptr && table_.format != FileFormat::kOrc))
    to.mutable_checksum()->set_crc32c(file.recorded->expected().checksum);
  if (file.tail == nullptr) return absl::OkStatus();
  DescribeTail(*file.tail, to);
  if (const auto& id = file.synthetic) {
    SetRowId({id->write_id, id->bucket_property, id->first_row_id}, to.mutable_first_row_id());
    return absl::OkStatus();
  }
  if (file.dir && file.dir->kind != acid::DirKind::kBase) {
    IdSet hidden;
    hidden.AddRange(file.dir->min_write_id, file.dir->max_write_id);
    hidden = hidden.Without(valid);
    wire::AddRanges(hidden.intervals(), to.mutable_hidden_write_ids());
  }
  return DescribeEvents(fs_, file, to);
}

absl::Status ScanFileDescriber::DescribePlainFile(format::DataFormat& format,
                                                  const std::string& path,
                                                  v1::ScanFile& to) {
  SKEP_ASSIGN_OR_RETURN(const auto reader, format.OpenReader(path, table_.schema.columns));
  if (table_.format == FileFormat::kOrc) {
    SKEP_ASSIGN_OR_RETURN(const auto tail, table::ReadFileTail(fs_, path, std::nullopt));
    if (tail == nullptr) return table::CorruptError(path, "has become empty");
    DescribeTail(*tail, to);
    to.set_has_events(orc::HasAcidSchema(*tail));
    return SetLayout(path, reader->columns(), LayoutOf(*tail), to);
  }
  SKEP_ASSIGN_OR_RETURN(const fs::FileInfo info, fs_.Stat(path));
  to.set_length(info.size);
  const format::FileTraits traits = reader->traits();
  if (traits.rows) to.set_rows(*traits.rows);
  v1::FileLayout layout;
  layout.set_instant_zone(format::DefaultZoneName(table_.properties));
  if (traits.zone) layout.set_zone(traits.zone->empty() ? layout.instant_zone() : *traits.zone);
  layout.set_legacy_zone(traits.legacy_zone);
  layout.set_julian_dates(traits.hybrid_dates);
  layout.set_julian_timestamps(traits.hybrid_timestamps);
  layout.set_julian_instants(traits.hybrid_instants);
  return SetLayout(path, reader->columns(), std::move(layout), to);
}

v1::FileLayout ScanFileDescriber::LayoutOf(const orc::Tail& tail) const {
  const bool julian = tail.CalendarUnder(time_defaults_) == orc::Calendar::kJulianGregorian;
  v1::FileLayout layout;
  layout.set_zone(time_defaults_.zone);
  layout.set_julian_dates(julian);
  layout.set_julian_timestamps(julian);
  layout.set_julian_instants(julian);
  layout.set_cuts_every_fraction(tail.CutsEveryFraction());
  return layout;
}

absl::Status ScanFileDescriber::SetLayout(const std::string& path,
                                          const std::vector<Column>& stored,
                                          v1::FileLayout layout,
                                          v1::ScanFile& to) {
  using format::CastRule;
  const CastRule rule = HasRowIds(table_.kind)              ? CastRule::kWidening
                        : table_.format == FileFormat::kOrc ? CastRule::kProjecting
                                                            : CastRule::kAsHive;
  const std::vector<Column>& columns = table_.schema.columns;
  const ColumnMatching matching = ColumnMatchingOf(table_.format, table_.properties);
  SKEP_ASSIGN_OR_RETURN(const auto mapping,
                        table::ColumnMapping::Make(stored, columns, wanted_, path, matching, rule));
  for (size_t i = 0; i < wanted_.size(); ++i) {
    const std::string source = mapping.SourceOf(i);
    const bool is_null = source.empty() || FindColumn(columns, wanted_[i].name) == nullptr;
    layout.add_positions(
        is_null ? -1 : static_cast<int32_t>(FindColumn(stored, source) - stored.data()));
  }
  const absl::MutexLock lock(&mutex_);
  const auto [entry, added] = indexes_.try_emplace(layout.SerializeAsString(), layouts_.size());
  if (added) layouts_.push_back(std::move(layout));
  to.set_layout(entry->second);
  return absl::OkStatus();
}

void ScanFileDescriber::AddLayouts(v1::PlanScanResponse& response) {
  const absl::MutexLock lock(&mutex_);
  response.mutable_layouts()->Add(layouts_.begin(), layouts_.end());
}

}  // namespace skep::rpc
