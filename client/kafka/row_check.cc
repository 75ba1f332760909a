#include "client/kafka/row_check.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <absl/strings/str_replace.h>
#include <arrow/api.h>

#include "client/table/merge_rows.h"
#include "storage/base/status_macros.h"
#include "storage/format/avro/table_schema.h"
#include "storage/format/vocabulary.h"
#include "storage/model/names.h"
#include "storage/remote/uri_file_system.h"
#include "storage/table/fenced_file_system.h"
#include "storage/table/row_filter.h"
#include "storage/table/writer.h"

namespace skep::kafka {
namespace {

// The writer counts the rows of a batch, which mean nothing to the user.
absl::Status WithoutRowNumber(const absl::Status& status) {
  const std::string row = "row " + MetadataOf(status)["row"];
  return MakeError(ReasonOf(status),
                   absl::StrReplaceAll(MessageOf(status), {{row + ": ", ""}, {", " + row, ""}}));
}

// An error that names no row is one of the table, and must not reject every message.
absl::Status OfRowOrSetup(const absl::Status& status) {
  if (!IsBadData(status)) return status;
  return MetadataOf(status).contains("row") ? WithoutRowNumber(status)
                                            : SetupError(MessageOf(status));
}

// The others are checked at the commit, when they have all their values.
absl::StatusOr<format::BatchPtr> CompleteRows(const Changes& changes) {
  if (changes.unchanged.empty()) return changes.rows;
  std::vector<int64_t> rows;
  for (int64_t row = 0; row < changes.rows->num_rows(); ++row) {
    if (!std::ranges::binary_search(changes.unchanged, row, {}, &UnchangedValue::row))
      rows.push_back(row);
  }
  return table::TakeRows(changes.rows, rows);
}

}  // namespace

RowCheck::RowCheck(client::Session& session,
                   const TopicOptions& options,
                   const client::TableDescription& description,
                   const ingest::Target& table,
                   bool thorough)
    : session_(session),
      options_(options),
      has_constraints_(std::ranges::any_of(description.constraints, client::IsEnforced)),
      table_(table),
      thorough_(thorough) {}

absl::Status RowCheck::Begin() {
  constexpr std::chrono::seconds kShortLease{15};
  if (constraints_) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(transaction_,
                        session_.Begin({.mode = client::TransactionMode::kReadOnly,
                                        .agent = "skepctl ingest --kafka",
                                        .lease = kShortLease}));
  SKEP_ASSIGN_OR_RETURN(info_, transaction_->core()->GetTable(options_.table));
  // A dry run only plans the columns of --add-columns.
  for (size_t i = info_.schema.columns.size(); i < table_.data_columns; ++i)
    info_.schema.columns.push_back(table_.columns[i]);
  // TryWriting reads no file.
  if (thorough_ && format::HasOwnAvroSchema(info_.properties)) {
    fs::UriFileSystem files;
    const auto schema = format::LoadAvroSchema(files, info_.properties, info_.location);
    SKEP_RETURN_IF_ERROR(OfRowOrSetup(schema.status()));
    info_.properties["avro.schema.literal"] = schema->json;
  }
  constraints_.emplace(transaction_->core(), info_);
  return absl::OkStatus();
}

void RowCheck::Finish() {
  constraints_.reset();
  if (transaction_ != nullptr) transaction_->Commit().IgnoreError();  // it has done its part
  transaction_.reset();
}

// A writer that may open no file tries each row in the table's format and keeps it in memory.
absl::Status RowCheck::TryWriting(const format::BatchPtr& rows) const {
  fs::UriFileSystem files;
  table::FencedFileSystem unchanged(
      files, [] { return MakeError(ErrorReason::kInternal, "a trial has tried to write"); });
  const auto writer = table::StatementWriter::Open(unchanged,
                                                   {.name = info_.name,
                                                    .location = info_.location,
                                                    .kind = info_.kind,
                                                    .format = info_.format,
                                                    .schema = info_.schema,
                                                    .properties = info_.properties,
                                                    .write_id = WriteId(1),
                                                    .trino = info_.trino,
                                                    .sort_memory = INT64_MAX,
                                                    .max_open_files = 0});
  SKEP_RETURN_IF_ERROR(OfRowOrSetup(writer.status()));
  SKEP_RETURN_IF_ERROR(OfRowOrSetup(table_.fixed_partition
                                        ? (*writer)->InsertInto(options_.partition, rows)
                                        : (*writer)->Insert(rows)));
  for (const std::string& partition : (*writer)->touched())
    SKEP_RETURN_IF_ERROR(ParsePartition(partition).status());
  return absl::OkStatus();
}

absl::Status RowCheck::Check(const Changes& changes) {
  for (size_t i = table_.data_columns; i < table_.columns.size() && changes.keys != nullptr; ++i)
    SKEP_RETURN_IF_ERROR(OfRowOrSetup(client::CheckPartitionKey(table_.columns[i], *changes.keys)));
  if (changes.rows == nullptr || (!has_constraints_ && !thorough_)) return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(Begin());
  std::vector<Column> columns = table_.columns;
  if (table_.fixed_partition) columns.resize(table_.data_columns);
  SKEP_ASSIGN_OR_RETURN(const format::BatchPtr complete, CompleteRows(changes));
  if (complete->num_rows() == 0) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(format::BatchPtr rows, format::ToVocabulary(*complete, columns));
  SKEP_ASSIGN_OR_RETURN(rows, constraints_->WithDefaults(*complete, std::move(rows)));
  SKEP_RETURN_IF_ERROR(constraints_->Check(rows, options_.partition));
  return thorough_ ? TryWriting(rows) : absl::OkStatus();
}

}  // namespace skep::kafka
