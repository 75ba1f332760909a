#include "server/thrift/caller.h"

#include <algorithm>

#include <absl/cleanup/cleanup.h>
#include <fmt/format.h>

#include "proto/hive/attachments.h"
#include "proto/hive/table_conversion.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/catalog_wire.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::thrift {
namespace {

// Below the 10 seconds after which Trino gives up on a call.
constexpr std::chrono::seconds kLockTimeout{6};

}  // namespace

absl::Status Caller::TryCall(const google::protobuf::Message& request,
                             google::protobuf::Message* response,
                             const Backend::Prepare& prepare) {
  return backend_.Call(peer(), request, response, prepare);
}

const loop::Peer& Caller::peer() {
  if (!peer_) peer_ = identify_();
  return *peer_;
}

void Caller::set_user(Text user) {
  user_ = user;
  peer_ = peer();
  peer_->claimed_user = user.substr(0, wire::kMaxUserBytes);
}

void Caller::NoteOpened(TxnId txn, Text user) {
  transaction_ = txn;
  transaction_user_ = user;
  shared_.capable_clients.Add(peer());
  if (reader_ == Reader::kHive) shared_.hive_transactions.Add(txn.value(), user);
}

bool Caller::AbortAbandoned(int64_t txn, const TableName& own) {
  if (reader_ == Reader::kHive || txn <= 0) return false;
  bool is_bare = false;
  Run([&](state::State& state, state::Now now, state::Unit&) {
    const absl::StatusOr<state::TxnInfo> info = state.GetTxn(TxnId(txn), now);
    is_bare = info.ok() && info->open &&
              std::ranges::count(info->tables, own) == std::ssize(info->tables);
    return absl::OkStatus();
  }).IgnoreError();
  if (!is_bare) return false;
  v1::AbortTransactionsRequest request;
  request.add_txn_ids(txn);
  v1::AbortTransactionsResponse response;
  return TryCall(request, &response).ok() && !response.aborted().empty();
}

void Caller::CheckReaderIsServed(const TableName& table) const {
  if (reader_ == Reader::kHive || environment().trino.admits_trino()) return;
  Unsupported("let Trino, or another client than Hive, read " + table.ToString(),
              "set thrift.serve_trino = true, and restart skepd");
}

// HiveServer2 3.1 may reconnect between flushCache and open_txns, but then plans the statement on
// that connection. Spark opens no transactions, and Trino takes a new connection for each call.
void Caller::NoteLookupInCatalog() {
  if (transaction_.is_none() || reader_ == Reader::kHive) return;
  MarkAsHive();
  shared_.hive_transactions.Add(transaction_.value(), transaction_user_);
}

loop::Reach Caller::Reach() {
  const loop::Peer& who = peer();
  return Read([&](const state::State& state) { return environment_.reach_of(who, state); });
}

absl::Status Caller::AuthorizeReading(Text database) {
  return backend_.Authorize(peer(), "GetAttachments", {DatabaseName(database)});
}

bool Caller::MayRead(Text database) {
  const absl::Status status = AuthorizeReading(database);
  if (!absl::IsPermissionDenied(status)) Check(status);
  return status.ok();
}

void Caller::CheckMayRead(Text database) { Check(AuthorizeReading(database)); }

void Caller::CheckMayWrite(const TableName& table) {
  Check(backend_.Authorize(peer(), "UpdateTable", table));
}

std::optional<hive::CatalogTable> Caller::FindTable(Text database, Text table) {
  // Engines also look for names that no table can have, such as "orders$partitions".
  const absl::StatusOr<TableName> name = MakeTableName(DatabaseName(database), table);
  if (!name.ok()) return std::nullopt;
  v1::GetAttachmentsRequest request;
  *request.mutable_owner() = NameOf(*name);
  request.set_prefix(hive::kFieldsKey);
  v1::GetAttachmentsResponse response;
  absl::StatusOr<state::TableInfo> info;
  const absl::Status status =
      TryCall(request, &response, [&](const state::State& state, state::Now) {
        info = state.catalog().GetTable(*name);
      });
  if (ReasonOf(status) == ErrorReason::kNoSuchTable) return std::nullopt;
  Check(status);
  hive::CatalogTable found{Check(std::move(info)).row};
  if (!response.attachments().empty())
    Check(hive::DecodeInto(response.attachments(0).value(), found.fields));
  return found;
}

hive::CatalogTable Caller::GetTable(Text database, Text table) {
  std::optional<hive::CatalogTable> found = FindTable(database, table);
  if (!found)
    Throw<hive::NoSuchObjectException>(fmt::format("NO_SUCH_TABLE: there is no table {}.{}",
                                                   Printable(DatabaseName(database)),
                                                   Printable(table)));
  return *std::move(found);
}

HeldTable Caller::HoldTable(Text database, Text table) {
  auto lock = std::make_unique<NameMutex::Lock>(shared_.changing,
                                                DatabaseName(database) + "." + AsciiLower(table));
  HeldTable held{GetTable(database, table)};
  // A call that waits for a lock on the table must not keep its holder waiting.
  if (!IsTransactional(held.row.kind)) held.lock = std::move(lock);
  return held;
}

