#include "server/thrift/handler.h"

#include <absl/cleanup/cleanup.h>
#include <fmt/format.h>

#include "proto/wire/table_wire.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::thrift {
namespace {

template <class Exception>
[[noreturn]] void Throw(const std::string& message) {
  Exception exception;
  exception.message = message;
  throw Exception(exception);
}

}  // namespace

void Check(const absl::Status& status) {
  if (status.ok()) return;
  const ErrorReason reason = ReasonOf(status);
  std::string message = MessageOf(status);
  if (reason != ErrorReason::kUnspecified)
    message = fmt::format("{}: {}", ReasonName(reason), message);
  switch (reason) {
    case ErrorReason::kNoSuchTxn:
    case ErrorReason::kTxnAlreadyCommitted:
      Throw<hive::NoSuchTxnException>(message);
    case ErrorReason::kTxnAborted:
    case ErrorReason::kWriteConflict:
      Throw<hive::TxnAbortedException>(message);
    case ErrorReason::kNoSuchLock:
      Throw<hive::NoSuchLockException>(message);
    case ErrorReason::kTxnOpen:
      Throw<hive::TxnOpenException>(message);
    case ErrorReason::kAlreadyExists:
      Throw<hive::AlreadyExistsException>(message);
    default:
      if (absl::IsNotFound(status)) Throw<hive::NoSuchObjectException>(message);
      Throw<hive::MetaException>(message);
  }
}

void Unsupported(const std::string& what, const std::string& advice) {
  Throw<hive::MetaException>(
      fmt::format("NOT_SUPPORTED: Skep's metastore endpoint cannot {}; {}", what, advice));
}

std::string DatabaseName(const std::string& given) {
  return AsciiLower(given.starts_with('@') ? given.substr(given.find('#') + 1) : given);
}

v1::TableName NameOf(const std::string& database, const std::string& table) {
  v1::TableName name;
  name.set_database(DatabaseName(database));
  name.set_table(table);
  return name;
}

void Handler::set_ugi(Strings& result, Text user, const Strings& groups) {
  user_ = user;
  result = groups;
}

void Handler::get_config_value(std::string& result, Text name, Text fallback) {
  const bool timeout = name == "metastore.txn.timeout" || name == "hive.txn.timeout";
  const auto seconds = std::chrono::floor<std::chrono::seconds>(environment_.txn_timeout);
  result = timeout ? fmt::format("{}s", seconds.count()) : fallback;
}

absl::Status Handler::TryCall(const google::protobuf::Message& request,
                              google::protobuf::Message* response,
                              const Backend::Prepare& prepare) {
  if (!peer_) peer_ = identify_();
  return backend_.Call(*peer_, request, response, prepare);
}

void Handler::InTransaction(v1::TransactionType type,
                            const std::function<void(v1::CommitTransactionRequest&)>& work) {
  v1::OpenTransactionsRequest open;
  open.set_type(type);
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

void Handler::Pause() {
  environment_.clock.SleepUntil(environment_.clock.MonoNow() + std::chrono::milliseconds(50), {});
}

TableRow Handler::GetTable(Text database, Text table) {
  // Engines also look for names that no table can have, such as "orders$partitions".
  if (const auto name = MakeTableName(DatabaseName(database), table); !name.ok())
    Throw<hive::NoSuchObjectException>(MessageOf(name.status()));
  v1::GetTableRequest request;
  *request.mutable_name() = NameOf(database, table);
  TableRow row = Check(wire::FromProto(Call<v1::GetTableResponse>(request).table())).row;
  if (row.kind == TableKind::kView)
    Unsupported("serve the view " + row.name.ToString(), "query its sources");
  return row;
}

}  // namespace skep::thrift
