#pragma once

#include <map>
#include <string>

#include "client/sql/rewrite/derivation.h"
#include "client/sql/statements/context.h"

namespace skep::sql {

// Hive's properties for the columns that a view's rows are sorted by, as JSON arrays.
inline constexpr char kDistributeColumnsProperty[] = "materializedview.distribute.columns";
inline constexpr char kSortColumnsProperty[] = "materializedview.sort.columns";

// A view's query, translated in the statement's snapshot.
class View {
 public:
  enum class State { kFresh, kIncremental, kStale };

  // `table` must be a materialized view, and `context` outlive it. Errors: those of the query,
  // whose tables may have changed.
  static absl::StatusOr<std::unique_ptr<View>> Load(Context& context,
                                                    const client::TableInfo& table);

  // kIncremental: stale, but Rebuild reads only the new rows.
  State state() const { return state_; }
  // In the statement's transaction, which must have locked the view. Returns what was done.
  absl::StatusOr<std::string> Rebuild();
  // The rows that Rebuild would write, unless the view is fresh.
  absl::StatusOr<Plan> PlanRebuild();
  // Why it can answer no query; empty if it can.
  std::string Obstacle() const;
  absl::StatusOr<StoredBlock> AsBlock() const;
  // Whether the view has the rows of `relation`, before its ORDER BY and LIMIT.
  bool Answers(const Translator& translator, const Relation& relation) const;
  // Reads the view in place of `relation`.
  absl::StatusOr<Plan> PlanInPlaceOf(const Relation& relation);

 private:
  View(Context& context, const client::TableInfo& table);
  // The view and its sources.
  std::map<TableName, const client::TableInfo*> Tables() const;
  absl::Status Examine();
  TranslateOptions Options() const;
  // The view's rows, with the columns in the order of its query.
  std::string StoredRowsSql(Translator& translator) const;
  Relation InStoredOrder(Relation rows) const;
  absl::Status RecordVersions();

  Context& context_;
  const client::TableInfo table_;
  const ViewDefinition definition_;
  Translator translator_;
  Query query_;
  Relation relation_;
  State state_ = State::kStale;
  bool may_hide_empty_strings_ = false;
  std::map<TableName, IdSet> new_write_ids_;
};

// Whether the query means something else in the session's time zone than in UTC, in which views are
// built.
bool DependsOnTimeZone(const Context& context, const Query& query);

}  // namespace skep::sql
