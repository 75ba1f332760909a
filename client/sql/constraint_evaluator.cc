#include "client/sql/constraint_evaluator.h"

#include <map>
#include <memory>
#include <utility>

#include <arrow/record_batch.h>

#include "client/sql/translate/translator.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"
#include "storage/remote/uri_file_system.h"

namespace skep::sql {
namespace {

class Evaluator final : public client::ConstraintEvaluator {
 public:
  Evaluator(client::TransactionCore& core, client::TableInfo table)
      : core_(core), table_(std::move(table)) {}

  absl::Status Start() {
    SKEP_ASSIGN_OR_RETURN(engine_, Engine::Open(fs_));
    return absl::OkStatus();
  }

  absl::StatusOr<format::BatchPtr> DefaultValue(const TableConstraint& constraint) override {
    SKEP_ASSIGN_OR_RETURN(Compiled * compiled, Compile(constraint));
    if (compiled->value != nullptr) return compiled->value;
    SKEP_RETURN_IF_ERROR(
        engine_->Run(compiled->plan, [&](const Chunk& chunk) -> absl::StatusOr<ChunkAction> {
          SKEP_ASSIGN_OR_RETURN(auto value, ToBatch(chunk, compiled->plan.columns));
          return [compiled, value = std::move(value)] {
            compiled->value = value;
            return absl::OkStatus();
          };
        }));
    return compiled->value;
  }

  absl::StatusOr<std::optional<int64_t>> FindViolation(const TableConstraint& constraint,
                                                       const format::BatchPtr& rows) override {
    SKEP_ASSIGN_OR_RETURN(Compiled * compiled, Compile(constraint));
    compiled->plan.scans[0].rows = rows;
    const auto first = engine_->FirstRow(compiled->plan);
    compiled->plan.scans[0].rows = nullptr;
    SKEP_RETURN_IF_ERROR(Annotate(first.status(), "the constraint " + constraint.name));
    const std::optional<Scalar>& row = first->front();
    return row ? std::optional(static_cast<int64_t>(row->integer)) : std::nullopt;
  }

 private:
  struct Compiled {
    Plan plan;
    std::optional<Timestamp> time = {};  // set if it holds only then
    format::BatchPtr value = {};         // of a DEFAULT
  };

  absl::StatusOr<Compiled*> Compile(const TableConstraint& constraint) {
    const Timestamp now = clock_.Now();
    const auto known = compiled_.find(constraint.name);
    if (known != compiled_.end() && known->second.time.value_or(now) == now) return &known->second;
    const auto no_table = [](const TableName&) {
      return MakeError(ErrorReason::kInvalidRequest, "a constraint cannot have a subquery");
    };
    const auto user = [this] { return user_ ? *user_ : user_.emplace(core_.GetUser()); };
    Translator translator(*engine_, "", {table_.name.database, now, no_table, user});
    auto plan = translator.MakePlan(translator.TranslateConstraint(constraint, table_));
    if (!plan.ok()) {
      const std::string problem = MessageOf(ddl::WithoutPosition(plan.status()));
      return MakeError(ErrorReason::kNotSupported,
                       table_.name.ToString() +
                           " cannot be written: " + problem.substr(0, problem.find('\n')) +
                           "; drop the constraint " + constraint.name,
                       {{"what", "constraint"}});
    }
    return &(compiled_[constraint.name] = {
                 *std::move(plan), translator.deterministic() ? std::nullopt : std::optional(now)});
  }

  client::TransactionCore& core_;
  const client::TableInfo table_;
  SystemClock clock_;
  fs::UriFileSystem fs_;
  std::unique_ptr<Engine> engine_;
  std::optional<absl::StatusOr<std::string>> user_;
  std::map<std::string, Compiled> compiled_;  // by name
};

}  // namespace

absl::StatusOr<std::unique_ptr<client::ConstraintEvaluator>> OpenConstraintEvaluator(
    client::TransactionCore& core, const client::TableInfo& table) {
  auto evaluator = std::make_unique<Evaluator>(core, table);
  SKEP_RETURN_IF_ERROR(evaluator->Start());
  return evaluator;
}

}  // namespace skep::sql
