#include "storage/table/scan.h"

#include <algorithm>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/vocabulary.h"
#include "storage/model/errors.h"
#include "storage/table/column_mapping.h"
#include "storage/table/file_facts.h"
#include "storage/table/recorded_files.h"
#include "storage/table/row_filter.h"

namespace skep::table {
namespace {

const Column* FindColumn(const std::vector<Column>& columns, const std::string& name) {
  const auto found = std::find_if(
      columns.begin(), columns.end(), [&](const Column& column) { return column.name == name; });
  return found == columns.end() ? nullptr : &*found;
}

void AppendPredicateKey(const format::Predicate& predicate, std::string* key) {
  *key += fmt::format("({} {}", static_cast<int>(predicate.op), predicate.column);
  for (const std::string& literal : predicate.literals) {
    *key += fmt::format(" {}:{}", literal.size(), literal);
  }
  for (const format::Predicate& child : predicate.children) AppendPredicateKey(child, key);
  *key += ')';
}

// Everything but the file that decides which rows are decoded, and how.
std::string CacheScopeOf(const ScanOptions& options, const FileScan::Spec& spec) {
  std::string key = std::to_string(options.batch_rows);
  for (const auto* columns : {&spec.table_columns, &spec.wanted}) {
    key += '\n';
    for (const Column& column : *columns) key += column.name + " " + column.type.ToString() + ",";
  }
  for (const auto& [name, value] : options.properties) {
    if (!name.starts_with("_meta")) key += fmt::format("\n{}={}", name, value);
  }
  if (options.predicate) AppendPredicateKey(*options.predicate, &key);
  return key;
}

std::vector<RowRun> PassingRows(const std::vector<RowRun>& live,
                                const arrow::BooleanArray& passes) {
  std::vector<RowRun> kept;
  for (const RowRun& run : live) {
    for (int64_t row = run.first; row < run.first + run.length; ++row) {
      if (passes.IsValid(row) && passes.Value(row)) AppendRun(row, 1, &kept);
    }
  }
  return kept;
}

void AddRowIds(const std::vector<orc::AcidRun>& ids,
               const std::vector<RowRun>& live,
               ScanBatch* batch) {
  const auto count = static_cast<size_t>(batch->rows->num_rows());
  batch->write_id.reserve(count);
  batch->bucket.reserve(count);
  batch->row_id.resize(count);
  int64_t* row_id = batch->row_id.data();
  auto source = ids.begin();
  int64_t source_first = 0;
  for (RowRun run : live) {
    while (run.length > 0) {
      while (source_first + source->length <= run.first) source_first += (source++)->length;
      const int64_t offset = run.first - source_first;
      const int64_t taken = std::min(run.length, source->length - offset);
      batch->write_id.insert(batch->write_id.end(), taken, source->original_write_id);
      batch->bucket.insert(batch->bucket.end(), taken, source->bucket);
      const int64_t first = source->row_id;
      const int64_t step = source->row_id_step;
      for (int64_t i = offset; i < offset + taken; ++i) *row_id++ = first + i * step;
      run = {run.first + taken, run.length - taken};
    }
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
            .time_defaults = options_.time_defaults,
            .cache = options_.cache.get()} {}

Scan::~Scan() = default;

absl::StatusOr<std::unique_ptr<Scan>> Scan::Open(fs::FileSystem& fs,
                                                 const std::string& dir,
                                                 const WriteIdSnapshot& write_ids,
                                                 const acid::Visibility& visibility,
                                                 ScanOptions options) {
  std::unique_ptr<Scan> scan(new Scan(fs, write_ids, std::move(options)));
  SKEP_RETURN_IF_ERROR(scan->FindPieces(dir, visibility));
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

absl::Status Scan::FindPieces(const std::string& dir, const acid::Visibility& visibility) {
  if (options_.kind == TableKind::kExternal) {
    SKEP_ASSIGN_OR_RETURN(const auto paths, ListExternalFiles(fs_, dir));
    pieces_ = PiecesOfPlainFiles(paths, "");
    return absl::OkStatus();
  }
  SKEP_ASSIGN_OR_RETURN(const acid::Listing listing, ListDirectory(fs_, dir));
  SKEP_RETURN_IF_ERROR(CheckAlive());
  absl::StatusOr<acid::Selection> selection =
      acid::SelectDirectories(listing, write_ids_, visibility);
  if (!selection.ok()) return Annotate(selection.status(), Printable(dir));
  selection_ = *std::move(selection);
  if (!options_.record) return CollectPieces(dir, nullptr);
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
  if (problems.empty()) return collected;
  if (problems.front().kind == FileProblem::Kind::kUnexpected) SKEP_RETURN_IF_ERROR(collected);
  SKEP_RETURN_IF_ERROR(CheckAlive());
  return problems.front().ToStatus(dir, write_ids_.table, options_.record->partition);
}

absl::Status Scan::CollectPieces(const std::string& dir, FileSizes* found) {
  if (options_.kind == TableKind::kInsertOnly) {
    SKEP_ASSIGN_OR_RETURN(const auto paths, ListInsertOnlyFiles(fs_, dir, selection_, found));
    pieces_ = PiecesOfPlainFiles(
        paths, selection_.base ? fs::JoinPath(dir, selection_.base->name.name) : "");
    return CheckAlive();
  }
  SKEP_ASSIGN_OR_RETURN(sources_, CollectSources(fs_, dir, selection_, found));
  for (const auto& [bucket, files] : sources_) {
    if (files.inserts.empty()) continue;
    const auto deletes = std::make_shared<const std::vector<SourceFile>>(RelevantDeletes(files));
    stats_.delete_files_skipped += std::ssize(files.deletes) - std::ssize(*deletes);
    for (const SourceFile& file : files.inserts) {
      const bool in_base = !file.dir || file.dir->kind == acid::DirKind::kBase;
      pieces_.push_back({.file = file, .in_base = in_base, .deletes = deletes});
    }
  }
  return CheckAlive();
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

  std::vector<std::string> needed;
  for (const Column& column : result_columns_) needed.push_back(column.name);
  // Without any file there are no columns to bind to and no rows to judge.
  if (options_.predicate && !(sources_.empty() && spec_.table_columns.empty())) {
    SKEP_ASSIGN_OR_RETURN(spec_.predicate,
                          format::BoundPredicate::Bind(*options_.predicate, known));
    for (const std::string& name : spec_.predicate->columns()) needed.push_back(name);
  }
  for (const Column& column : spec_.table_columns) {
    if (std::find(needed.begin(), needed.end(), column.name) != needed.end()) {
      spec_.wanted.push_back(column);
    }
  }
  if (options_.kind != TableKind::kFullAcid) {
    spec_.format = options_.format;
    SKEP_ASSIGN_OR_RETURN(spec_.plain_format,
                          format::MakeDataFormat(fs_, options_.format, options_.properties));
  }
  if (options_.cache != nullptr) spec_.cache_scope = CacheScopeOf(options_, spec_);
  return absl::OkStatus();
}

absl::Status Scan::LoadDeletes(const ScanPiece& piece) {
  if (piece.deletes == nullptr || piece.deletes.get() == whole_deletes_) return absl::OkStatus();
  DeleteSet::Options options{.memory = options_.delete_memory, .check_alive = options_.check_alive};
  if (piece.rows && !piece.deletes->empty()) {
    SKEP_ASSIGN_OR_RETURN(const auto first, ReadRowId(fs_, piece.file, piece.rows->begin));
    SKEP_ASSIGN_OR_RETURN(const auto last, ReadRowId(fs_, piece.file, piece.rows->end - 1));
    options.first = first.value_or(options.first);
    options.last = last.value_or(options.last);
  }
  deletes_.reset();
  SKEP_ASSIGN_OR_RETURN(deletes_, DeleteSet::Load(fs_, *piece.deletes, write_ids_, options));
  whole_deletes_ = piece.rows ? nullptr : piece.deletes.get();
  stats_.delete_files_read += std::ssize(*piece.deletes);
  return absl::OkStatus();
}

absl::Status Scan::StartPiece(const ScanPiece& piece) {
  SKEP_RETURN_IF_ERROR(CheckUnchanged(fs_, piece));
  SKEP_RETURN_IF_ERROR(LoadDeletes(piece));
  SKEP_ASSIGN_OR_RETURN(file_, FileScan::Open(spec_, piece, deletes_.get()));
  ++stats_.files_read;
  return CheckAlive();
}

absl::StatusOr<std::unique_ptr<ScanBatch>> Scan::Next() {
  while (file_ != nullptr || next_piece_ < pieces_.size()) {
    if (file_ == nullptr) SKEP_RETURN_IF_ERROR(StartPiece(pieces_[next_piece_++]));
    std::vector<RowRun> live;
    SKEP_ASSIGN_OR_RETURN(const DecodedRows* decoded, file_->Next(&live));
    stats_.rows_read += file_->TakeRowsJudged();
    // At once, because a reader with a limit does not reach the file's end.
    if (options_.on_warning && warned_piece_ != next_piece_ && !file_->warning().empty()) {
      warned_piece_ = next_piece_;
      options_.on_warning(Printable(pieces_[next_piece_ - 1].file.path) + " " + file_->warning());
    }
    if (decoded == nullptr) {
      stats_.stripes_skipped += file_->stripes_skipped();
      file_.reset();
      continue;
    }
    SKEP_ASSIGN_OR_RETURN(auto batch, Finish(*decoded, std::move(live)));
    if (batch == nullptr) continue;
    stats_.rows_returned += batch->rows->num_rows();
    return batch;
  }
  return nullptr;
}

absl::StatusOr<std::unique_ptr<ScanBatch>> Scan::Finish(const DecodedRows& decoded,
                                                        std::vector<RowRun> live) const {
  if (live.empty()) return nullptr;
  const int64_t length = decoded.rows->num_rows();
  std::vector<std::shared_ptr<arrow::Field>> fields = decoded.rows->schema()->fields();
  std::vector<std::shared_ptr<arrow::Array>> columns = decoded.rows->columns();
  for (const PartitionValue& value : options_.partition) {
    SKEP_ASSIGN_OR_RETURN(auto repeated, RepeatPartitionValue(value, length));
    fields.push_back(arrow::field(value.column.name, repeated->type()));
    columns.push_back(std::move(repeated));
  }
  const auto rows =
      arrow::RecordBatch::Make(arrow::schema(std::move(fields)), length, std::move(columns));
  if (spec_.predicate && options_.filter_rows) {
    SKEP_ASSIGN_OR_RETURN(const auto passes, spec_.predicate->Evaluate(*rows));
    live = PassingRows(live, *passes);
    if (live.empty()) return nullptr;
  }
  std::vector<std::shared_ptr<arrow::Array>> result;
  for (const Column& column : result_columns_) {
    result.push_back(rows->GetColumnByName(column.name));
  }
  auto batch = std::make_unique<ScanBatch>();
  SKEP_ASSIGN_OR_RETURN(
      batch->rows,
      TakeRuns(arrow::RecordBatch::Make(result_schema_, length, std::move(result)), live));
  if (options_.row_ids && !decoded.ids.empty()) AddRowIds(decoded.ids, live, batch.get());
  return batch;
}

}  // namespace skep::table
