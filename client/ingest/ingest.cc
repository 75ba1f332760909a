#include "skep/ingest.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "client/ingest/column_names.h"
#include "client/ingest/input_files.h"
#include "client/ingest/path_columns.h"
#include "client/ingest/write_queue.h"
#include "client/session/definitions.h"
#include "client/session/session_clock.h"
#include "skep/stream_writer.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/fs/posix/posix_file_system.h"
#include "storage/model/errors.h"
#include "storage/model/properties/stream_positions.h"
#include "storage/model/properties/undone_writes.h"
#include "storage/model/table.h"

namespace skep::ingest {
namespace {

class Ingester {
 public:
  Ingester(client::Session& session, const IngestOptions& options)
      : session_(session), options_(options), inputs_(fs_, options) {}

  const IngestProgress& progress() const { return progress_; }

  absl::Status Run() {
    const absl::Status read = ReadInputs();
    // The transactions before a bad value still commit, and a write error came first.
    const absl::Status written = writes_ != nullptr ? writes_->Finish() : absl::OkStatus();
    CountCommits();
    return written.ok() ? read : written;
  }

 private:
  absl::Status ReadInputs() {
    if (options_.merge && (options_.overwrite || !options_.partition.empty())) {
      return InputError(options_.table.ToString(),
                        options_.overwrite
                            ? "a merge cannot also overwrite"
                            : "a merge works on the whole table; name it without a partition");
    }
    SKEP_RETURN_IF_ERROR(FindTable());
    SKEP_RETURN_IF_ERROR(inputs_.Open(stored_position_));
    if (target_.columns.empty()) SKEP_RETURN_IF_ERROR(InferTable());
    SKEP_RETURN_IF_ERROR(inputs_.Start(target_, load_));
    SKEP_RETURN_IF_ERROR(ReadRows());
    if (options_.overwrite && progress_.rows == 0) {
      return InputError(options_.table.ToString(),
                        "the input has no rows; to empty the table, use `skepctl truncate table`");
    }
    if (!options_.dry_run) SKEP_RETURN_IF_ERROR(CreateTableIfPending());
    return Commit();
  }

  absl::Status SetTarget(const client::TableDescription& table) {
    SKEP_ASSIGN_OR_RETURN(target_, TargetOf(table));
    target_.fixed_partition = !options_.partition.empty();
    target_.merging = options_.merge.has_value();
    return absl::OkStatus();
  }

  absl::Status FindTable() {
    const absl::StatusOr<client::TableDescription> table = session_.GetTable(options_.table);
    if (ReasonOf(table.status()) == ErrorReason::kNoSuchTable) {
      if (options_.create) return absl::OkStatus();
      constexpr std::string_view kEndings[] = {
          "csv", "tsv", "json", "jsonl", "parquet", "orc", "avro"};
      const bool is_file_name = std::ranges::count(kEndings, options_.table.table) > 0;
      return MakeError(ErrorReason::kNoSuchTable,
                       "there is no table " + options_.table.ToString() +
                           (is_file_name ? "; name the table first, and then the files"
                                         : "; --create makes it from the input's columns"),
                       MetadataOf(table.status()));
    }
    SKEP_RETURN_IF_ERROR(table.status());
    const std::string key = client::SourcePositionKey(options_.source);
    if (!options_.source.empty())
      SKEP_RETURN_IF_ERROR(CheckStreamsMayResume(options_.table, table->properties));
    SKEP_RETURN_IF_ERROR(CheckStreamNotUndone(options_.table, table->properties, key));
    const auto stored = table->properties.find(key);
    if (stored != table->properties.end()) stored_position_ = stored->second;
    return SetTarget(*table);
  }

  // The table is created only when its first rows have been parsed.
  absl::Status InferTable() {
    SKEP_ASSIGN_OR_RETURN(FieldEvidence found, inputs_.Survey());
    SKEP_ASSIGN_OR_RETURN(std::vector<Column> columns, found.Columns());
    const std::vector<std::string> fields = NamesOfColumns(columns);
    client::TableSpec& spec = pending_table_.emplace(*options_.create);
    spec.name = options_.table;
    const auto chosen =
        Transformed(std::exchange(spec.partition_columns, {}), &client::ColumnSpec::name);
    for (const std::string& key : InferPathColumns(inputs_.paths(), chosen, &columns)) {
      const std::optional<size_t> index = FindColumnByName(columns, key);
      if (!index) {
        return InputError("--partitioned-by", "the input has no column " + Printable(key));
      }
      spec.partition_columns.push_back({columns[*index].name, columns[*index].type.ToString(), ""});
      columns.erase(columns.begin() + static_cast<int64_t>(*index));
    }
    for (const Column& column : columns) {
      spec.columns.push_back({column.name, column.type.ToString(), ""});
    }
    if (options_.dry_run) options_.on_create(spec);
    SKEP_RETURN_IF_ERROR(
        SetTarget({.columns = spec.columns, .partition_columns = spec.partition_columns}));
    load_.fields = fields;
    load_.keeps_spellings = !inputs_.is_surveyed();
    for (const Column& column : target_.columns) {
      const ValueEvidence& values = found.Field(column.name, column.name).values;
      load_.conventions.push_back(IsTextType(column.type) ? Convention() : values.Shown());
    }
    return absl::OkStatus();
  }

