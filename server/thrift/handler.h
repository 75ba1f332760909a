#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "proto/hive/MetastoreService.h"
#include "server/thrift/client_locks.h"
#include "server/thrift/read_guard.h"
#include "server/thrift/thrift_server.h"
#include "storage/model/rows.h"

#include "proto/skep/v1/table_service.pb.h"
#include "proto/skep/v1/transaction_service.pb.h"

namespace skep::thrift {

// Throws the Hive exception that matches an error, which is how Thrift sends one.
void Check(const absl::Status& status);
template <class T>
T Check(absl::StatusOr<T> value) {
  Check(value.status());
  return *std::move(value);
}
[[noreturn]] void Unsupported(const std::string& what, const std::string& advice);

// Without the "@catalog#" that Hive's client puts before it.
std::string DatabaseName(const std::string& given);
v1::TableName NameOf(const std::string& database, const std::string& table);
// UNSPECIFIED for a read.
v1::WriteOperation OperationOf(hive::DataOperationType::type type);

// What all connections share.
struct SharedState {
  ReadGuard read_guard;
  ClientLocks client_locks;
};

// Answers the calls of one connection.
class Handler final : public hive::MetastoreServiceIf {
 public:
  using Strings = std::vector<std::string>;
  using Text = const std::string&;

  // `identify` is called with the first call, when the TLS handshake is over.
  Handler(Backend& backend,
          const Environment& environment,
          SharedState& shared,
          std::function<loop::Peer()> identify)
      : backend_(backend),
        environment_(environment),
        shared_(shared),
        identify_(std::move(identify)) {}

  // handler.cc
  void set_ugi(Strings& result, Text user, const Strings& groups) override;
  void get_config_value(std::string& result, Text name, Text fallback) override;
  void shutdown() override {}
  void get_table_statistics_req(hive::TableStatsResult&) override {}
  void get_partitions_statistics_req(hive::PartitionsStatsResult&) override {}
  bool update_table_column_statistics() override { return true; }
  bool update_partition_column_statistics() override { return true; }

  // transaction_methods.cc
  void open_txns(hive::OpenTxnsResponse& result, const hive::OpenTxnRequest& given) override;
  void commit_txn(const hive::CommitTxnRequest& given) override;
  void abort_txn(const hive::AbortTxnRequest& given) override;
  void abort_txns(const hive::AbortTxnsRequest& given) override;
  void heartbeat(const hive::HeartbeatRequest& given) override;
  void heartbeat_txn_range(hive::HeartbeatTxnRangeResponse& result,
                           const hive::HeartbeatTxnRangeRequest& given) override;
  void get_open_txns(hive::GetOpenTxnsResponse& result) override;
  void get_open_txns_req(hive::GetOpenTxnsResponse& result) override { get_open_txns(result); }
  void get_valid_write_ids(hive::GetValidWriteIdsResponse& result,
                           const hive::GetValidWriteIdsRequest& given) override;
  void allocate_table_write_ids(hive::AllocateTableWriteIdsResponse& result,
                                const hive::AllocateTableWriteIdsRequest& given) override;
  void add_dynamic_partitions(const hive::AddDynamicPartitions& given) override;
  void compact2(hive::CompactionResponse& result, const hive::CompactionRequest& given) override;

  // lock_methods.cc
  void lock(hive::LockResponse& result, const hive::LockRequest& given) override;
  void check_lock(hive::LockResponse& result, const hive::CheckLockRequest& given) override;
  void unlock(const hive::UnlockRequest& given) override;

  // database_methods.cc
  void get_all_databases(Strings& result) override { get_databases(result, "*"); }
  void get_databases(Strings& result, Text pattern) override;
  void get_database(hive::Database& result, Text name) override;
  void create_database(const hive::Database& given) override;
  void drop_database(Text name) override;
  void get_table_meta(std::vector<hive::TableMeta>& result,
                      Text databases,
                      Text tables,
                      const Strings& types) override;

  // table_methods.cc
  void get_table_req(hive::GetTableResult& result, const hive::GetTableRequest& given) override;
  void get_fields(std::vector<hive::FieldSchema>& result, Text database, Text table) override;
  void create_table(const hive::Table& given) override;
  void drop_table(Text database, Text table, bool delete_data) override;
  void alter_table_req(hive::Empty&, const hive::AlterTableRequest& given) override;
  void alter_table_with_environment_context(Text database,
                                            Text table,
                                            const hive::Table& given) override;

  // partition_methods.cc
  void get_partition_names(Strings& result, Text database, Text table, int16_t limit) override;
  void get_partition_names_ps(
      Strings& result, Text database, Text table, const Strings& values, int16_t limit) override;
  void get_partition(hive::Partition& result,
                     Text database,
                     Text table,
                     const Strings& values) override;
  void get_partitions_by_names(std::vector<hive::Partition>& result,
                               Text database,
                               Text table,
                               const Strings& names) override;
  int32_t add_partitions(const std::vector<hive::Partition>& given) override;
  void alter_partition(Text database, Text table, const hive::Partition& given) override;
  void alter_partitions_req(hive::Empty&, const hive::AlterPartitionsRequest& given) override;

 private:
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

  // Runs `work` in a transaction of its own, and commits with what it put into the request.
  void InTransaction(v1::TransactionType type,
                     const std::function<void(v1::CommitTransactionRequest&)>& work);
  void AcquireLocks(hive::LockResponse& result, const hive::LockRequest& given);
  void CheckLockedReads(const hive::LockRequest& given);
  // Waits for an EXCLUSIVE lock, for a limited time.
  void LockExclusively(int64_t txn, const v1::TableName& table);
  // Sleeps between two polls.
  void Pause();
  TableRow GetTable(Text database, Text table);
  Strings ExistingPartitions(const TableName& table, const Strings& names);
  std::string DatabaseLocation(Text name) const;

  static constexpr int kPageSize = 1000;

  Backend& backend_;
  const Environment& environment_;
  SharedState& shared_;
  const std::function<loop::Peer()> identify_;
  std::optional<loop::Peer> peer_;
  std::string user_ = "thrift";  // as the client claims; a label that grants nothing
};

}  // namespace skep::thrift
