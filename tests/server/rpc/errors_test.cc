// The rows of the error table as a client meets them.

#include "storage/model/errors.h"

#include <functional>

#include "tests/server/rpc/rpc_fixture.h"

namespace skep::rpc {
namespace {

using testing::HasReason;
using testing::IsOk;
using testing::StatusIs;

class ErrorsTest : public RpcFixture {
 protected:
  void SetUp() override {
    options_.core.state.max_open_txns = 10;
    RpcFixture::SetUp();
    CreateTable("orders");
  }

  absl::Status Update(int64_t txn) {
    v1::CommitTransactionRequest request;
    request.set_txn_id(txn);
    auto* writes = request.add_write_set();
    writes->mutable_table()->set_database("sales");
    writes->mutable_table()->set_table("orders");
    writes->add_writes()->set_operation(v1::WRITE_OPERATION_UPDATE);
    v1::CommitTransactionResponse response;
    return Call(&Txns::CommitTransaction, *txns_, request, &response);
  }
  absl::Status Open(const std::string& request_id, bool repeat, int count) {
    v1::OpenTransactionsRequest request;
    request.set_user("ada");
    request.set_request_id(request_id);
    request.set_repeat(repeat);
    request.set_count(count);
    v1::OpenTransactionsResponse response;
    return Call(&Txns::OpenTransactions, *txns_, request, &response);
  }
  absl::Status CheckLock(int64_t lock) {
    v1::CheckLockRequest request;
    request.set_lock_id(lock);
    v1::CheckLockResponse response;
    return Call(&Locks::CheckLock, *locks_, request, &response);
  }
  absl::Status Compact(const std::string& table, v1::CompactionType type) {
    v1::EnqueueCompactionRequest request;
    request.mutable_table()->set_database("sales");
    request.mutable_table()->set_table(table);
    request.set_type(type);
    v1::EnqueueCompactionResponse response;
    return Call(&Compactions::EnqueueCompaction, *compactions_, request, &response);
  }
};

TEST_F(ErrorsTest, UnknownEndedAndForbidden) {
  EXPECT_THAT(Commit(4711), HasReason(ErrorReason::kNoSuchTxn));
  EXPECT_EQ(last_.error_code(), grpc::StatusCode::NOT_FOUND);
  EXPECT_THAT(Commit(-1), HasReason(ErrorReason::kInvalidRequest));

  const int64_t committed = OpenTxn();
  ASSERT_THAT(Commit(committed), IsOk());
  EXPECT_THAT(Allocate(committed, "orders"), HasReason(ErrorReason::kTxnAlreadyCommitted));

  const int64_t aborted = OpenTxn();
  ASSERT_THAT(Abort(aborted), IsOk());
  EXPECT_THAT(Commit(aborted), HasReason(ErrorReason::kTxnAborted));
  EXPECT_EQ(MetadataOf(wire::FromGrpc(last_)).at("cause"), "user");

  const int64_t reader = OpenTxn(v1::TRANSACTION_TYPE_READ_ONLY);
  EXPECT_THAT(Allocate(reader, "orders"), HasReason(ErrorReason::kOperationNotAllowed));
  EXPECT_THAT(Allocate(reader, "nothing"),
              ::testing::AnyOf(HasReason(ErrorReason::kNoSuchTable),
                               HasReason(ErrorReason::kOperationNotAllowed)));
  EXPECT_THAT(Allocate(OpenTxn(), "nothing"), HasReason(ErrorReason::kNoSuchTable));
}

TEST_F(ErrorsTest, AWriteConflictNamesTheWinner) {
  const int64_t winner = OpenTxn();
  const int64_t loser = OpenTxn();
  ASSERT_THAT(Allocate(winner, "orders"), IsOk());
  ASSERT_THAT(Allocate(loser, "orders"), IsOk());
  ASSERT_THAT(Update(winner), IsOk());
  const absl::Status lost = Update(loser);
  ASSERT_THAT(lost, HasReason(ErrorReason::kWriteConflict));
  EXPECT_THAT(lost, StatusIs(absl::StatusCode::kAborted));
  EXPECT_EQ(MetadataOf(lost).at("winnerTxnId"), std::to_string(winner));
  EXPECT_THAT(Update(loser), HasReason(ErrorReason::kTxnAborted));
}

// What is wrong is named with its place, however deep in the request it is found.
TEST_F(ErrorsTest, ABadFieldIsNamedWithItsPlace) {
  const int64_t txn = OpenTxn();
  const auto field_of = [](const absl::Status& status) {
    EXPECT_THAT(status, HasReason(ErrorReason::kInvalidRequest));
    const std::string field = MetadataOf(status)["field"];
    EXPECT_TRUE(MessageOf(status).starts_with(field + ": ")) << status;
    return field;
  };
  v1::AcquireLocksRequest lock = LockRequest(txn, "orders", v1::LOCK_KIND_SHARED_READ);
  v1::LockComponent& drop = *lock.add_components() = lock.components(0);
  drop.set_operation(v1::WRITE_OPERATION_DROP);
  v1::AcquireLocksResponse locked;
  EXPECT_EQ(field_of(Call(&Locks::AcquireLocks, *locks_, lock, &locked)),
            "components[1].operation");

  const auto commit = [&](const std::function<void(v1::CommitTransactionRequest&)>& fill) {
    v1::CommitTransactionRequest request;
    request.set_txn_id(txn);
    fill(request);
    v1::CommitTransactionResponse response;
    return Call(&Txns::CommitTransaction, *txns_, request, &response);
  };
  const auto name = [](v1::TableName* table) {
    table->set_database("sales");
    table->set_table("orders");
  };
  EXPECT_EQ(field_of(commit([&](v1::CommitTransactionRequest& request) {
              auto* writes = request.add_write_set();
              name(writes->mutable_table());
              writes->add_writes()->set_operation(v1::WRITE_OPERATION_INSERT);
              writes->add_writes()->set_operation(v1::WRITE_OPERATION_DROP);
            })),
            "write_set[0].writes[1].operation");
  const auto set = [&](v1::CommitTransactionRequest& request, const char* key, const char* value) {
    v1::CommitProperty* property = request.add_properties();
    name(property->mutable_table());
    property->set_key(key);
    property->set_value(value);
  };
  EXPECT_EQ(field_of(commit([&](v1::CommitTransactionRequest& request) {
              set(request, "_meta1", "1");
              set(request, "other", "1");
            })),
            "properties[1].key");
  EXPECT_EQ(field_of(commit([&](v1::CommitTransactionRequest& request) {
              set(request, "_meta1", "1");
              set(request, "_meta1", "2");
            })),
            "properties[1].key");

  v1::GetSnapshotRequest snapshot;
  snapshot.set_txn_id(txn);
  snapshot.set_refresh(true);
  snapshot.set_known_version(1);
  v1::GetSnapshotResponse fresh;
  EXPECT_EQ(field_of(Call(&Txns::GetSnapshot, *txns_, snapshot, &fresh)), "known_version");
  EXPECT_THAT(Commit(txn), IsOk()) << "and nothing ended it";
}

TEST_F(ErrorsTest, LocksThatAreNotThereOrNotToBeReleased) {
  EXPECT_THAT(CheckLock(99), HasReason(ErrorReason::kNoSuchLock));
  const int64_t txn = OpenTxn();
  v1::AcquireLocksResponse lock;
  ASSERT_THAT(Call(&Locks::AcquireLocks,
                   *locks_,
                   LockRequest(txn, "orders", v1::LOCK_KIND_SHARED_READ),
                   &lock),
              IsOk());
  v1::ReleaseLockRequest release;
  release.set_lock_id(lock.lock_id());
  v1::ReleaseLockResponse released;
  EXPECT_THAT(Call(&Locks::ReleaseLock, *locks_, release, &released),
              HasReason(ErrorReason::kTxnOpen));
  release.set_lock_id(98);
  EXPECT_THAT(Call(&Locks::ReleaseLock, *locks_, release, &released), IsOk());  // absent
}

TEST_F(ErrorsTest, TooManyOpenTransactionsAsksToWait) {
  for (int i = 0; i < 10; ++i) OpenTxn();
  EXPECT_THAT(Open("", false, 1), HasReason(ErrorReason::kTooManyOpenTxns));
  EXPECT_EQ(last_.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
  EXPECT_TRUE(wire::RetryDelay(last_).has_value());
}

TEST_F(ErrorsTest, RequestIds) {
  ASSERT_THAT(Open("0123456789abcdef", false, 1), IsOk());
  EXPECT_THAT(Open("0123456789abcdef", false, 2), HasReason(ErrorReason::kRequestIdReused));
  EXPECT_THAT(Open("fedcba9876543210", true, 1), HasReason(ErrorReason::kRequestIdExpired));
}

TEST_F(ErrorsTest, TablesAndCompactions) {
  EXPECT_THAT(Create(TableRequest("orders")), HasReason(ErrorReason::kAlreadyExists));
  v1::CreateTableRequest outside = TableRequest("outside");
  outside.set_location("/somewhere/else");
  EXPECT_THAT(Create(outside), HasReason(ErrorReason::kLocationNotAllowed));
  EXPECT_EQ(last_.error_code(), grpc::StatusCode::INVALID_ARGUMENT);

  v1::CreateTableRequest external = TableRequest("ext");
  external.set_external(true);
  ASSERT_THAT(Create(external), IsOk());
  EXPECT_THAT(Compact("ext", v1::COMPACTION_TYPE_MAJOR),
              HasReason(ErrorReason::kTableNotTransactional));
  EXPECT_THAT(Compact("nothing", v1::COMPACTION_TYPE_MAJOR), HasReason(ErrorReason::kNoSuchTable));
  v1::CreateTableRequest text = TableRequest("text");
  text.set_format(v1::FILE_FORMAT_TEXT);
  ASSERT_THAT(Create(text), IsOk());
  EXPECT_THAT(Compact("text", v1::COMPACTION_TYPE_MAJOR), IsOk());
  v1::GetCompactionRequest get;
  get.set_compaction_id(55);
  v1::GetCompactionResponse got;
  EXPECT_THAT(Call(&Compactions::GetCompaction, *compactions_, get, &got),
              HasReason(ErrorReason::kNoSuchCompaction));
}

TEST_F(ErrorsTest, WhatAScanRefusesArrivesAsItIs) {
  for (const ErrorReason reason : {ErrorReason::kLegacyLayout,
                                   ErrorReason::kMalformedDirectory,
                                   ErrorReason::kNotSupported,
                                   ErrorReason::kCorruptFile}) {
    directories_.findings = MakeError(reason, "refused", {{"path", "/w/x"}});
    v1::RegisterTableRequest request;
    request.mutable_name()->set_database("old");
    request.mutable_name()->set_table("x");
    request.set_location(facts_.warehouse_roots[0] + "/x");
    v1::RegisterTableResponse response;
    EXPECT_THAT(Call(&Tables::RegisterTable, *tables_, request, &response), HasReason(reason));
    EXPECT_EQ(MetadataOf(wire::FromGrpc(last_)).at("path"), "/w/x");
  }
}

// Lets the next unit fail; the store belongs to the loop's thread.
class StoreErrorsTest : public ErrorsTest {
 protected:
  void FailNext(const absl::Status& error) {
    OnLoop([&] { store_.FailAppend(1, error); });
  }
};

TEST_F(StoreErrorsTest, ABusyStoreIsUnavailableAndTheSameRequestWorksLater) {
  FailNext(MakeError(ErrorReason::kStoreBusy, "locked"));
  EXPECT_THAT(Open("0123456789abcdef", false, 1), HasReason(ErrorReason::kStoreBusy));
  EXPECT_EQ(last_.error_code(), grpc::StatusCode::UNAVAILABLE);
  EXPECT_TRUE(wire::RetryDelay(last_).has_value());
  EXPECT_THAT(Open("0123456789abcdef", false, 1), IsOk());
}

TEST_F(StoreErrorsTest, AFullStoreIsExhausted) {
  FailNext(MakeError(ErrorReason::kStoreFull, "full"));
  EXPECT_THAT(Open("", false, 1), HasReason(ErrorReason::kStoreFull));
  EXPECT_EQ(last_.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
}

// What is left of the disk is for what ends things.
TEST_F(StoreErrorsTest, AFullDiskTakesNothingNewAndLetsTransactionsEnd) {
  const int64_t txns[] = {OpenTxn(), OpenTxn(), OpenTxn()};
  OnLoop([&] { store_.SetRoom(false); });
  EXPECT_THAT(Open("", false, 1), HasReason(ErrorReason::kStoreFull));
  EXPECT_EQ(last_.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
  EXPECT_TRUE(wire::RetryDelay(last_).has_value());
  v1::AcquireLocksResponse lock;
  EXPECT_THAT(Call(&Locks::AcquireLocks,
                   *locks_,
                   LockRequest(txns[0], "orders", v1::LOCK_KIND_SHARED_READ),
                   &lock),
              HasReason(ErrorReason::kStoreFull));
  EXPECT_THAT(Create(TableRequest("more")), HasReason(ErrorReason::kStoreFull));
  EXPECT_THAT(Compact("orders", v1::COMPACTION_TYPE_MAJOR), HasReason(ErrorReason::kStoreFull));
  v1::HeartbeatTransactionsRequest beat;
  for (const int64_t txn : txns) beat.add_txn_ids(txn);
  v1::HeartbeatTransactionsResponse beaten;
  EXPECT_THAT(Call(&Txns::HeartbeatTransactions, *txns_, beat, &beaten), IsOk());
  EXPECT_EQ(beaten.aborted_size(), 0);
  EXPECT_THAT(Commit(txns[0]), IsOk());
  v1::AbortTransactionsRequest abort;
  abort.add_txn_ids(txns[1]);
  v1::AbortTransactionsResponse aborted;
  EXPECT_THAT(Call(&Txns::AbortTransactions, *txns_, abort, &aborted), IsOk());
  EXPECT_EQ(aborted.aborted_size(), 1);
  v1::ListTransactionsResponse list;
  ASSERT_THAT(Call(&Txns::ListTransactions, *txns_, v1::ListTransactionsRequest(), &list), IsOk());
  EXPECT_EQ(list.transactions_size(), 1) << "questions are answered";
  v1::GetStatusResponse status;
  ASSERT_THAT(Call(&Admin::GetStatus, *admin_, v1::GetStatusRequest(), &status), IsOk());
  EXPECT_TRUE(status.store_full());
  OnLoop([&] { store_.SetRoom(true); });
  EXPECT_THAT(Open("", false, 1), IsOk());
  ASSERT_THAT(Call(&Admin::GetStatus, *admin_, v1::GetStatusRequest(), &status), IsOk());
  EXPECT_FALSE(status.store_full());
}

TEST_F(ErrorsTest, ABeatOfASessionNeedsASession) {
  v1::HeartbeatTransactionsRequest beat;
  beat.set_session(true);
  v1::HeartbeatTransactionsResponse beaten;
  EXPECT_THAT(Call(&Txns::HeartbeatTransactions, *txns_, beat, &beaten),
              HasReason(ErrorReason::kInvalidRequest));
}

TEST_F(StoreErrorsTest, AnUnknownOutcomeIsSaidAndEndsTheServer) {
  FailNext(MakeError(ErrorReason::kOutcomeUnknown, "EIO"));
  EXPECT_THAT(Open("", false, 1), HasReason(ErrorReason::kOutcomeUnknown));
  EXPECT_EQ(last_.error_code(), grpc::StatusCode::UNKNOWN);
  fatal_.WaitForNotification();
  EXPECT_THAT(Open("", false, 1), HasReason(ErrorReason::kOutcomeUnknown));
}

TEST_F(ErrorsTest, TextThatIsNotUtf8CannotBeParsed) {
  v1::OpenTransactionsRequest request;
  request.set_user("\xff\xfe");
  v1::OpenTransactionsResponse response;
  const absl::Status status = Call(&Txns::OpenTransactions, *txns_, request, &response);
  EXPECT_THAT(status, HasReason(ErrorReason::kInvalidRequest));
  EXPECT_EQ(last_.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_EQ(MetadataOf(status).at("field"), "request");
  EXPECT_THAT(last_.error_message(), ::testing::HasSubstr("not UTF-8"));
}

TEST_F(ErrorsTest, AMessageBeyondTheLimitIsRefusedBeforeItIsParsed) {
  v1::OpenTransactionsRequest request;
  request.set_user("ada");
  request.set_agent(std::string(5 << 20, 'x'));
  v1::OpenTransactionsResponse response;
  const absl::Status status = Call(&Txns::OpenTransactions, *txns_, request, &response);
  EXPECT_THAT(status, HasReason(ErrorReason::kInvalidRequest));
  EXPECT_EQ(last_.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_THAT(last_.error_message(), ::testing::HasSubstr("exceeds the limit of 4194304"));

  grpc::ClientContext context;
  v1::WatchEventsRequest watch;
  watch.add_databases(std::string(5 << 20, 'x'));
  v1::WatchEventsResponse seen;
  const auto stream = events_->WatchEvents(&context, watch);
  EXPECT_FALSE(stream->Read(&seen));
  EXPECT_THAT(wire::FromGrpc(stream->Finish()), HasReason(ErrorReason::kInvalidRequest));

  // What is far too large never arrives: gRPC's own refusal carries no reason (docs/errors.md).
  request.set_agent(std::string(9 << 20, 'x'));
  const absl::Status far = Call(&Txns::OpenTransactions, *txns_, request, &response);
  EXPECT_THAT(far, StatusIs(absl::StatusCode::kResourceExhausted));
  EXPECT_EQ(last_.error_details(), "");
}

TEST_F(ErrorsTest, AWriteSetNamesEachTableOnce) {
  v1::CommitTransactionRequest request;
  request.set_txn_id(OpenTxn());
  for (const char* table : {"orders", "Orders"}) {
    auto* writes = request.add_write_set();
    writes->mutable_table()->set_database("sales");
    writes->mutable_table()->set_table(table);
  }
  v1::CommitTransactionResponse response;
  const absl::Status status = Call(&Txns::CommitTransaction, *txns_, request, &response);
  EXPECT_THAT(status, HasReason(ErrorReason::kInvalidRequest));
  EXPECT_EQ(MetadataOf(status).at("field"), "write_set[1].table");
  request.mutable_write_set()->RemoveLast();
  EXPECT_THAT(Call(&Txns::CommitTransaction, *txns_, request, &response), IsOk())
      << "it is open as before";
}

TEST_F(ErrorsTest, ACallWhoseDeadlinePassedIsNotBegun) {
  absl::Notification busy;
  absl::Notification go_on;
  server_->port().Post([&] {  // the loop has other things to do meanwhile
    busy.Notify();
    go_on.WaitForNotification();
  });
  busy.WaitForNotification();
  v1::OpenTransactionsRequest request;
  request.set_user("late");
  v1::OpenTransactionsResponse response;
  EXPECT_THAT(
      Call(&Txns::OpenTransactions, *txns_, request, &response, std::chrono::milliseconds(50)),
      StatusIs(absl::StatusCode::kDeadlineExceeded));
  // The server's deadline is later, by the time that the request took to get there.
  go_on.WaitForNotificationWithTimeout(absl::Milliseconds(200));
  go_on.Notify();
  v1::ListTransactionsResponse list;
  ASSERT_THAT(Call(&Txns::ListTransactions, *txns_, v1::ListTransactionsRequest(), &list), IsOk());
  EXPECT_EQ(list.transactions_size(), 0);
}

class AdmissionOverTheWireTest : public RpcFixture {
 protected:
  void SetUp() override {
    options_.transport.limits = {.in_flight = 16, .per_client = 10};
    RpcFixture::SetUp();
    CreateTable("orders");
  }
};

TEST_F(AdmissionOverTheWireTest, WhoWaitsIsNotInTheWayOfWhomItWaitsFor) {
  const int64_t holder = OpenTxn();
  const int64_t second = OpenTxn();
  const v1::AcquireLocksRequest wanted = LockRequest(second, "orders", v1::LOCK_KIND_EXCLUSIVE);
  v1::AcquireLocksResponse held;
  ASSERT_THAT(Call(&Locks::AcquireLocks,
                   *locks_,
                   LockRequest(holder, "orders", v1::LOCK_KIND_EXCLUSIVE),
                   &held),
              IsOk());
  // As many as may wait for each slot, all on the connection of the holder.
  struct Waiting {
    grpc::ClientContext context;
    v1::AcquireLocksResponse response;
    grpc::Status status;
    std::unique_ptr<grpc::ClientAsyncResponseReader<v1::AcquireLocksResponse>> call;
  };
  std::vector<Waiting> all(10 * loop::Admission::kWaitingPerSlot);
  grpc::CompletionQueue queue;
  auto stub = v1::LockService::NewStub(channel_);
  for (Waiting& one : all) {
    one.call = stub->AsyncAcquireLocks(&one.context, wanted, &queue);
    one.call->Finish(&one.response, &one.status, nullptr);
  }
  v1::ListLocksRequest list;
  list.set_page_size(1'000);
  for (v1::ListLocksResponse listed; listed.locks_size() <= std::ssize(all);) {
    ASSERT_THAT(Call(&Locks::ListLocks, *locks_, list, &listed), IsOk());
  }
  v1::AcquireLocksResponse one_more;
  EXPECT_THAT(Call(&Locks::AcquireLocks, *locks_, wanted, &one_more), IsOk());
  EXPECT_EQ(one_more.state(), v1::LOCK_STATE_WAITING) << "queued, and told so at once";
  v1::ListTablesResponse tables;
  EXPECT_THAT(Call(&Tables::ListTables, *tables_, v1::ListTablesRequest(), &tables), IsOk());
  EXPECT_THAT(Commit(holder), IsOk());
  for (size_t i = 0; i < all.size(); ++i) {
    void* tag = nullptr;
    bool ok = false;
    ASSERT_TRUE(queue.Next(&tag, &ok));
  }
  for (const Waiting& one : all) EXPECT_EQ(one.response.state(), v1::LOCK_STATE_ACQUIRED);
}

}  // namespace
}  // namespace skep::rpc
