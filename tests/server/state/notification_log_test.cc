#include "server/state/notifications/notification_log.h"

#include <optional>
#include <random>

#include <gtest/gtest.h>

#include "server/state/hive/delegation_tokens.h"
#include "server/state/hive/hive_clients.h"
#include "storage/model/errors.h"
#include "tests/server/state/server.h"

namespace skep::state {
namespace {

using std::chrono::seconds;

// Event N is the commit of transaction N.
class NotificationLogTest : public ::testing::Test {
 protected:
  static constexpr NotificationLog::Limits kLimits{seconds(1600), 256 << 10};

  void AddBatch(int events, size_t bytes) {
    Effects effects;
    log_->Expire(now_, effects);
    for (int i = 0; i < events; ++i) {
      std::string noise(bytes, '\0');
      for (char& byte : noise) byte = static_cast<char>(random_());
      log_->Append({.type = Notification::Type::kCommitTxn,
                    .time = now_,
                    .name = {noise},
                    .txns = {TxnId(++last_)}},
                   effects);
    }
    log_->Seal(effects);
    ApplyEffects(stored_, effects);
    if (random_() % 50 == 0) log_.emplace(kLimits).Load(stored_);
  }

  // Returns the number of events.
  int64_t CheckAllThatIsKept() {
    EXPECT_EQ(log_->last_id(), last_);
    const int64_t start = stored_.notifications.begin()->first - 1;
    EXPECT_EQ(ReasonOf(log_->RowsAfter(start - 1).status()), ErrorReason::kWatchTooOld);
    for (int64_t id = start; id < last_;) {
      const NotificationRow row = log_->RowsAfter(id).value().at(0);
      EXPECT_EQ(row, stored_.notifications.at(id + 1));
      const auto all = DecodeBlock(row.data.bytes).value_or(std::vector<Notification>(1));
      for (const Notification& one : all) EXPECT_EQ(one.txns, std::vector{TxnId(++id)});
      EXPECT_EQ(log_->RowsWithCommitOf(TxnId(id)), std::vector{row});
    }
    EXPECT_TRUE(log_->RowsAfter(last_).value().empty());
    return last_ - start;
  }

  std::optional<NotificationLog> log_{kLimits};
  StoredState stored_;
  Timestamp now_{};
  int64_t last_ = 0;
  std::mt19937 random_{GTEST_FLAG_GET(random_seed) + 1U};
};

TEST_F(NotificationLogTest, KeepsEventsForTheRetentionInFewRows) {
  for (int i = 0; i < 4000; ++i, now_ += seconds(1)) AddBatch(1, 0);
  EXPECT_NEAR(CheckAllThatIsKept(), 1651, 51);
  EXPECT_LT(stored_.notifications.size(), 120U);
  now_ += kLimits.retention;
  AddBatch(0, 0);
  log_.emplace(kLimits).Load(stored_);
  EXPECT_EQ(CheckAllThatIsKept(), 0);
  AddBatch(2, 0);
  EXPECT_EQ(CheckAllThatIsKept(), 2);
}

TEST_F(NotificationLogTest, StaysWithinItsSize) {
  for (int i = 0; i < 200; ++i) {
    AddBatch(1 + static_cast<int>(random_() % 4), random_() % (i % 10 == 0 ? 90'000 : 4000));
    int64_t bytes = 0;
    for (const auto& [id, row] : stored_.notifications) bytes += std::ssize(row.data.bytes);
    ASSERT_LE(bytes, kLimits.max_bytes);
    ASSERT_GT(CheckAllThatIsKept(), 0);
  }
}

TEST(Notifications, EachCommandOfABatchHasItsOwn) {
  Server server({.notifications = {seconds(60)}});
  server.Do([](State& state, Now now, Unit& unit) {
    for (int i = 0; i < 2; ++i) {
      EXPECT_TRUE(state.Open({}, now, unit).ok());
      state.EndCommand(now, unit);
    }
    state.catalog().CreateDatabase({.name = "brief"}, unit);
    state.EndCommand(now, unit);
    return state.catalog().DropDatabase("brief", unit).ok();
  });
  EXPECT_EQ(server.state().hive_clients().notifications().last_id(), 4);
}

TEST(DelegationTokens, AreNeverListedAndExpiredOnesAreRemoved) {
  Server server;
  for (const char* id : {"old", "new"}) {
    server.Pass(std::chrono::hours(1));
    server.Do([&](State& state, Now now, Unit& unit) {
      state.hive_clients().PutToken(
          {.id = id, .password = "secret", .expiry = now.wall + seconds(1)}, now.wall, unit);
      return true;
    });
  }
  server.Restart();
  EXPECT_TRUE(server.state().hive_clients().FindToken("new", server.now().wall).has_value());
  EXPECT_EQ(server.stored().attachments.size(), 1U);
  EXPECT_TRUE(server.state().catalog().AttachmentsOf(TableId(), kTokenScope, "").empty());
}

}  // namespace
}  // namespace skep::state
