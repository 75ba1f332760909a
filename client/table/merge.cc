#include "skep/merge.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "client/table/snapshot_scan.h"
#include "client/table/statement.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/arrow_status.h"
#include "storage/format/file_errors.h"
#include "storage/format/vocabulary.h"
#include "storage/remote/uri_file_system.h"
#include "storage/table/row_filter.h"
#include "storage/table/row_keys.h"

namespace skep::client {
namespace {

using format::BatchPtr;

class Merger {
 public:
  Merger(Transaction& transaction, TableInfo table, const MergeOptions& options)
      : transaction_(transaction), table_(std::move(table)), options_(options) {
    columns_ = table_.schema.columns;
    const std::vector<Column>& keys = table_.schema.partition_columns;
    columns_.insert(columns_.end(), keys.begin(), keys.end());
  }

  absl::StatusOr<MergeResult> Run(const std::vector<BatchPtr>& source) {
    SKEP_ASSIGN_OR_RETURN(keys_, table::RowKeys::Make(columns_, options_.on));
    SKEP_RETURN_IF_ERROR(IndexSource(source));
    SKEP_RETURN_IF_ERROR(FindMatches());
    SKEP_RETURN_IF_ERROR(Write());
    return result_;
  }

 private:
  struct SourceRows {
    int64_t first = 0;
    int64_t second = -1;
    bool matched = false;
  };
  // Rows of one batch of the table.
  struct Matches {
    std::string partition;
    RowIds ids;
    BatchPtr kept;  // the columns that the source lacks
    std::vector<int64_t> source_rows;
  };

  bool updates() const { return options_.when_matched == MergeOptions::Matched::kUpdate; }
  bool ignores() const { return options_.when_matched == MergeOptions::Matched::kIgnore; }

  absl::Status IndexSource(const std::vector<BatchPtr>& batches) {
    SKEP_ASSIGN_OR_RETURN(const BatchPtr all,
                          format::FromArrow(arrow::ConcatenateRecordBatches(batches)));
    for (const std::string& name : all->schema()->field_names()) given_.push_back(AsciiLower(name));
    SKEP_ASSIGN_OR_RETURN(source_, format::ToVocabulary(*all, columns_));
    arrow::ArrayVector key_columns;
    for (const std::string& name : keys_.names()) {
      if (std::ranges::count(given_, name) == 0) {
        return MakeError(ErrorReason::kInvalidRequest,
                         "the rows to merge lack the key column `" + name + "`",
                         {{"field", "rows"}, {"column", name}});
      }
      key_columns.push_back(source_->GetColumnByName(name));
    }
    std::vector<std::string> keys = keys_.Encode(*source_);
    index_.reserve(keys.size());
    entries_.resize(keys.size());
    for (int64_t row = 0; row < std::ssize(keys); ++row) {
      if (std::ranges::any_of(key_columns, [&](const auto& key) { return key->IsNull(row); })) {
        continue;
      }
      const auto [entry, is_new] = index_.try_emplace(std::move(keys[row]), SourceRows{row});
      if (!is_new && entry->second.second < 0) entry->second.second = row;
      entries_[row] = &entry->second;
    }
    return absl::OkStatus();
  }

  absl::Status CardinalityError(const SourceRows& rows) const {
    std::vector<std::string> parts;
    for (const std::string& name : keys_.names()) {
      const Column& column = *std::ranges::find(columns_, name, &Column::name);
      format::AppendJson(*source_->GetColumnByName(name),
                         rows.first,
                         column.type,
                         &parts.emplace_back(name + "="));
    }
    return MakeError(ErrorReason::kInvalidRequest,
                     fmt::format("cardinality violation: more than one source row matches the row "
                                 "of {} with {}; keep one source row per key",
                                 table_.name.ToString(),
                                 Printable(JoinText(parts, ", "))),
                     {{"field", "rows"},
                      {"row", std::to_string(rows.second)},
                      {"otherRow", std::to_string(rows.first)}});
  }

  absl::Status FindMatches() {
    SnapshotScanOptions read{.columns = keys_.names()};
    for (const Column& column : columns_) {
      if (updates() && std::ranges::count(given_, column.name) == 0) {
        read.columns.push_back(column.name);
      }
    }
    SKEP_ASSIGN_OR_RETURN(const auto scan,
                          SnapshotScan::Open(transaction_.core(), fs_, table_.name, read));
    while (true) {
      SKEP_ASSIGN_OR_RETURN(const std::optional<SnapshotBatch> next, scan->Next());
      if (!next) return absl::OkStatus();
      SKEP_RETURN_IF_ERROR(MatchBatch(next->partition, *next->batch));
    }
  }

