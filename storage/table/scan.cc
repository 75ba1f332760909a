#include "storage/table/scan.h"

#include <algorithm>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/vocabulary.h"
#include "storage/model/errors.h"
#include "storage/model/properties/ownership.h"
#include "storage/table/column_mapping.h"
#include "storage/table/file_facts.h"
#include "storage/table/record/file_verifier.h"
#include "storage/table/record/in_place_files.h"
#include "storage/table/record/recorded_files.h"
#include "storage/table/row_filter.h"
#include "storage/table/row_versions.h"
#include "storage/table/source_errors.h"
#include "storage/table/record/foreign_writes.h"
#include "storage/model/properties/internal_keys.h"

namespace skep::table {
namespace {

void AppendPredicateKey(const format::Predicate& predicate, std::string* key) {
  *key += fmt::format("({} {}", static_cast<int>(predicate.op), predicate.column);
  for (const std::string& literal : predicate.literals) {
    *key += fmt::format(" {}:{}", literal.size(), literal);
  }
  for (const format::Predicate& child : predicate.children) AppendPredicateKey(child, key);
  *key += ')';
}

// Everything but the file that decides which rows are decoded, and how.
ScanCache::Key CacheKeyOf(const ScanOptions& options, const FileScan::Spec& spec) {
  ScanCache::Key key{.table = spec.write_ids.table_id};
  key.piece = fmt::format("{} {} {}\n", key.table.value(), options.batch_rows, spec.dictionaries);
  for (const Column& column : spec.table_columns)
    key.piece += column.name + " " + column.type.ToString() + ",";
  for (const auto& [name, value] : options.properties) {
    if (!IsInternalProperty(name)) key.piece += fmt::format("\n{}={}", name, value);
  }
  if (options.predicate) AppendPredicateKey(*options.predicate, &key.predicate);
  for (const Column& column : spec.wanted) key.columns.insert(column.name);
  return key;
}

void AddRowIds(const std::vector<orc::AcidRun>& ids,
               std::span<const RowRun> rows,
               bool as_runs,
               ScanBatch* batch) {
  std::vector<orc::AcidRun> live;
  orc::AcidRunSlicer slicer(ids);
  for (const RowRun& run : rows) slicer.Slice(run.first, run.length, &live);
  if (as_runs) return batch->runs.swap(live);
  batch->row_id.resize(CountRows(rows));
  batch->write_id.reserve(batch->row_id.size());
  batch->bucket.reserve(batch->row_id.size());
  int64_t* row_id = batch->row_id.data();
  for (const orc::AcidRun run : live) {
    batch->write_id.insert(batch->write_id.end(), run.length, run.original_write_id);
    batch->bucket.insert(batch->bucket.end(), run.length, run.bucket);
    for (int64_t i = 0; i < run.length; ++i) *row_id++ = run.KeyAt(i).row_id;
  }
}

}  // namespace

Scan::Scan(fs::FileSystem& fs, WriteIdSnapshot write_ids, ScanOptions options)
    : fs_(fs),
      write_ids_(std::move(write_ids)),
      options_(std::move(options)),
      spec_{.fs = fs,
            .write_ids = write_ids_,
            .matching = ColumnMatchingOf(options_.format, options_.properties),
            .batch_rows = options_.batch_rows,
            .dictionaries = !options_.gather_rows,
            .row_ids = options_.row_ids,
            .time_defaults = options_.time_defaults,
            // Other programs may rewrite the files of an external table.
            .cache = options_.kind == TableKind::kExternal ? nullptr : options_.cache.get()} {}

Scan::~Scan() = default;

absl::StatusOr<std::unique_ptr<Scan>> Scan::Open(fs::FileSystem& fs,
                                                 const std::string& dir,
                                                 const WriteIdSnapshot& write_ids,
                                                 const acid::Visibility& visibility,
                                                 ScanOptions options, acid::Listing* suspects) {
  std::unique_ptr<Scan> scan(new Scan(fs, write_ids, std::move(options)));
  SKEP_RETURN_IF_ERROR(scan->FindPieces(dir, visibility, suspects));
  SKEP_RETURN_IF_ERROR(scan->ResolveColumns());
  return scan;
}

absl::StatusOr<std::unique_ptr<Scan>> Scan::OpenPieces(fs::FileSystem& fs,
                                                       std::vector<ScanPiece> pieces,
                                                       const WriteIdSnapshot& write_ids,
                                                       ScanOptions options) {
  std::unique_ptr<Scan> scan(new Scan(fs, write_ids, std::move(options)));
  scan->pieces_ = std::move(pieces);
  SKEP_RETURN_IF_ERROR(scan->ResolveColumns());
  return scan;
}

absl::Status Scan::CheckAlive() const {
  return options_.check_alive ? options_.check_alive() : absl::OkStatus();
}

absl::StatusOr<acid::Listing> Scan::ListAndSelect(const std::string& dir,
                                                  const acid::Visibility& visibility) {
  if (options_.selection) {
    selection_ = *options_.selection;
    acid::Listing chosen{selection_.deltas, selection_.originals};
    if (selection_.base) chosen.dirs.push_back(*selection_.base);
    return chosen;
  }
  const bool in_place =
      options_.record && Ownership(options_.kind, options_.properties).is_followed();
  if (in_place) SKEP_RETURN_IF_ERROR(CheckRecordFitsSnapshot(*options_.record, write_ids_));
  SKEP_ASSIGN_OR_RETURN(
      acid::Listing listing,
      in_place ? ListRecorded(fs_, dir, *options_.record) : ListDirectory(fs_, dir));
  SKEP_RETURN_IF_ERROR(CheckAlive());
  absl::StatusOr<acid::Selection> selection =
      acid::SelectDirectories(listing, write_ids_, visibility);
  if (!selection.ok()) return Annotate(selection.status(), Printable(dir));
  selection_ = *std::move(selection);
  return listing;
}

absl::Status Scan::FindPieces(const std::string& dir, const acid::Visibility& visibility, acid::Listing* suspects) {
  if (options_.kind == TableKind::kExternal) {
    SKEP_ASSIGN_OR_RETURN(const auto paths, ListExternalFiles(fs_, dir));
    pieces_ = PiecesOfPlainFiles(paths, "");
    return absl::OkStatus();
  }
  SKEP_ASSIGN_OR_RETURN(const acid::Listing listing, ListAndSelect(dir, visibility));
  if (!options_.record) return CollectPieces(dir, nullptr);
  if (suspects != nullptr) *suspects = FindSuspects(listing, write_ids_.ids, options_.record->next_write_id);
  FileSizes found;
  absl::Status collected = CollectPieces(dir, &found);
  if (!collected.ok()) {
    // The record explains a file that is cut short better than its format can.
    const auto listed = ListDataFiles(fs_, dir, selection_, options_.kind);
    if (!listed.ok()) return collected;
    found = *listed;
  }
  AddEmptyDirectories(selection_, found);
  const std::vector<FileProblem> problems = CompareWithRecord(fs_,
                                                              dir,
                                                              options_.kind,
                                                              *options_.record,
                                                              listing,
                                                              selection_,
                                                              found,
                                                              write_ids_,
                                                              visibility)
                                                .problems;
  if (Ownership(options_.kind, options_.properties).is_followed()) {
    SKEP_ASSIGN_OR_RETURN(const std::string changed,
                          problems.empty() ? FindReplacedFile(fs_, dir, *options_.record, found)
                                           : problems.front().path);
    if (!changed.empty())
      return ChangedByHive(fs::JoinPath(dir, changed),
                           write_ids_.table,
                           options_.properties.at(kFollowedMetastoreProperty));
  }
  if (problems.empty()) return collected.ok() ? CheckContents(dir, found) : collected;
  if (problems.front().kind == FileProblem::Kind::kUnexpected) SKEP_RETURN_IF_ERROR(collected);
  SKEP_RETURN_IF_ERROR(CheckAlive());
  return problems.front().ToStatus(dir, write_ids_.table, options_.record->partition);
}

// Reading verifies the bytes of Skep's own ORC files, but not that each is the recorded one. A file
// that is known to be damaged is read whole, so that it counts again as soon as it is repaired.
absl::Status Scan::CheckContents(const std::string& dir, const FileSizes& found) {
  const FileRecord& record = *options_.record;
  const auto changed = [&](const std::string& relative) {
    return ChangedFile(fs_, dir, relative, record.files.at(relative))
        .ToStatus(dir, write_ids_.table, record.partition);
  };
  for (const std::string& relative : record.damaged) {
    if (!found.contains(relative)) continue;
    const auto file = FileToVerify::OfRecord(dir, record, relative, options_.kind, options_.format);
    const absl::Status status = VerifyFile(fs_, file, options_.check_alive).status();
    if (ReasonOf(status) == ErrorReason::kCorruptFile) return changed(relative);
    SKEP_RETURN_IF_ERROR(GoneIfNotFound(status, file.path));
  }
  for (const auto& [bucket, files] : sources_) {
    for (const auto* of_kind : {&files.inserts, &files.deletes}) {
      for (const SourceFile& file : *of_kind) {
        const std::optional<fs::ExpectedContents> own = OwnContents(*file.tail);
        const std::string relative = PathBelow(dir, file.path);
        if (own && ContradictsRecord(record, relative, *own)) return changed(relative);
      }
    }
  }
  return absl::OkStatus();
}

void Scan::AttachChecksum(const std::string& dir, SourceFile& file) const {
  using enum RecordedChecksum::Check;
  if (!options_.record || (file.tail != nullptr && file.tail->checksum)) return;
  const auto expected = RecordedContents(*options_.record, PathBelow(dir, file.path));
  if (!expected) return;
  RecordedChecksum::Check check = kWhole;
  if (options_.format == FileFormat::kParquet) check = kOwnOrWhole;
  if (options_.format == FileFormat::kOrc && file.tail == nullptr)
    check = options_.may_copy ? kOwnOrWhole : kOwnOrParts;
  if (file.tail != nullptr && !options_.may_copy) check = kParts;
  file.recorded = std::make_shared<RecordedChecksum>(*expected, check);
}

absl::Status Scan::CollectPieces(const std::string& dir, FileSizes* found) {
  if (options_.kind == TableKind::kInsertOnly) {
    SKEP_ASSIGN_OR_RETURN(const auto paths, ListInsertOnlyFiles(fs_, dir, selection_, found));
    pieces_ = PiecesOfPlainFiles(
        paths, selection_.base ? fs::JoinPath(dir, selection_.base->name.name) : "");
    for (ScanPiece& piece : pieces_) AttachChecksum(dir, piece.file);
    return CheckAlive();
  }
  ScanCache* const tails =
      spec_.cache != nullptr && spec_.cache->takes_deltas() ? spec_.cache : nullptr;
  SKEP_ASSIGN_OR_RETURN(sources_, CollectSources(fs_, dir, selection_, found, tails));
  for (auto& [bucket, files] : sources_) {
    for (SourceFile& file : files.inserts) AttachChecksum(dir, file);
    for (SourceFile& file : files.deletes) AttachChecksum(dir, file);
    if (files.inserts.empty()) continue;
    const bool first_layout = files.inserts.front().first_layout;
    const auto deletes = std::make_shared<const std::vector<SourceFile>>(
        first_layout ? ChangeFilesOf(files) : RelevantDeletes(files));
    if (!first_layout)
      stats_.delete_files_skipped += std::ssize(files.deletes) - std::ssize(*deletes);
    for (const SourceFile& file : files.inserts) {
      const bool in_base = !file.dir || file.dir->kind == acid::DirKind::kBase;
      pieces_.push_back({.file = file, .in_base = in_base, .deletes = deletes});
    }
  }
  return CheckAlive();
}

absl::Status Scan::MakeFilter(const std::vector<Column>& known) {
  spec_.key_filters = options_.key_filters;
  for (const format::KeyFilter& keys : spec_.key_filters) filter_.AddKeys(keys);
  // Without any file there are no columns to bind to and no rows to judge.
  if (options_.predicate && !(sources_.empty() && spec_.table_columns.empty())) {
    SKEP_ASSIGN_OR_RETURN(spec_.predicate,
                          format::BoundPredicate::Bind(*options_.predicate, known));
    SKEP_RETURN_IF_ERROR(filter_.AddPredicate(*options_.predicate, known, options_.filter_rows));
  }
  if (!filter_.empty()) spec_.filter = &filter_;
  return absl::OkStatus();
}

absl::Status Scan::ResolveColumns() {
  spec_.table_columns = options_.table_columns ? *options_.table_columns : NewestColumns(sources_);
  std::vector<Column> known = spec_.table_columns;
  for (const PartitionValue& value : options_.partition) known.push_back(value.column);

  if (options_.columns) {
    for (const std::string& name : *options_.columns) {
      const Column* column = FindColumn(known, name);
      if (column == nullptr) {
        return MakeError(ErrorReason::kInvalidRequest,
                         fmt::format("there is no column `{}`", Printable(name)),
                         {{"field", "columns"}, {"column", name}});
      }
      result_columns_.push_back(*column);
    }
  } else {
    result_columns_ = known;
  }
  result_schema_ = format::ArrowSchemaOf(result_columns_);

  SKEP_RETURN_IF_ERROR(MakeFilter(known));
  std::vector<std::string> needed = NamesOfColumns(result_columns_);
  for (const format::KeyFilter& keys : spec_.key_filters) needed.push_back(keys.column);
  if (spec_.predicate) {
    for (const std::string& name : spec_.predicate->columns()) needed.push_back(name);
  }
  for (const Column& column : spec_.table_columns) {
    if (std::find(needed.begin(), needed.end(), column.name) != needed.end()) {
      spec_.wanted.push_back(column);
    }
  }
  for (const PartitionValue& value : options_.partition) {
    if (std::ranges::count(needed, value.column.name) > 0) spec_.partition.push_back(value);
  }
  if (options_.kind != TableKind::kFullAcid) {
    spec_.format = options_.format;
    SKEP_ASSIGN_OR_RETURN(spec_.plain_format,
                          format::MakeDataFormat(fs_, options_.format, options_.properties));
  }
  if (spec_.wanted.empty() && !spec_.row_ids && options_.gather_rows)
    spec_.cache = nullptr;  // it only counts
  if (spec_.cache != nullptr) spec_.cache_key = CacheKeyOf(options_, spec_);
  return absl::OkStatus();
}

absl::Status Scan::LoadDeletes(const ScanPiece& piece,
                               const std::shared_ptr<const std::vector<SourceFile>>& files,
                               LoadedDeletes::Slot& loaded) {
  constexpr uint64_t kFewEvents = 1 << 18;  // all are read faster than a range for each piece
  if (files == nullptr || files == loaded.whole) return absl::OkStatus();
  uint64_t events = 0;
  for (const SourceFile& file : *files) {
    SKEP_RETURN_IF_ERROR(file.VerifyRecorded(fs_));
    if (file.recorded != nullptr && file.recorded->is_small())
      SKEP_RETURN_IF_ERROR(file.recorded->VerifyPart(fs_, file.path, 0, 1));
    events += file.tail ? file.tail->rows : kFewEvents;
  }
  const bool whole =
      !piece.rows || files->empty() || (options_.last_deletes != nullptr && events < kFewEvents);
  // Statistics may rule out all rows of the piece.
  DeleteSet::Options options{.memory = options_.delete_memory,
                             .check_alive = options_.check_alive,
                             .is_lazy = spec_.predicate || !spec_.key_filters.empty(),
                             .cache = options_.cache != nullptr && options_.cache->takes_deltas()
                                          ? options_.cache
                                          : nullptr};
  if (!whole) {
    SKEP_ASSIGN_OR_RETURN(const auto first, ReadRowId(fs_, piece.file, piece.rows->begin));
    SKEP_ASSIGN_OR_RETURN(const auto last, ReadRowId(fs_, piece.file, piece.rows->end - 1));
    options.first = first.value_or(options.first);
    options.last = last.value_or(options.last);
  }
  loaded = {};
  SKEP_ASSIGN_OR_RETURN(loaded.set, DeleteSet::Load(fs_, *files, write_ids_, options));
  if (whole) loaded.whole = files;
  stats_.delete_files_read += std::ssize(*files);
  return absl::OkStatus();
}

absl::Status Scan::StartPiece(const ScanPiece& piece) {
  SKEP_RETURN_IF_ERROR(CheckUnchanged(fs_, piece));
  // A change of a few rows must not read a whole table, so with a filter this waits for a row.
  if (options_.format == FileFormat::kOrc && !spec_.predicate && spec_.key_filters.empty())
    SKEP_RETURN_IF_ERROR(piece.file.VerifyRecorded(fs_));
  std::shared_ptr<RowVersions>& versions = loaded_->versions;
  if (!piece.file.first_layout) {
    versions.reset();
    SKEP_RETURN_IF_ERROR(LoadDeletes(piece, piece.deletes, loaded_->deletes));
  } else if (versions == nullptr || versions->files() != piece.deletes) {
    versions = std::make_shared<RowVersions>(
        fs_, piece.deletes, write_ids_, options_.delete_memory, options_.check_alive);
    stats_.delete_files_read += std::ssize(*piece.deletes);
  }
  SKEP_RETURN_IF_ERROR(LoadDeletes(piece, piece.victims, loaded_->victims));
  SKEP_ASSIGN_OR_RETURN(file_,
                        FileScan::Open(spec_,
                                       piece,
                                       loaded_->deletes.set.get(),
                                       piece.victims ? loaded_->victims.set.get() : nullptr,
                                       versions.get()));
  ++stats_.files_read;
  return CheckAlive();
}

absl::StatusOr<std::unique_ptr<ScanBatch>> Scan::Next() {
  while (file_ != nullptr || next_piece_ < pieces_.size()) {
    if (file_ == nullptr) {
      const ScanPiece& piece = pieces_[next_piece_++];
      if (FileScan::IsRuledOut(spec_, piece.file)) {
        stats_.stripes_skipped += std::ssize(piece.file.tail->stripes);
        continue;
      }
      SKEP_RETURN_IF_ERROR(StartPiece(piece));
    }
    LiveRows live;
    SKEP_ASSIGN_OR_RETURN(const DecodedRows* decoded, file_->Next(&live));
    stats_.rows_read += file_->TakeRowsJudged();
    // At once, because a reader with a limit does not reach the file's end.
    if (options_.warn.is_heard() && warned_piece_ != next_piece_ && !file_->warning().empty()) {
      warned_piece_ = next_piece_;
      options_.warn(Printable(pieces_[next_piece_ - 1].file.path) + " " + file_->warning());
    }
    if (decoded == nullptr) {
      stats_.stripes_skipped += file_->stripes_skipped();
      file_.reset();
      continue;
    }
    if (options_.format == FileFormat::kOrc)
      SKEP_RETURN_IF_ERROR(pieces_[next_piece_ - 1].file.VerifyRecorded(fs_));
    return Finish(*decoded, std::move(live));
  }
  return nullptr;
}

absl::StatusOr<std::unique_ptr<ScanBatch>> Scan::Finish(const DecodedRows& decoded, LiveRows live) {
  SKEP_ASSIGN_OR_RETURN(const auto rows, WithPartitionValues(decoded.rows, spec_.partition));
  std::vector<std::shared_ptr<arrow::Array>> result;
  for (const Column& column : result_columns_) {
    result.push_back(rows->GetColumnByName(column.name));
  }
  auto batch = std::make_unique<ScanBatch>();
  batch->rows = format::BatchWithDictionaries(result_schema_, rows->num_rows(), std::move(result));
  const bool with_ids = options_.row_ids && !decoded.ids.empty();
  auto* const selection = std::get_if<format::RowSelection>(&live);
  std::vector<RowRun> runs;
  if (selection == nullptr) {
    runs = std::move(std::get<std::vector<RowRun>>(live));
  } else if (with_ids || options_.gather_rows) {
    runs = RunsOf(*selection);
  }
  if (with_ids) AddRowIds(decoded.ids, runs, options_.row_ids_as_runs, batch.get());
  stats_.rows_returned += selection != nullptr ? std::ssize(*selection) : CountRows(runs);
  if (options_.gather_rows) {
    SKEP_ASSIGN_OR_RETURN(batch->rows, TakeRuns(batch->rows, runs));
  } else {
    batch->live = selection != nullptr ? std::move(*selection) : SelectionOf(runs);
  }
  return batch;
}

}  // namespace skep::table