  absl::Status CreateTableIfPending() {
    if (!pending_table_) return absl::OkStatus();
    const client::TableSpec spec = *std::exchange(pending_table_, std::nullopt);
    SKEP_ASSIGN_OR_RETURN(const bool created, client::CreateUnlessSame(session_, spec));
    if (created) options_.on_create(spec);
    return absl::OkStatus();
  }

  absl::Status ReadRows() {
    while (true) {
      const int64_t room = options_.commit_rows - open_rows_;
      SKEP_ASSIGN_OR_RETURN(const format::BatchPtr batch,
                            inputs_.Next(std::min(room, format::kReadBatchRows)));
      if (batch == nullptr) return absl::OkStatus();
      if (batch->num_rows() > 0) {
        SKEP_RETURN_IF_ERROR(Write(batch));
      } else if (writes_ != nullptr) {
        SKEP_RETURN_IF_ERROR(writes_->Idle());
      }
      const bool due =
          options_.commit_interval && clock_.MonoNow() >= opened_ + *options_.commit_interval;
      if (due || open_rows_ >= options_.commit_rows) SKEP_RETURN_IF_ERROR(Commit());
      CountCommits();
      progress_.bytes_read = inputs_.bytes_read();
      progress_.skipped_rows = inputs_.skipped_rows();
      SKEP_RETURN_IF_ERROR(options_.on_progress(progress_));
    }
  }

  void CountCommits() {
    if (writes_ == nullptr) return;
    const WriteQueue::Committed committed = writes_->committed();
    progress_.committed_rows = committed.rows;
    progress_.transactions = committed.transactions;
    progress_.merged = committed.merged;
  }

  absl::Status Write(const format::BatchPtr& batch) {
    if (open_rows_ == 0) opened_ = clock_.MonoNow();
    progress_.rows += batch->num_rows();
    open_rows_ += batch->num_rows();
    if (writes_ == nullptr) {
      if (!options_.dry_run) SKEP_RETURN_IF_ERROR(CreateTableIfPending());
      SKEP_ASSIGN_OR_RETURN(auto sink, OpenRowSink(session_, options_, target_, stored_position_));
      writes_ = std::make_unique<WriteQueue>(std::move(sink));
    }
    return writes_->Write({batch, inputs_.Places(), inputs_.GivenColumns()});
  }

  absl::Status Commit() {
    if (open_rows_ == 0) return absl::OkStatus();
    return writes_->Commit(std::exchange(open_rows_, 0), inputs_.Position());
  }

  client::Session& session_;
  const Clock& clock_ = client::ClockOf(session_);
  fs::PosixFileSystem fs_;
  const IngestOptions& options_;
  Target target_;
  LoadState load_{.keeps_spellings = options_.create.has_value()};  // before the first file
  std::optional<client::TableSpec> pending_table_;
  InputFiles inputs_;
  std::unique_ptr<WriteQueue> writes_;
  MonoTime opened_;
  int64_t open_rows_ = 0;
  std::string stored_position_;  // at the start
  IngestProgress progress_;
};

absl::StatusOr<IngestProgress> RunIngest(client::Session& session, const IngestOptions& options) {
  Ingester ingester(session, options);
  const absl::Status status = ingester.Run();
  if (status.ok()) return ingester.progress();
  const int64_t committed = options.dry_run ? 0 : ingester.progress().committed_rows;
  std::string message = MessageOf(status);
  if (message.ends_with('.')) message.pop_back();
  if (ReasonOf(status) == ErrorReason::kOutcomeUnknown) {
    message +=
        fmt::format(". Before this transaction, {} had been committed", Counted(committed, "row"));
  } else if (committed > 0) {
    message += fmt::format(". Earlier transactions committed {}", Counted(committed, "row"));
  } else {
    message += ". No rows were committed";
  }
  if (const int64_t skipped = ingester.progress().skipped_rows; skipped > 0)
    message += fmt::format(", after {} of earlier runs", Counted(skipped, "row"));
  if (committed > 0 && !options.source.empty()) {
    message += "; a run with the same source goes on after the last commit";
  } else if (committed > 0 && !options.merge) {
    message += "; leave committed rows out of the next run, which would add them again";
  }
  if (committed > 0 && ReasonOf(status) != ErrorReason::kUnspecified) {
    ErrorMetadata metadata = MetadataOf(status);
    metadata["committed_rows"] = std::to_string(committed);
    return MakeError(ReasonOf(status), message, std::move(metadata));
  }
  absl::Status annotated(status.code(), message);
  status.ForEachPayload([&](auto url, const absl::Cord& cord) { annotated.SetPayload(url, cord); });
  return annotated;
}

}  // namespace
}  // namespace skep::ingest

absl::StatusOr<skep::ingest::IngestProgress> skep::client::Session::Ingest(
    const ingest::IngestOptions& options) {
  return ingest::RunIngest(*this, options);
}
