#include "storage/table/file_scan.h"

#include <algorithm>
#include <functional>

#include <arrow/array/util.h>
#include <arrow/record_batch.h>
#include <arrow/util/byte_size.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/format/arrow_status.h"
#include "storage/format/vocabulary.h"
#include "storage/fs/location.h"
#include "storage/table/file_facts.h"
#include "storage/table/narrow_columns.h"
#include "storage/table/row_versions.h"
#include "storage/table/source_errors.h"

namespace skep::table {
namespace {

// Whether statistics spare the scan most of the piece. Then it is not the one to fill the cache.
bool SkipsMostRows(const FileScan::Spec& spec, const ScanPiece& piece) {
  if (piece.file.tail == nullptr || (!spec.predicate && spec.key_filters.empty())) return false;
  const orc::RowRange rows =
      piece.rows.value_or(orc::RowRange{0, static_cast<int64_t>(piece.file.tail->rows)});
  const auto source = OpenSource(spec.fs,
                                 piece.file,
                                 {.time_defaults = spec.time_defaults, .tail = piece.file.tail},
                                 {.columns = std::vector<std::string>(),
                                  .rows = rows,
                                  .batch_rows = INT64_MAX,
                                  .predicate = spec.predicate ? &*spec.predicate : nullptr,
                                  .key_filters = &spec.key_filters,
                                  .acid_runs = true,
                                  .keys = orc::KeySource::kNone});
  if (!source.ok()) return false;
  while ((*source)->Next().value_or(nullptr) != nullptr) continue;
  return (*source)->counters().rows_read * 2 < rows.end - rows.begin;
}

}  // namespace

bool FileScan::IsRuledOut(const Spec& spec, const SourceFile& file) {
  const orc::Tail* const tail = file.tail.get();
  if (tail == nullptr || !tail->checksum || (!spec.predicate && spec.key_filters.empty()) ||
      tail->time_defaults.calendar != spec.time_defaults.calendar ||
      tail->time_defaults.zone != spec.time_defaults.zone ||
      orc::FileMayMatch(file.tail,
                        {.predicate = spec.predicate ? &*spec.predicate : nullptr,
                         .key_filters = &spec.key_filters}))
    return false;
  const auto mapping = ColumnMapping::Make(
      ColumnsOfTail(*tail), spec.table_columns, spec.wanted, file.path, spec.matching);
  return mapping.ok() && mapping->by_name();
}

absl::StatusOr<std::unique_ptr<FileScan>> FileScan::Open(const Spec& spec,
                                                         const ScanPiece& piece,
                                                         DeleteSet* deletes,
                                                         DeleteSet* victims,
                                                         RowVersions* versions) {
  std::unique_ptr<FileScan> scan(new FileScan(spec, deletes));
  scan->victims_ = victims;
  scan->versions_ = versions;
  if (versions != nullptr) scan->versioned_ = piece.file;
  scan->check_write_ids_ = RowsNeedCheck(piece.file, spec.write_ids);
  if (spec.cache != nullptr && (piece.in_base || spec.cache->takes_deltas()))
    SKEP_RETURN_IF_ERROR(scan->LookUp(piece));
  if (scan->cached_ == nullptr) SKEP_RETURN_IF_ERROR(scan->OpenFile(piece));
  return scan;
}

absl::Status FileScan::OpenFile(const ScanPiece& piece) {
  if (piece.file.recorded != nullptr && !spec_.wanted.empty()) unverified_ = piece;
  if (spec_.plain_format == nullptr) return OpenAcidFile(piece);
  // Scan does this for ORC, whose rows may have entered the cache without it.
  if (spec_.format != FileFormat::kOrc) SKEP_RETURN_IF_ERROR(piece.file.VerifyRecorded(spec_.fs));
  auto plain = PlainFileReader::Open(
      *spec_.plain_format,
      piece.file.path,
      spec_.table_columns,
      spec_.wanted,
      spec_.matching,
      spec_.format == FileFormat::kOrc ? format::CastRule::kProjecting : format::CastRule::kAsHive);
  SKEP_RETURN_IF_ERROR(GoneIfNotFound(
      BlameFormat(plain.status(), spec_.fs, piece.file.path, spec_.format), piece.file.path));
  plain_ = *std::move(plain);
  return absl::OkStatus();
}

absl::Status FileScan::LookUp(const ScanPiece& piece) {
  const absl::StatusOr<fs::FileInfo> info = spec_.fs.Stat(piece.file.path);
  SKEP_RETURN_IF_ERROR(GoneIfNotFound(info.status(), piece.file.path));
  const orc::RowRange rows = piece.rows.value_or(orc::RowRange());
  ScanCache::Key key = spec_.cache_key;
  key.piece = fmt::format("{}{} {} {}\n{}",
                          FileIdentity(piece.file, *info),
                          rows.begin,
                          rows.end,
                          piece.file.synthetic ? piece.file.synthetic->first_row_id : -1,
                          key.piece);
  const ScanCache::Key rest{key.table, key.piece, "", spec_.cache->MissingColumns(key)};
  const bool is_in_part = !rest.columns.empty() && rest.columns != key.columns;
  // To keep a few more columns costs less than to decode the others again.
  const bool lacks_few =
      rest.columns.size() * 2 <= key.columns.size() && spec_.cache->HasRoomToSpare();
  if (is_in_part && (lacks_few || spec_.cache->Admits(rest)) && !SkipsMostRows(spec_, piece))
    SKEP_RETURN_IF_ERROR(AddToCache(piece, rest));
  cached_ = spec_.cache->Find(key);
  if (cached_ != nullptr) return absl::OkStatus();
  // What the predicate leaves out is not decoded for the cache either.
  collects_ = !is_in_part && spec_.cache->Admits(key) &&
              (spec_.key_filters.empty() || !SkipsMostRows(spec_, piece));
  missed_ = std::move(key);
  return absl::OkStatus();
}

absl::Status FileScan::AddToCache(const ScanPiece& piece, ScanCache::Key key) const {
  Spec spec{.fs = spec_.fs,
            .write_ids = spec_.write_ids,
            .matching = spec_.matching,
            .batch_rows = spec_.batch_rows,
            .dictionaries = spec_.dictionaries,
            .time_defaults = spec_.time_defaults,
            .cache = spec_.cache,
            .table_columns = spec_.table_columns,
            .wanted = spec_.wanted,
            .plain_format = spec_.plain_format,
            .format = spec_.format};
  std::erase_if(spec.wanted, [&](const Column& one) { return !key.columns.contains(one.name); });
  FileScan scan(spec, deletes_);
  scan.collects_ = true;
  scan.missed_ = std::move(key);
  SKEP_RETURN_IF_ERROR(scan.OpenFile(piece));
  while (scan.collects_) {
    SKEP_ASSIGN_OR_RETURN(const bool more, scan.Decode());
    if (!more) break;
    SKEP_RETURN_IF_ERROR(scan.Remember());
  }
  scan.TellCache();
  return absl::OkStatus();
}

absl::Status FileScan::OpenAcidFile(const ScanPiece& piece) {
  const SourceFile& file = piece.file;
  std::shared_ptr<const orc::Tail> tail = file.tail;
  if (tail == nullptr) {
    SKEP_ASSIGN_OR_RETURN(tail, ReadFileTail(spec_.fs, file.path, file.logical_length));
    if (tail == nullptr)
      return CorruptError(file.path, "is empty, but had rows when it was listed");
  }
  SKEP_ASSIGN_OR_RETURN(
      mapping_,
      ColumnMapping::Make(
          ColumnsOfTail(*tail), spec_.table_columns, spec_.wanted, file.path, spec_.matching));
  orc::ReadOptions read{.columns = mapping_.file_names(),
                        .rows = piece.rows,
                        .batch_rows = spec_.batch_rows,
                        .acid_runs = true,
                        .keys = orc::KeySource::kStatistics};
  // Statistics are found by the table's names.
  if (spec_.predicate && mapping_.by_name()) read.predicate = &*spec_.predicate;
  reader_filters_ = spec_.filter != nullptr && mapping_.by_name() && !collects_;
  if (reader_filters_) {
    read.filter = std::bind_front(&FileScan::Filter, this);
    if (!spec_.key_filters.empty()) read.key_filters = &spec_.key_filters;
    piece_rows_ =
        piece.rows ? piece.rows->end - piece.rows->begin : static_cast<int64_t>(tail->rows);
  }
  read.dictionaries = spec_.dictionaries && !mapping_.evolved();
  const bool all_visible =
      !file.first_layout && !check_write_ids_ && deletes_->empty() && victims_ == nullptr;
  // The events of other writers are checked even if nobody needs them.
  if (all_visible && !spec_.row_ids && !collects_ && tail->checksum)
    read.keys = orc::KeySource::kNone;
  selects_ = !all_visible && !collects_ && !file.synthetic;
  if (selects_) {
    read.select = [this](const orc::Batch& keys, std::vector<orc::RowRange>* wanted) {
      return Select(keys, wanted);
    };
  }
  SKEP_ASSIGN_OR_RETURN(
      source_,
      OpenSource(spec_.fs, file, {.time_defaults = spec_.time_defaults, .tail = tail}, read));
  return absl::OkStatus();
}

absl::Status FileScan::FindSurvivors(DeleteSet& deletes,
                                     const std::vector<orc::AcidRun>& ids,
                                     std::vector<RowRun>* live) const {
  // Rows without columns or ids are all alike, so the first ones stand for the survivors.
  const bool only_counts = spec_.wanted.empty() && !spec_.row_ids && victims_ == nullptr;
  int64_t position = 0;
  for (const orc::AcidRun& run : ids) {
    const int64_t first = std::exchange(position, position + run.length);
    if (check_write_ids_ && !spec_.write_ids.IsValid(WriteId(run.current_write_id))) continue;
    if (deletes.empty()) {
      AppendRun(first, run.length, live);
      continue;
    }
    const int64_t count = run.row_id_step == 1 ? run.length : 1;
    for (int64_t i = 0; i < run.length; i += count) {
      if (only_counts) {
        SKEP_ASSIGN_OR_RETURN(const int64_t deleted, deletes.CountDeleted(run.KeyAt(i), count));
        AppendRun(first + i, count - deleted, live);
      } else {
        SKEP_RETURN_IF_ERROR(deletes.AppendSurvivors(run.KeyAt(i), count, first + i, live));
      }
    }
  }
  return absl::OkStatus();
}

absl::Status FileScan::Judge(const std::vector<orc::AcidRun>& ids, std::vector<RowRun>* live) {
  int64_t rows = 0;
  for (const orc::AcidRun& run : ids) {
    if (versions_ != nullptr)
      SKEP_RETURN_IF_ERROR(versions_->AppendCurrent(versioned_, run, rows, live));
    rows += run.length;
  }
  rows_judged_ += rows;
  if (versions_ == nullptr) SKEP_RETURN_IF_ERROR(FindSurvivors(*deletes_, ids, live));
  if (victims_ == nullptr) return absl::OkStatus();
  std::vector<RowRun> spared, named;
  SKEP_RETURN_IF_ERROR(FindSurvivors(*victims_, ids, &spared));
  spared.push_back({rows, 0});
  int64_t next = 0;
  for (const RowRun& run : spared) {
    if (run.first > next) named.push_back({next, run.first - next});
    next = run.first + run.length;
  }
  *live = Intersect(*live, named);
  return absl::OkStatus();
}

absl::Status FileScan::Select(const orc::Batch& keys, std::vector<orc::RowRange>* wanted) {
  constexpr int64_t kGap = 1024;  // fewer dead rows are cheaper to decode than to skip
  selected_first_row_ = keys.first_row;
  selected_.clear();
  next_selected_ = 0;
  SKEP_RETURN_IF_ERROR(Judge(keys.runs, &selected_));
  for (const RowRun& run : selected_) {
    if (wanted->empty() || run.first - wanted->back().end >= kGap)
      wanted->push_back({run.first, run.first});
    wanted->back().end = run.first + run.length;
  }
  return absl::OkStatus();
}

void FileScan::TakeSelected(std::vector<RowRun>* live) {
  const int64_t begin = decoded_first_row_ - selected_first_row_;
  const int64_t end = begin + decoded_length_;
  for (; next_selected_ < selected_.size(); ++next_selected_) {
    const RowRun& run = selected_[next_selected_];
    const int64_t first = std::max(run.first, begin);
    AppendRun(first - begin, std::min(run.first + run.length, end) - first, live);
    if (run.first + run.length > end) return;
  }
}

absl::Status FileScan::VerifyIfCheap(bool at_end) {
  if (!unverified_ || (!at_end && !unverified_->file.recorded->is_small())) return absl::OkStatus();
  const ScanPiece piece = *std::exchange(unverified_, std::nullopt);
  const SourceFile& file = piece.file;
  if (!at_end) return file.recorded->VerifyPart(spec_.fs, file.path, 0, 1);
  // A local file is in the page cache by now, while a remote one would be fetched again.
  if (spec_.wanted.size() < spec_.table_columns.size() || spec_.predicate ||
      spec_.filter != nullptr || fs::IsUri(file.path))
    return absl::OkStatus();
  if (!piece.rows || file.tail == nullptr)
    return file.recorded->VerifyPart(spec_.fs, file.path, 0, 1);
  const auto share = [&](int64_t row) {
    return static_cast<double>(row) / static_cast<double>(file.tail->rows);
  };
  return file.recorded->VerifyPart(
      spec_.fs, file.path, share(piece.rows->begin), share(piece.rows->end));
}

absl::StatusOr<bool> FileScan::Decode() {
  if (cached_ != nullptr) {
    if (next_cached_ == cached_->size()) return false;
    decoded_ = (*cached_)[next_cached_++];
    decoded_length_ = decoded_.rows->num_rows();
    return true;
  }
  decoded_.rows.reset();
  if (plain_) {
    SKEP_ASSIGN_OR_RETURN(decoded_.rows, plain_->Next());
    SKEP_RETURN_IF_ERROR(VerifyIfCheap(/*at_end=*/decoded_.rows == nullptr));
    if (decoded_.rows == nullptr) return false;
    decoded_length_ = decoded_.rows->num_rows();
    return true;
  }
  SKEP_ASSIGN_OR_RETURN(const std::unique_ptr<orc::Batch> batch, source_->Next());
  SKEP_RETURN_IF_ERROR(VerifyIfCheap(/*at_end=*/batch == nullptr));
  if (batch == nullptr) return false;
  if (batch->rows != nullptr) {
    SKEP_ASSIGN_OR_RETURN(decoded_.rows, mapping_.Apply(batch->rows, batch->length));
  }
  passing_ = std::move(batch->selection);
  decoded_length_ = batch->length;
  decoded_.ids = std::move(batch->runs);
  decoded_first_row_ = batch->first_row;
  return true;
}

absl::Status FileScan::Remember() {
  if (decoded_.rows == nullptr) return absl::OkStatus();
  format::BatchPtr kept = decoded_.rows;
  if (collects_ && spec_.dictionaries) {
    SKEP_ASSIGN_OR_RETURN(kept, NarrowColumns(kept));
  }
  decoded_rows_ += decoded_length_;
  decoded_bytes_ += arrow::util::TotalBufferSize(*kept) +
                    static_cast<int64_t>(decoded_.ids.size() * sizeof(orc::AcidRun));
  if (collects_) collected_.push_back({std::move(kept), decoded_.ids});
  if (decoded_bytes_ > spec_.cache->capacity()) {
    collects_ = false;
    collected_ = {};
  }
  return absl::OkStatus();
}

void FileScan::TellCache() {
  ScanCache::Key key = *std::exchange(missed_, std::nullopt);
  const orc::ReadCounters counters = source_ ? source_->counters() : orc::ReadCounters();
  if (counters.stripes_skipped + counters.groups_skipped == 0) key.predicate.clear();
  // A lookup is no reason to decode it all.
  const int64_t candidates = spec_.key_filters.empty() ? counters.rows_read : piece_rows_;
  const bool is_lookup = decoded_rows_ * 2 < candidates;
  if (collects_) {
    spec_.cache->Insert(std::move(key), std::move(collected_), decoded_bytes_);
  } else if (decoded_bytes_ > 0 && !is_lookup) {
    spec_.cache->NoteRead(key, decoded_bytes_);
  }
}

absl::StatusOr<std::vector<RowRun>> FileScan::FindVisibleRows() {
  std::vector<RowRun> visible;
  if (selects_) {
    TakeSelected(&visible);
  } else if (!decoded_.ids.empty()) {
    SKEP_RETURN_IF_ERROR(Judge(decoded_.ids, &visible));
  } else {
    AppendRun(0, decoded_length_, &visible);
    rows_judged_ += decoded_length_;
  }
  return visible;
}

absl::Status FileScan::Filter(format::ColumnSource stored, format::RowSelection* rows) const {
  const int64_t length = std::ssize(*rows);
  const auto any = [&](const std::string& name) -> absl::StatusOr<std::shared_ptr<arrow::Array>> {
    for (const PartitionValue& value : spec_.partition) {
      if (value.column.name == name) return RepeatPartitionValue(value, length);
    }
    auto values = stored(name);
    if (!values.ok() || *values != nullptr) return values;
    const HiveType& type = FindColumn(spec_.wanted, name)->type;
    return format::FromArrow(arrow::MakeArrayOfNull(format::ArrowTypeOf(type), length));
  };
  return spec_.filter->Apply(any, rows);
}

absl::StatusOr<const DecodedRows*> FileScan::Next(LiveRows* live) {
  while (true) {
    SKEP_ASSIGN_OR_RETURN(const bool more, Decode());
    if (!more) break;
    if (missed_) SKEP_RETURN_IF_ERROR(Remember());
    SKEP_ASSIGN_OR_RETURN(std::vector<RowRun> visible, FindVisibleRows());
    if (visible.empty()) continue;
    ColumnWidener columns(decoded_.rows, spec_.wanted);
    if (spec_.filter == nullptr) {
      *live = std::move(visible);
    } else {
      if (!reader_filters_) {
        passing_.clear();
        format::SelectRange(0, decoded_length_, &passing_);
        const auto stored = [&](const std::string& name) { return columns.Get(name); };
        SKEP_RETURN_IF_ERROR(Filter(stored, &passing_));
      }
      KeepRuns(visible, &passing_);
      if (passing_.empty()) continue;
      *live = std::exchange(passing_, {});
    }
    if (cached_ != nullptr && spec_.dictionaries) {
      SKEP_ASSIGN_OR_RETURN(decoded_.rows, columns.Finish(std::get_if<format::RowSelection>(live)));
    }
    return &decoded_;
  }
  if (missed_) TellCache();
  return nullptr;
}

}  // namespace skep::table
