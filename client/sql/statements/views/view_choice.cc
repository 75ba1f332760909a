#include "client/sql/statements/views/view_choice.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "client/sql/rewrite/derivation.h"
#include "client/sql/statements/execution.h"
#include "client/sql/statements/views/views.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"

namespace skep::sql {
namespace {

class ViewChooser {
 public:
  ViewChooser(Context& context,
              const Query& query,
              const Translator& translator,
              const Relation& relation)
      : context_(context), query_(query), translator_(translator), relation_(relation) {}

  // nullopt if no view helps.
  absl::StatusOr<std::optional<Plan>> Choose() {
    LoadViews();
    for (auto& [name, candidate] : candidates_) {
      if (candidate.view == nullptr || !candidate.view->Answers(translator_, relation_)) continue;
      candidate.used = true;
      return candidate.view->PlanInPlaceOf(relation_);
    }
    if (std::ranges::none_of(candidates_,
                             [](const auto& one) { return one.second.stored.has_value(); }))
      return std::nullopt;
    Query derived = query_;
    if (!Replace(derived, {})) return std::nullopt;
    Translator translator = context_.NewTranslator();
    const Relation relation = translator.TranslateQuery(derived);
    if (translator.status().ok() && relation.ResultColumns() == relation_.ResultColumns())
      return Prepare(context_, translator, relation);
    for (auto& [name, candidate] : candidates_) {
      if (std::exchange(candidate.used, false))
        candidate.obstacle = "the query cannot be written with its columns";
    }
    return std::nullopt;
  }

  void AddNotes(std::vector<std::string>& notes) const {
    const bool any =
        std::ranges::any_of(candidates_, [](const auto& one) { return one.second.used; });
    for (const auto& [name, candidate] : candidates_) {
      const std::string why = !candidate.obstacle.empty() ? candidate.obstacle
                              : any                       ? "another view answers"
                                                          : "it reads other tables";
      notes.push_back("Materialized view " + name.ToString() +
                      (candidate.used ? " is used" : " is not used: " + why));
    }
  }

 private:
  struct Candidate {
    std::unique_ptr<View> view;  // null if it can answer nothing
    std::optional<StoredBlock> stored;
    std::string obstacle;
    bool used = false;
  };

  std::string ObstacleOfSession() const {
    if (!context_.settings.rewrite_with_views) return "hive.materializedview.rewriting is false";
    if (context_.transactions.serializable()) return "a serializable transaction reads the tables";
    if (!translator_.session_feature().empty())
      return "the query uses " + translator_.session_feature();
    if (translator_.moves_nulls()) return "the query depends on hive.default.nulls.last";
    return DependsOnTimeZone(context_, query_) ? "the query depends on the session's time zone"
                                               : "";
  }

  // A view that is gone or broken does not fail the query.
  void LoadViews() {
    for (const TableScan& scan : translator_.scans()) {
      for (const TableName& name : scan.table.materialized_views) candidates_.try_emplace(name);
    }
    const std::string of_session = candidates_.empty() ? "" : ObstacleOfSession();
    for (auto& [name, candidate] : candidates_)
      candidate.obstacle = of_session.empty() ? Load(name, candidate) : of_session;
  }

  // Returns its obstacle.
  std::string Load(const TableName& name, Candidate& candidate) {
    if (context_.FindTemporary(name) != nullptr) return "a temporary table has its name";
    const absl::StatusOr<client::TableInfo> table = context_.DefaultOptions().find_table(name);
    if (!table.ok() || !table->is_materialized_view()) return "it is not in this snapshot";
    if (!table->view->rewrite) return "its rewriting is disabled";
    fs::FileSystem& fs = context_.environment.fs;
    if (fs.CapabilitiesAt(table->location).permissions &&
        ReasonOf(fs.List(table->location).status()) == ErrorReason::kStorageUnreadable)
      return "you may not read its directory";
    auto view = View::Load(context_, *table);
    if (!view.ok()) return "its query fails; see SHOW MATERIALIZED VIEWS";
    if (std::string obstacle = (*view)->Obstacle(); !obstacle.empty()) return obstacle;
    candidate.view = *std::move(view);
    absl::StatusOr<StoredBlock> stored = candidate.view->AsBlock();
    if (!stored.ok()) return "it answers only its own query, which " + MessageOf(stored.status());
    candidate.stored = *std::move(stored);
    return "";
  }