  absl::Status MatchBatch(const std::string& partition, const table::ScanBatch& batch) {
    Matches matches{.partition = partition};
    std::vector<int64_t> rows;
    const std::vector<std::string> keys = keys_.Encode(*batch.rows);
    for (int64_t row = 0; row < std::ssize(keys); ++row) {
      const auto found = index_.find(keys[row]);
      if (found == index_.end()) continue;
      found->second.matched = true;
      if (ignores()) continue;
      if (found->second.second >= 0) return CardinalityError(found->second);
      rows.push_back(row);
      matches.source_rows.push_back(found->second.first);
      matches.ids.write_id.push_back(batch.write_id[row]);
      matches.ids.bucket.push_back(batch.bucket[row]);
      matches.ids.row_id.push_back(batch.row_id[row]);
    }
    if (rows.empty()) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(const BatchPtr kept, table::TakeRows(batch.rows, rows));
    // A slice would keep the whole batch in memory; concatenation copies it.
    SKEP_ASSIGN_OR_RETURN(matches.kept, format::FromArrow(arrow::ConcatenateRecordBatches({kept})));
    matches_.push_back(std::move(matches));
    return absl::OkStatus();
  }

  // Inserts the source's `rows`, with the columns that it lacks from `kept` if that is set.
  absl::Status Insert(Statement& statement,
                      const std::vector<int64_t>& rows,
                      const BatchPtr& kept) {
    SKEP_ASSIGN_OR_RETURN(const BatchPtr taken, table::TakeRows(source_, rows));
    arrow::FieldVector fields;
    arrow::ArrayVector arrays;
    for (const auto& field : taken->schema()->fields()) {
      const BatchPtr& from = std::ranges::count(given_, field->name()) > 0 ? taken : kept;
      if (from == nullptr) continue;
      fields.push_back(field);
      arrays.push_back(from->GetColumnByName(field->name()));
    }
    const auto batch = arrow::RecordBatch::Make(arrow::schema(fields), std::ssize(rows), arrays);
    return format::RenumberRow(statement.Insert(*batch), [&](int64_t row) {
      return row >= 0 && row < std::ssize(rows) ? rows[row] : row;
    });
  }

  absl::Status Write() {
    std::vector<int64_t> unmatched;
    for (int64_t row = 0; options_.insert_unmatched && row < std::ssize(entries_); ++row) {
      if (entries_[row] == nullptr || !entries_[row]->matched) unmatched.push_back(row);
    }
    result_.inserted = std::ssize(unmatched);
    for (const Matches& matches : matches_)
      (updates() ? result_.updated : result_.deleted) += std::ssize(matches.source_rows);
    if (options_.dry_run || (unmatched.empty() && matches_.empty())) return absl::OkStatus();
    const WriteKind kind = ignores() ? WriteKind::kInsert : WriteKind::kUpdate;
    SKEP_ASSIGN_OR_RETURN(const auto statement,
                          Statement::Open(transaction_.core(), fs_, table_.name, kind));
    for (const Matches& matches : matches_) {
      SKEP_RETURN_IF_ERROR(statement->Delete(matches.partition, matches.ids));
      if (updates()) SKEP_RETURN_IF_ERROR(Insert(*statement, matches.source_rows, matches.kept));
    }
    if (!unmatched.empty()) SKEP_RETURN_IF_ERROR(Insert(*statement, unmatched, nullptr));
    return statement->Finish().status();
  }

  Transaction& transaction_;
  const TableInfo table_;
  const MergeOptions& options_;
  fs::UriFileSystem fs_;
  std::vector<Column> columns_;  // the table's, then its partition columns
  table::RowKeys keys_;
  std::vector<std::string> given_;  // the source's columns
  BatchPtr source_;                 // with all of `columns_`
  std::unordered_map<std::string, SourceRows> index_;
  std::vector<const SourceRows*> entries_;  // by source row; null if its key has a null
  std::vector<Matches> matches_;
  MergeResult result_;
};

}  // namespace

absl::StatusOr<MergeResult> Merge(Transaction& transaction,
                                  const TableName& table,
                                  const std::vector<BatchPtr>& source,
                                  const MergeOptions& options) {
  if (options.on.empty()) {
    return MakeError(ErrorReason::kInvalidRequest, "a merge needs a key column", {{"field", "on"}});
  }
  if (!options.dry_run) {
    SKEP_RETURN_IF_ERROR(
        transaction.Lock({{table.database, table.table, "", LockMode::kExclWrite}}, options.lock)
            .status());
  }
  SKEP_ASSIGN_OR_RETURN(TableInfo info, transaction.core()->GetTable(table));
  if (!HasRowIds(info.kind) && options.when_matched != MergeOptions::Matched::kIgnore) {
    return MakeError(ErrorReason::kOperationNotAllowed,
                     "cannot update or delete rows of " + table.ToString() +
                         ": only the rows of a full-ACID table have ids",
                     {{"table", table.ToString()}, {"operation", "merge"}});
  }
  if (source.empty()) return MergeResult();
  return Merger(transaction, std::move(info), options).Run(source);
}

}  // namespace skep::client
