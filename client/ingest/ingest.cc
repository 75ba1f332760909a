#include "client/ingest/ingest.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "client/ingest/column_names.h"
#include "client/ingest/row_source.h"
#include "client/ingest/source_position.h"
#include "client/table/statement.h"
#include "storage/base/counted.h"
#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/arrow_status.h"
#include "storage/model/errors.h"

namespace skep::ingest {
namespace {

// How long a killed ingest keeps its successor waiting for the source's lock.
constexpr std::chrono::seconds kSourceLease{15};

class Ingester {
 public:
  Ingester(client::Session& session,
           fs::FileSystem& fs,
           const Clock& clock,
           const IngestOptions& options)
      : session_(session), fs_(fs), clock_(clock), options_(options) {}

  const IngestProgress& progress() const { return progress_; }

  absl::Status Run() {
    SKEP_RETURN_IF_ERROR(FindTable());
    for (const std::string& path : options_.inputs) {
      if (path == "-") continue;
      SKEP_RETURN_IF_ERROR(fs_.Stat(path).status());
    }
    for (const std::string& path : options_.inputs) SKEP_RETURN_IF_ERROR(ReadInput(path));
    if (position_.rows < committed_.rows) return NotAReplay("it has fewer rows");
    if (options_.overwrite && progress_.rows == 0) {
      return InputError(options_.table.ToString(),
                        "the input has no rows; to empty the table, use `skepctl truncate table`");
    }
    if (!options_.dry_run) SKEP_RETURN_IF_ERROR(CreateTableIfPending());
    return Commit();
  }

 private:
  absl::Status SetTarget(const std::vector<client::ColumnSpec>& columns,
                         const std::vector<client::ColumnSpec>& partition_columns) {
    target_ = {.data_columns = columns.size(), .fixed_partition = !options_.partition.empty()};
    for (const auto* specs : {&columns, &partition_columns}) {
      for (const client::ColumnSpec& spec : *specs) {
        SKEP_ASSIGN_OR_RETURN(HiveType type, ParseStoredType(spec.type));
        target_.columns.push_back({.name = spec.name, .type = std::move(type)});
      }
    }
    return absl::OkStatus();
  }

  absl::Status FindTable() {
    const absl::StatusOr<client::TableDescription> table = session_.GetTable(options_.table);
    if (ReasonOf(table.status()) == ErrorReason::kNoSuchTable) {
      if (options_.create) return absl::OkStatus();
      return MakeError(ErrorReason::kNoSuchTable,
                       "there is no table " + options_.table.ToString() +
                           "; --create makes it from the input's columns",
                       MetadataOf(table.status()));
    }
    SKEP_RETURN_IF_ERROR(table.status());
    if (!options_.source.empty()) {
      SKEP_ASSIGN_OR_RETURN(committed_, SourcePosition::Read(table->properties, options_.source));
    }
    return SetTarget(table->columns, table->partition_columns);
  }

  // The table is created only when its first rows have been parsed.
  absl::Status InferTable() {
    SKEP_ASSIGN_OR_RETURN(std::vector<Column> columns, source_->InferColumns());
    client::TableSpec& spec = pending_table_.emplace(*options_.create);
    spec.name = options_.table;
    for (client::ColumnSpec& key : spec.partition_columns) {
      const std::optional<size_t> index = FindColumnByName(columns, key.name);
      if (!index) {
        return InputError("--partitioned-by", "the input has no column " + Printable(key.name));
      }
      key = {columns[*index].name, columns[*index].type.ToString(), ""};
      columns.erase(columns.begin() + static_cast<int64_t>(*index));
    }
    for (const Column& column : columns) {
      spec.columns.push_back({column.name, column.type.ToString(), ""});
    }
    if (options_.dry_run) options_.on_create(spec);
    return SetTarget(spec.columns, spec.partition_columns);
  }

  absl::Status CreateTableIfPending() {
    if (!pending_table_) return absl::OkStatus();
    SKEP_RETURN_IF_ERROR(session_.CreateTable(*pending_table_).status());
    options_.on_create(*std::exchange(pending_table_, std::nullopt));
    return absl::OkStatus();
  }

  absl::Status NotAReplay(const std::string& reason) const {
    return InputError(
        "source " + options_.source,
        fmt::format("{} of it are in {}, but this input is not the same: {}. Replay the source "
                    "from its start, or give new input another --source",
                    Counted(committed_.rows, "row"),
                    options_.table.ToString(),
                    reason));
  }

  absl::Status ReadInput(const std::string& path) {
    SKEP_ASSIGN_OR_RETURN(source_, OpenRowSource(fs_, path, options_.input));
    if (target_.columns.empty()) SKEP_RETURN_IF_ERROR(InferTable());
    SKEP_RETURN_IF_ERROR(source_->Start(target_));
    return ReadRows();
  }

  absl::Status ReadRows() {
    const int64_t earlier_bytes = progress_.bytes_read;
    while (true) {
      const bool skipping = position_.rows < committed_.rows;
      const int64_t room =
          skipping ? committed_.rows - position_.rows : options_.commit_rows - open_rows();
      SKEP_ASSIGN_OR_RETURN(const format::BatchPtr batch,
                            source_->Next(std::min(room, format::kReadBatchRows)));
      if (batch == nullptr) return absl::OkStatus();
      if (batch->num_rows() > 0) SKEP_RETURN_IF_ERROR(skipping ? Skip(*batch) : Write(batch));
      const bool due =
          options_.commit_interval && clock_.MonoNow() >= opened_ + *options_.commit_interval;
      if (due || open_rows() >= options_.commit_rows) SKEP_RETURN_IF_ERROR(Commit());
      progress_.bytes_read = earlier_bytes + source_->bytes_read();
      SKEP_RETURN_IF_ERROR(options_.on_progress(progress_));
    }
  }