  // `shadowed` are the names that WITH has defined. Returns whether anything was replaced.
  bool Replace(Query& query, std::set<std::string> shadowed) {
    bool replaced = false;
    for (Source& definition : query.with) {
      replaced |= Replace(definition, shadowed);
      shadowed.insert(definition.alias);
    }
    for (Query& input : query.inputs) replaced |= Replace(input, shadowed);
    if (!query.from) return replaced;
    return Replace(*query.from, shadowed) || ReplaceBlock(query, shadowed) || replaced;
  }

  bool Replace(Source& source, const std::set<std::string>& shadowed) {
    bool replaced = false;
    for (Source& input : source.inputs) replaced |= Replace(input, shadowed);
    if (source.query == nullptr) return replaced;
    auto query = std::make_shared<Query>(*source.query);
    source.query = query;
    return Replace(*query, shadowed);
  }

  absl::StatusOr<SelectBlock> BlockOf(const Query& query, const std::set<std::string>& shadowed) {
    const auto find_table = [&](const Name& name) -> absl::StatusOr<client::TableInfo> {
      if (name.database.empty() && shadowed.contains(name.table)) return absl::NotFoundError("");
      return context_.FinishWithTable(name);
    };
    const auto names = [&] {
      Translator translator = context_.NewTranslator();
      return Transformed(translator.TranslateQuery(query).columns, &NamedValue::name);
    };
    return SelectBlock::Of(query, names, find_table);
  }

  bool ReplaceBlock(Query& query, const std::set<std::string>& shadowed) {
    const absl::StatusOr<SelectBlock> block = BlockOf(query, shadowed);
    Candidate* best = nullptr;
    Query answer;
    for (auto& [name, candidate] : candidates_) {
      if (!candidate.stored) continue;
      absl::StatusOr<Query> derived =
          block.ok() ? Derive(*block, *candidate.stored, HelpFor(*block))
                     : absl::FailedPreconditionError("the query " + MessageOf(block.status()));
      if (!derived.ok() &&
          (candidate.obstacle.empty() || candidate.obstacle == "it reads other tables"))
        candidate.obstacle = MessageOf(derived.status());
      if (!derived.ok() || (best != nullptr && RowsOf(*best) <= RowsOf(candidate))) continue;
      best = &candidate;
      answer = *std::move(derived);
    }
    if (best == nullptr) return false;
    best->used = true;
    query = std::move(answer);
    return true;
  }

  int64_t RowsOf(const Candidate& candidate) {
    Translator translator = context_.NewTranslator();
    const auto plan =
        Prepare(context_, translator, translator.TranslateTable(candidate.stored->table));
    return plan.ok() ? plan->scans[0].estimated_rows : INT64_MAX;
  }

  DerivationHelp HelpFor(const SelectBlock& block) {
    const auto plan_of = [this](const Expression& value, std::optional<Source> from) {
      Translator translator = context_.NewTranslator();
      return translator.MakePlan(
          translator.TranslateQuery({.items = {{value}}, .from = std::move(from)}));
    };
    const auto is_true = [this, plan_of](const Expression& condition) {
      const absl::StatusOr<Plan> plan = plan_of(condition, std::nullopt);
      const auto row = plan.ok() ? context_.engine.FirstRow(*plan) : plan.status();
      return row.ok() && row->front().value_or(Scalar()).integer != 0;
    };
    const auto type_of = [&block, plan_of](const Expression& value) {
      const absl::StatusOr<Plan> plan = plan_of(value, block.From());
      return plan.ok() ? plan->columns[0].type : HiveType();
    };
    return {is_true, type_of};
  }

  Context& context_;
  const Query& query_;
  const Translator& translator_;
  const Relation& relation_;
  std::map<TableName, Candidate> candidates_;
};

}  // namespace

absl::StatusOr<Plan> PlanQuery(Context& context,
                               const Query& query,
                               std::vector<std::string>* notes) {
  Translator translator = context.NewTranslator();
  const Relation relation = translator.TranslateQuery(query);
  SKEP_RETURN_IF_ERROR(translator.status());
  ViewChooser chooser(context, query, translator, relation);
  SKEP_ASSIGN_OR_RETURN(std::optional<Plan> from_views, chooser.Choose());
  if (notes != nullptr) chooser.AddNotes(*notes);
  if (from_views) return *std::move(from_views);
  return Prepare(context, translator, relation);
}

}  // namespace skep::sql
