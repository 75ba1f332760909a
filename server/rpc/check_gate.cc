#include "server/rpc/check_gate.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "proto/wire/base_wire.h"
#include "server/rpc/commands/staged_file.h"
#include "server/state/catalog/registry.h"
#include "server/state/files/table_condition.h"
#include "storage/fs/root_markers.h"
#include "storage/model/errors.h"

#include "proto/skep/v1/admin_service.pb.h"
#include "proto/skep/v1/compaction_service.pb.h"
#include "proto/skep/v1/engine_service.pb.h"
#include "proto/skep/v1/session_service.pb.h"
#include "proto/skep/v1/table_service.pb.h"
#include "proto/skep/v1/transaction_service.pb.h"

namespace skep::rpc {
namespace {

using duties::CheckNeed;
using duties::TableChecker;
using google::protobuf::Message;

constexpr std::chrono::milliseconds kLongestWait{5'000};
// A call of a session stream holds up the later ones.
constexpr std::chrono::milliseconds kLongestOrderedWait{1'000};
constexpr std::chrono::milliseconds kTimeForReply{100};

// Collects what a request needs. Names that are invalid or unknown are left to the handler.
struct Needs {
  const state::State& state;
  std::vector<CheckNeed> all = {};

  const TableRow* Add(const v1::TableName& given, bool by_partition = false) {
    const absl::StatusOr<TableName> name = wire::FromProto(given, "table");
    const TableRow* const table = name.ok() ? state.catalog().FindTable(*name) : nullptr;
    if (table == nullptr) return nullptr;
    all.push_back({table->id});
    if (by_partition) all.back().partitions.emplace();
    return table;
  }
  const TableRow* AddWrite(const v1::TableName& given, bool by_partition = true) {
    const TableRow* const table = Add(given, by_partition);
    if (table != nullptr) all.back().use = CheckNeed::Use::kNewWrite;
    return table;
  }
  // For the table that was added last. The writer may choose a directory in another spelling.
  void AddPartition(const TableRow& table, const std::string& given) {
    const absl::StatusOr<std::string> name = state::CanonicalPartition(table, given);
    auto& partitions = all.back().partitions;
    if (!partitions || !name.ok()) return;
    partitions->push_back(*name);
    std::ranges::move(state.catalog().OtherSpellings(table.id, *name),
                      std::back_inserter(*partitions));
  }

  template <class Request>
  void Of(const Request& request) {
    Add(request.table());
  }
  void Of(const v1::AllocateWriteIdsRequest& request) {
    AddWrite(request.table(), request.declares_partitions());
  }
  void Of(const v1::BeginWriteRequest& request) { AddWrite(request.table()); }
  void Of(const v1::AddPartitionsRequest& request) {
    const TableRow* const table = AddWrite(request.table());
    if (table == nullptr) return;
    all.back().use = CheckNeed::Use::kOngoingWrite;
    for (const std::string& name : request.partitions()) AddPartition(*table, name);
  }
  void Of(const v1::FinishWriteRequest& request) {
    const TableRow* const table = AddWrite(request.table());
    if (table == nullptr) return;
    for (const std::string& name : request.truncated_partitions()) AddPartition(*table, name);
    for (const v1::StagedFile& file : request.files()) {
      const auto name = wire::PartitionOf(file, table->schema.partition_columns);
      if (name.ok()) AddPartition(*table, *name);
    }
  }
  void Of(const v1::PlanScanRequest& request) {
    if (Add(request.table()) == nullptr || request.has_as_of()) return;
    all.back().partitions.emplace(request.partitions().begin(), request.partitions().end());
  }
  void Of(const v1::BeginTransactionRequest& request) {
    for (const auto& table : request.write_tables()) AddWrite(table, request.declares_partitions());
    for (const auto& table : request.read_tables()) Add(table, request.checks_files());
  }
  void Of(const v1::GetValidWriteIdsRequest& request) {
    for (const auto& table : request.tables()) Add(table, request.checks_files());
  }
  void Of(const v1::GetFilesRequest& request) {
    const auto& names = request.partitions();
    all.push_back(
        {TableId(request.table_id()), std::vector<std::string>(names.begin(), names.end())});
  }
  void Of(const v1::CommitTransactionRequest& request) {
    for (const v1::TableAlteration& alteration : request.alterations()) {
      if (alteration.purge()) Add(alteration.table());
    }
  }
};

struct GatedRequest {
  const Message* prototype;
  void (*collect)(const Message&, Needs&);
  bool issues_write_ids;
};

template <class Request>
std::pair<const std::string, GatedRequest> Gated(bool issues_write_ids = false) {
  const auto collect = [](const Message& request, Needs& needs) {
    needs.Of(static_cast<const Request&>(request));
  };
  return {std::string(Request::descriptor()->name()),
          {&Request::default_instance(), collect, issues_write_ids}};
}

std::optional<GatedRequest> GatedRequestOf(const std::string& path) {
  const std::map<std::string, GatedRequest> requests = {
      Gated<v1::AcceptFilesRequest>(),
      Gated<v1::AddPartitionsRequest>(),
      Gated<v1::AllocateWriteIdsRequest>(/*issues_write_ids=*/true),
      Gated<v1::BeginTransactionRequest>(/*issues_write_ids=*/true),
      Gated<v1::BeginWriteRequest>(/*issues_write_ids=*/true),
      Gated<v1::CheckColumnsRequest>(),
      Gated<v1::CheckFilesRequest>(),
      Gated<v1::CommitTransactionRequest>(),
      Gated<v1::EnqueueCompactionRequest>(),
      Gated<v1::ExplainCompactionRequest>(),
      Gated<v1::FinishWriteRequest>(),
      Gated<v1::GetFilesRequest>(),
      Gated<v1::GetValidWriteIdsRequest>(),
      Gated<v1::GetVersionFilesRequest>(),
      Gated<v1::GetVersionRequest>(),
      Gated<v1::ListVersionsRequest>(),
      Gated<v1::PlanScanRequest>()};
  const auto found = requests.find(path.substr(path.rfind('/') + 1) + "Request");
  return found == requests.end() ? std::nullopt : std::optional(found->second);
}

struct Gate {
  TableChecker& checker;
  std::optional<GatedRequest> gated;
  absl::AnyInvocable<loop::Verdict(loop::CallContext&)> handler;
  // When each table first held up a session stream. It does so only once in a minute.
  std::map<TableId, MonoTime> first_held = {};
};

// A call that waits. Its timer owns it.
class HeldCall : public std::enable_shared_from_this<HeldCall> {
 public:
  HeldCall(Gate& gate,
           loop::CallContext& context,
           std::unique_ptr<Message> request,
           std::vector<CheckNeed> needs)
      : gate_(gate),
        call_(context.call),
        core_(context.core),
        request_(std::move(request)),
        needs_(std::move(needs)),
        until_(std::min(context.now.mono + kLongestWait, call_.deadline() - kTimeForReply)) {
    for (const CheckNeed& need : needs_) {
      gate_.checker.Begin(context.state, need.table);
      if (!call_.ordered()) continue;
      MonoTime& first = gate_.first_held.emplace(need.table, context.now.mono).first->second;
      if (context.now.mono > first + std::chrono::minutes(1)) first = context.now.mono;
      until_ = std::min(until_, first + kLongestOrderedWait);
    }
  }

  loop::Verdict Decide(state::State& state, state::Now now, state::Unit& unit) {
    if (call_.withdrawn()) {
      call_.Refuse(MakeError(ErrorReason::kSessionFenced, "the session ended before its turn"));
      return {};
    }
    for (const CheckNeed& need : needs_) {
      const absl::Status verdict = gate_.checker.Verdict(state, need, now.mono);
      if (verdict.ok()) continue;
      if (Await(state, need, now.mono)) return {loop::Release::kLater, {}};
      // The handler explains a lasting suspension itself, except to a caller that is under way.
      // A reader finds out by itself that files are missing, and a move needs their record.
      const bool is_missing =
          fs::IsUnrecognizedRoot(verdict) || ReasonOf(verdict) == ErrorReason::kMalformedDirectory;
      const bool is_under_way = need.partitions && !need.partitions->empty();
      if (is_under_way ? is_missing : !absl::IsUnavailable(verdict)) continue;
      call_.Refuse(verdict);
      return {};
    }
    loop::CallContext context{call_, core_, state, now, unit};
    context.check_request = [this](Message& request) {
      request.CopyFrom(*request_);  // as access control has left it
      return absl::OkStatus();
    };
    return gate_.handler(context);
  }

 private:
  // Decides the call again in a later write batch.
  class Resumption final : public loop::Command {
   public:
    explicit Resumption(std::shared_ptr<HeldCall> held) : held_(std::move(held)) {}
    loop::Verdict Decide(state::State& state, state::Now now, state::Unit& unit) override {
      return held_->Decide(state, now, unit);
    }
    void Durable() override { held_->call_.Send(); }
    void Failed(const absl::Status& status) override {
      held_->call_.Refuse(status);
      held_->call_.Send();
    }

   private:
    const std::shared_ptr<HeldCall> held_;
  };

  bool Await(const state::State& state, const CheckNeed& need, MonoTime now) {
    // Of the timer and the checker, only the first resumes the call.
    auto timer = std::make_shared<Executor::TimerId>();
    const auto resume = [self = shared_from_this()] {
      self->core_.RunOwned(std::make_unique<Resumption>(self));
    };
    Executor& loop = core_.executor();
    auto waiter = std::make_shared<TableChecker::Waiter>([&loop, timer, resume] {
      if (loop.Cancel(*timer)) loop.Post(resume);
    });
    if (!gate_.checker.Await(state, need, waiter) || now >= until_) return false;
    *timer = loop.PostAt(until_, [resume, waiter] { resume(); });
    call_.HoldLaterCalls();
    return true;
  }

  Gate& gate_;
  loop::Call& call_;
  loop::BatchCore& core_;
  const std::unique_ptr<Message> request_;
  const std::vector<CheckNeed> needs_;
  MonoTime until_;
};

// A call that the gate does not foresee, such as one for a table under its name before a rename,
// at least begins the check that its retry needs.
void BeginCheckIfRefused(TableChecker& checker, loop::CallContext& context) {
  context.call.Observe([&checker, &core = context.core](const absl::Status& outcome) {
    const std::optional<TableId> table = state::UncheckedTableOf(outcome);
    if (!table) return;
    core.executor().Post([&checker, &core, table] {
      core.RunOwned(
          loop::MakeCommand([&checker, table](state::State& state, state::Now, state::Unit&) {
            checker.Begin(state, *table);
          }));
    });
  });
}

loop::Verdict RunGated(Gate& gate, loop::CallContext& context) {
  const bool has_suspended = context.state.files().HasSuspendedTables();
  if (!has_suspended && !(gate.gated && gate.gated->issues_write_ids)) return gate.handler(context);
  Needs needs{context.state};
  std::unique_ptr<Message> request(gate.gated ? gate.gated->prototype->New() : nullptr);
  if (request != nullptr && context.call.Read(request.get())) gate.gated->collect(*request, needs);
  std::erase_if(needs.all, [&](const CheckNeed& need) {
    return gate.checker.Verdict(context.state, need, context.now.mono).ok();
  });
  if (needs.all.empty()) {
    if (has_suspended) BeginCheckIfRefused(gate.checker, context);
    return gate.handler(context);
  }
  if (context.check_request) {
    if (const absl::Status allowed = context.check_request(*request); !allowed.ok()) {
      context.call.Refuse(allowed);
      return {};
    }
  }
  return std::make_shared<HeldCall>(gate, context, std::move(request), std::move(needs.all))
      ->Decide(context.state, context.now, context.unit);
}

}  // namespace

void WaitForChecks(duties::TableChecker& checker, loop::Method& method) {
  auto gate =
      std::make_unique<Gate>(Gate{checker, GatedRequestOf(method.path), std::move(method.run)});
  method.run = [gate = std::move(gate)](loop::CallContext& context) {
    return RunGated(*gate, context);
  };
}

}  // namespace skep::rpc