  int64_t open_rows() const { return progress_.rows - progress_.committed_rows; }

  absl::Status Skip(const arrow::RecordBatch& batch) {
    position_.Advance(batch, target_.columns);
    progress_.skipped_rows = position_.rows;
    if (position_.first_row != committed_.first_row) return NotAReplay("its first row differs");
    if (position_.rows < committed_.rows || position_ == committed_) return absl::OkStatus();
    return NotAReplay(source_->PlaceOf(batch.num_rows() - 1) + " differs");
  }

  absl::Status Write(format::BatchPtr batch) {
    if (open_rows() == 0) SKEP_RETURN_IF_ERROR(Begin());
    position_.Advance(*batch, target_.columns);
    progress_.rows += batch->num_rows();
    if (options_.dry_run) return absl::OkStatus();
    for (int i = batch->num_columns() - 1;
         target_.fixed_partition && i >= static_cast<int>(target_.data_columns);
         --i) {
      if (batch->column(i)->null_count() < batch->num_rows()) continue;
      SKEP_ASSIGN_OR_RETURN(batch, format::FromArrow(batch->RemoveColumn(i)));
    }
    absl::Status status = target_.fixed_partition
                              ? statement_->InsertInto(options_.partition, *batch)
                              : statement_->Insert(*batch);
    if (status.ok()) return status;
    const int64_t row = ParseInt64(MetadataOf(status)["row"]).value_or(-1);
    return row < 0 || row >= batch->num_rows() ? status : Annotate(status, source_->PlaceOf(row));
  }

  absl::Status Begin() {
    opened_ = clock_.MonoNow();
    if (options_.dry_run) return absl::OkStatus();
    SKEP_RETURN_IF_ERROR(CreateTableIfPending());
    client::BeginOptions begin{.agent = "skepctl ingest"};
    if (!options_.source.empty()) {
      // An advisory lock, on a database name that stands for the source.
      const uint32_t id = Crc32c(options_.table.ToString() + "/" + options_.source);
      begin.locks = {{fmt::format("skep_ingest_{:08x}", id), "", "", client::LockMode::kExclusive}};
      begin.lease = kSourceLease;
    }
    SKEP_ASSIGN_OR_RETURN(transaction_, session_.Begin(begin));
    if (!options_.source.empty()) SKEP_RETURN_IF_ERROR(CheckPositionUnchanged());
    const auto kind =
        options_.overwrite ? client::WriteKind::kOverwrite : client::WriteKind::kInsert;
    SKEP_ASSIGN_OR_RETURN(statement_,
                          client::Statement::Open(transaction_->core(), fs_, options_.table, kind));
    return absl::OkStatus();
  }

  absl::Status CheckPositionUnchanged() const {
    SKEP_ASSIGN_OR_RETURN(const client::TableDescription table, session_.GetTable(options_.table));
    SKEP_ASSIGN_OR_RETURN(const SourcePosition stored,
                          SourcePosition::Read(table.properties, options_.source));
    if (stored == committed_) return absl::OkStatus();
    return MakeError(ErrorReason::kWriteConflict,
                     fmt::format("another ingest has moved source {} from row {} to row {}",
                                 options_.source,
                                 committed_.rows,
                                 stored.rows),
                     {{"table", options_.table.ToString()}});
  }

  absl::Status Commit() {
    if (open_rows() == 0) return absl::OkStatus();
    if (!options_.dry_run) {
      SKEP_RETURN_IF_ERROR(statement_->Finish().status());
      statement_.reset();
      if (!options_.source.empty()) {
        SKEP_RETURN_IF_ERROR(transaction_->SetCommitProperty(
            options_.table, SourcePosition::PropertyKey(options_.source), position_.ToString()));
      }
      SKEP_RETURN_IF_ERROR(transaction_->Commit());
    }
    committed_ = position_;
    progress_.committed_rows = progress_.rows;
    ++progress_.transactions;
    return absl::OkStatus();
  }

  client::Session& session_;
  fs::FileSystem& fs_;
  const Clock& clock_;
  const IngestOptions& options_;
  Target target_;
  std::optional<client::TableSpec> pending_table_;
  std::unique_ptr<RowSource> source_;
  std::unique_ptr<client::Transaction> transaction_;
  std::unique_ptr<client::Statement> statement_;  // removes its files before the transaction aborts
  MonoTime opened_;
  SourcePosition position_;   // of the rows read
  SourcePosition committed_;  // of the rows in the table
  IngestProgress progress_;
};

}  // namespace

absl::StatusOr<IngestProgress> Ingest(client::Session& session,
                                      fs::FileSystem& fs,
                                      const Clock& clock,
                                      const IngestOptions& options) {
  Ingester ingester(session, fs, clock, options);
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
  absl::Status annotated(status.code(), message);
  status.ForEachPayload([&](auto url, const absl::Cord& cord) { annotated.SetPayload(url, cord); });
  return annotated;
}

}  // namespace skep::ingest
