#include "client/catalog/column_changes.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::client {
namespace {

struct TrackedColumn {
  Column column;
  std::optional<size_t> origin;
};

class ColumnEditor {
 public:
  explicit ColumnEditor(const TableInfo& table) : table_(table) {
    for (const Column& column : table.schema.columns) columns_.push_back({column, columns_.size()});
  }

  absl::Status Apply(const ColumnChange& change) {
    const std::string name = AsciiLower(change.column.name);
    if (change.kind == ColumnChange::Kind::kAdd) {
      SKEP_RETURN_IF_ERROR(CheckNameFree(name));
      SKEP_ASSIGN_OR_RETURN(HiveType type, ParseHiveType(change.column.type));
      columns_.push_back({{name, std::move(type), change.column.comment}});
      return absl::OkStatus();
    }
    SKEP_ASSIGN_OR_RETURN(const auto found, Find(name));
    if (change.kind == ColumnChange::Kind::kChange) return Change(found->column, change.column);
    const std::string other = AsciiLower(change.other);
    if (change.kind == ColumnChange::Kind::kMove) return Move(found, other);
    if (change.kind == ColumnChange::Kind::kRename) {
      SKEP_RETURN_IF_ERROR(CheckNameFree(other));
      found->column.name = other;
      return absl::OkStatus();
    }
    columns_.erase(found);
    return absl::OkStatus();
  }

  absl::StatusOr<ChangedColumns> Finish() const {
    if (columns_.empty()) return table::CannotAlter(table_.name, "it would have no columns left");
    ChangedColumns result;
    for (const auto& [column, origin] : columns_) {
      result.columns.push_back(column);
      result.origins.push_back(origin);
    }
    SKEP_RETURN_IF_ERROR(table::CheckColumnTypes(table_, result));
    return result;
  }

 private:
  using Position = std::vector<TrackedColumn>::iterator;

  bool IsPartitionColumn(const std::string& name) const {
    return std::ranges::count(table_.schema.partition_columns, name, &Column::name) > 0;
  }

  absl::Status BadName(const std::string& name, std::string_view problem) const {
    return MakeError(ErrorReason::kInvalidRequest,
                     fmt::format("{} {} `{}`", table_.name.ToString(), problem, Printable(name)),
                     {{"field", "columns"}, {"column", name}});
  }

  absl::StatusOr<Position> Find(const std::string& name) {
    const auto found =
        std::ranges::find_if(columns_, [&](const auto& one) { return one.column.name == name; });
    if (found != columns_.end()) return found;
    if (!IsPartitionColumn(name)) return BadName(name, "has no column");
    return table::CannotAlter(table_.name,
                              "`" + name + "` is a partition column, and those cannot change");
  }

  absl::Status CheckNameFree(const std::string& name) {
    if (name.empty() || !IsValidUtf8(name)) return BadName(name, "cannot have a column");
    const bool taken = IsPartitionColumn(name) || Find(name).ok();
    return taken ? BadName(name, "already has a column") : absl::OkStatus();
  }

  static absl::Status Change(Column& column, const ColumnSpec& spec) {
    SKEP_ASSIGN_OR_RETURN(column.type, ParseHiveType(spec.type));
    if (!spec.comment.empty()) column.comment = spec.comment;
    return absl::OkStatus();
  }

  absl::Status Move(Position from, const std::string& after) {
    if (after == from->column.name) return absl::OkStatus();
    TrackedColumn moved = std::move(*from);
    columns_.erase(from);
    auto to = columns_.begin();
    if (!after.empty()) {
      SKEP_ASSIGN_OR_RETURN(to, Find(after));
      ++to;
    }
    columns_.insert(to, std::move(moved));
    return absl::OkStatus();
  }

  const TableInfo& table_;
  std::vector<TrackedColumn> columns_;
};

}  // namespace

absl::StatusOr<ChangedColumns> ApplyColumnChanges(const TableInfo& table,
                                                  const std::vector<ColumnChange>& changes) {
  ColumnEditor editor(table);
  for (const ColumnChange& change : changes) SKEP_RETURN_IF_ERROR(editor.Apply(change));
  return editor.Finish();
}

}  // namespace skep::client
