#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "proto/hive/catalog_table.h"
#include "server/thrift/capable_clients.h"
#include "server/thrift/client_abilities.h"
#include "server/thrift/client_locks.h"
#include "server/thrift/exceptions.h"
#include "server/thrift/hive_transactions.h"
#include "server/thrift/name_mutex.h"
#include "server/thrift/names.h"
#include "server/thrift/planned_tables.h"
#include "server/thrift/read_guard.h"
#include "server/thrift/thrift_server.h"
#include "server/thrift/views/view_index.h"

#include "proto/skep/v1/lock_service.pb.h"
#include "proto/skep/v1/table_service.pb.h"
#include "proto/skep/v1/transaction_service.pb.h"

namespace skep::thrift {

// What all connections share.
struct SharedState {
  ReadGuard read_guard;
  CapableClients capable_clients;
  ClientLocks client_locks = {};
  PlannedTables planned_tables = {};
  NameMutex changing = {};
  HiveTransactions hive_transactions = {};
  ViewIndex views = {};
};

// A table that is about to be changed. No other call changes an external one meanwhile.
struct HeldTable : hive::CatalogTable {
  std::unique_ptr<NameMutex::Lock> lock = nullptr;
};

// The client of one connection, and its way to the server. Confined to the connection's thread.
// Errors are thrown (exceptions.h).
class Caller {
 public:
  // `identify` is called with the first call, when the handshake is over.
  Caller(Backend& backend,
         const Environment& environment,
         SharedState& shared,
         std::function<loop::Peer()> identify)
      : backend_(backend),
        environment_(environment),
        shared_(shared),
        identify_(std::move(identify)) {}

  const Environment& environment() const { return environment_; }
  SharedState& shared() const { return shared_; }
  const loop::Peer& peer();

  // As the client claims; a label that grants nothing.
  void set_user(Text user);
  // Only Hive's own client makes certain calls. Any other is taken for Trino.
  void MarkAsHive() { reader_ = Reader::kHive; }
  // Before it is given the write ids of a transactional table.
  void CheckReaderIsServed(const TableName& table) const;
  void UseTransaction(int64_t txn) {
    if (shared_.hive_transactions.UserOf(txn)) MarkAsHive();
  }
  void NoteOpened(TxnId txn, Text user);
  // Trino forgets a transaction whose write lock or write id it does not get, but goes on sending
  // its heartbeats. This aborts it, and returns whether it has. It spares one of Hive's, and one
  // that writes any table but `own`, which none of Trino's does.
  bool AbortAbandoned(int64_t txn, const TableName& own = {});
  // A lookup of a table that names its catalog, as the library of Hive 3 and 4 does.
  void NoteLookupInCatalog();
  // The last one that this connection has opened, or none.
  TxnId transaction() const { return transaction_; }
  Reader reader() const { return reader_; }
  ClientAbilities& abilities() { return abilities_; }

  absl::Status TryCall(const google::protobuf::Message& request,
                       google::protobuf::Message* response,
                       const Backend::Prepare& prepare = nullptr);
  template <class Response>
  Response Call(const google::protobuf::Message& request,
                const Backend::Prepare& prepare = nullptr) {
    Response response;
    Check(TryCall(request, &response, prepare));
    return response;
  }
  // All pages of a list, joined.
  template <class Response, class Request>
  Response List(Request request) {
    Response all;
    request.set_page_size(kPageSize);
    do {
      const auto page = Call<Response>(request);
      all.MergeFrom(page);
      request.set_page_token(page.next_page_token());
    } while (!request.page_token().empty());
    return all;
  }

  // These run on the loop's thread, and so must be short and not throw. They check no role: an
  // earlier call or check must have done that.
  template <class Look>
  auto Read(const Look& look) {
    std::optional<std::invoke_result_t<Look, const state::State&>> result;
    Check(Run([&](state::State& state, state::Now, state::Unit&) {
      result = look(state);
      return absl::OkStatus();
    }));
    return std::move(result).value();
  }
  absl::Status Run(const Backend::Command& command) { return backend_.Run(command); }

  // Whether the caller has the reader's role on the database.
  bool MayRead(Text database);
  void CheckMayRead(Text database);
  // Before the daemon changes the table's files. It is audited, also when it succeeds.
  void CheckMayWrite(const TableName& table);
  // Where the daemon may delete or move files for the caller.
  loop::Reach Reach();
  hive::CatalogTable GetTable(Text database, Text table);
  std::optional<hive::CatalogTable> FindTable(Text database, Text table);
  HeldTable HoldTable(Text database, Text table);
  // `default` always exists. The location is the default one if the catalog has none.
  std::optional<hive::CatalogDatabase> FindDatabase(Text name);
  hive::CatalogDatabase GetDatabase(Text name);
  Strings ListDatabases(Text pattern);
  void UpdateDatabase(const v1::UpdateDatabaseRequest& request);
  // Changes attachments of the table or its partitions.
  void Attach(const TableName& table, const Attachments& changes);

  // Runs `work` in a transaction of its own, and commits with what it put into the request.
  void InTransaction(const std::function<void(v1::CommitTransactionRequest&)>& work);
  // Returns the EXCLUSIVE lock that a client of the endpoint holds on the table. If there is none,
  // has `txn` take one and returns 0.
  int64_t LockExclusively(int64_t txn, const TableName& table);
  // Waits for a limited time.
  void WaitForLocks(const v1::AcquireLocksRequest& request);

  // Sleeps between two polls.
  void Pause() const;
  MonoTime Now() const { return environment_.clock.MonoNow(); }
  int32_t WallSeconds() const;

  static constexpr int kPageSize = 1000;

 private:
  absl::Status AuthorizeReading(Text database);

  Backend& backend_;
  const Environment& environment_;
  SharedState& shared_;
  const std::function<loop::Peer()> identify_;
  std::optional<loop::Peer> peer_;
  std::string user_ = "thrift";
  Reader reader_ = Reader::kTrino;
  TxnId transaction_;
  std::string transaction_user_;
  ClientAbilities abilities_;
};

}  // namespace skep::thrift