std::optional<hive::CatalogDatabase> Caller::FindDatabase(Text name) {
  const std::string database = DatabaseName(name);
  if (database.empty()) return std::nullopt;
  Check(backend_.Authorize(peer(), "ListDatabases", {}));
  const auto [row, fields] = Read([&](const state::State& state) {
    return std::pair(
        state.catalog().FindDatabase(database),
        std::string(state.catalog().AttachmentOf(TableId(), database, hive::kFieldsKey)));
  });
  if (!row && database != "default") return std::nullopt;
  hive::CatalogDatabase found{row.value_or(DatabaseRow{.name = database}),
                              Check(hive::Decode<hive::Database>(fields))};
  if (found.row.location.empty())
    found.row.location = environment_.DefaultLocationOf(found.row.name);
  return found;
}

hive::CatalogDatabase Caller::GetDatabase(Text name) {
  std::optional<hive::CatalogDatabase> found = FindDatabase(name);
  if (!found)
    Throw<hive::NoSuchObjectException>("NO_SUCH_DATABASE: there is no database " +
                                       Printable(DatabaseName(name)));
  return *std::move(found);
}

Strings Caller::ListDatabases(Text pattern) {
  const std::string wanted =
      WithMissingAs<hive::MetaException>([&] { return DatabaseName(pattern); });
  Strings names;
  const auto all = List<v1::ListDatabasesResponse>(v1::ListDatabasesRequest());
  for (const auto& database : all.databases()) names.push_back(database.name());
  if (!std::ranges::binary_search(names, "default"))
    names.insert(std::ranges::lower_bound(names, "default"), "default");
  std::erase_if(names, [&](Text name) { return !MatchesPattern(name, wanted); });
  return names;
}

void Caller::UpdateDatabase(const v1::UpdateDatabaseRequest& request) {
  if (request.name() == "default")
    Call<v1::CreateDatabaseResponse>(wire::RequestToCreate(DatabaseRow{.name = request.name()}));
  Call<v1::UpdateDatabaseResponse>(request);
}

void Caller::Attach(const TableName& table, const Attachments& changes) {
  v1::UpdateTableRequest request;
  *request.mutable_name() = NameOf(table);
  wire::ToProto(changes, request.mutable_attachments());
  Call<v1::UpdateTableResponse>(request);
}

void Caller::InTransaction(const std::function<void(v1::CommitTransactionRequest&)>& work) {
  v1::OpenTransactionsRequest open;
  open.set_user(user_);
  open.set_agent("metastore endpoint");
  v1::CommitTransactionRequest commit;
  commit.set_txn_id(Call<v1::OpenTransactionsResponse>(open).first_txn_id());
  absl::Cleanup abort = [&] {
    v1::AbortTransactionsRequest request;
    request.add_txn_ids(commit.txn_id());
    v1::AbortTransactionsResponse response;
    TryCall(request, &response).IgnoreError();  // otherwise its lease ends it
  };
  work(commit);
  Call<v1::CommitTransactionResponse>(commit);
  std::move(abort).Cancel();
}

int64_t Caller::LockExclusively(int64_t txn, const TableName& table) {
  const LockId held =
      Read([&](const state::State& state) { return shared_.client_locks.HeldOn(state, table); });
  if (!held.is_none()) return held.value();
  v1::AcquireLocksRequest request;
  request.set_txn_id(txn);
  v1::LockComponent* const component = request.add_components();
  component->mutable_resource()->set_database(table.database);
  component->mutable_resource()->set_table(table.table);
  component->set_kind(v1::LOCK_KIND_EXCLUSIVE);
  WaitForLocks(request);
  return 0;
}

void Caller::WaitForLocks(const v1::AcquireLocksRequest& request) {
  const MonoTime deadline = Now() + kLockTimeout;
  const auto asked = Call<v1::AcquireLocksResponse>(request);
  v1::CheckLockRequest check;
  check.set_lock_id(asked.lock_id());
  v1::LockState state = asked.state();
  std::string reason = asked.reason();
  while (state == v1::LOCK_STATE_WAITING && Now() < deadline) {
    Pause();
    const auto checked = Call<v1::CheckLockResponse>(check);
    state = checked.state();
    reason = checked.reason();
  }
  if (state == v1::LOCK_STATE_ACQUIRED) return;
  if (state == v1::LOCK_STATE_WAITING) {
    v1::ReleaseLockRequest release;
    release.set_lock_id(asked.lock_id());
    Call<v1::ReleaseLockResponse>(release);
  }
  const v1::LockResource& resource = request.components(0).resource();
  Check(absl::DeadlineExceededError(fmt::format(
      "{}.{} is in use ({}); try again later", resource.database(), resource.table(), reason)));
}

void Caller::Pause() const { environment_.clock.SleepFor(std::chrono::milliseconds(50)); }

int32_t Caller::WallSeconds() const { return hive::SecondsOf(environment_.clock.Now()); }

}  // namespace skep::thrift
