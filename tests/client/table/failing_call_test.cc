// Each filesystem call of a write, a compaction and a cleaning fails once. The operation must then
// either fail and leave the committed rows, or succeed with the right rows, and a retry must work.

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/base/status_macros.h"
#include "storage/compact/clean.h"
#include "storage/compact/job.h"
#include "storage/fs/posix/posix_error.h"
#include "storage/trash/trash.h"
#include "tests/client/table/orders.h"
#include "tests/support/testing/fault_fs.h"
#include "tests/support/testing/seeds.h"

namespace skep::testing {
namespace {

using client::Statement;

constexpr char kPartition[] = "order_date=2026-10-01";

struct Layout {
  std::string name;
  TableKind kind = TableKind::kInsertOnly;
  FileFormat format = FileFormat::kOrc;
  OutputNaming naming = OutputNaming::kHive4;
  int32_t buckets = 0;
};

void PrintTo(const Layout& layout, std::ostream* out) { *out << layout.name; }

class FailingCallTest : public OrdersTest, public ::testing::WithParamInterface<Layout> {
 protected:
  using WriteKind = client::WriteKind;
  using Operation = std::function<absl::Status(fs::FileSystem&)>;
  using Body = std::function<absl::Status(Statement&)>;
  using Ids = std::vector<int64_t>;

  // Orders 1 to 3 are committed, and order 99 is left over from an aborted write.
  void SetUp() override {
    MakeTable(Partitioned::kYes);
    client::TableInfo& table = txn_->table;
    table.location = scratch_ / "table";
    table.kind = GetParam().kind;
    table.format = GetParam().format;
    if (GetParam().buckets > 0) {
      table.schema.bucketing.count = GetParam().buckets;
      table.schema.bucketing.columns = {"status"};
    }
    std::filesystem::create_directory(table.location);
    ASSERT_THAT(Write(fs_, WriteKind::kInsert, Inserting({1, 2})), IsOk());
    ASSERT_THAT(Write(fs_, WriteKind::kInsert, Inserting({99})), IsOk());
    txn_->write_ids.ids.aborted.Add(2);
    ASSERT_THAT(Write(fs_, WriteKind::kInsert, Inserting({3})), IsOk());
  }

  bool is_full_acid() const { return GetParam().kind == TableKind::kFullAcid; }
  std::string directory() const { return fs::JoinPath(txn_->table.location, kPartition); }

  static Body Inserting(const std::vector<int64_t>& ids, const std::string& day = "2026-10-01") {
    std::vector<Order> orders;
    orders.reserve(ids.size());
    for (const int64_t id : ids) orders.push_back({id, std::to_string(id), day});
    return [orders](Statement& statement) { return statement.Insert(*Batch(orders)); };
  }

  // Calls `visit` with the row id and the order's id of each committed row.
  absl::Status Scan(fs::FileSystem& fs,
                    const std::function<void(const client::RowIds&, int64_t)>& visit) {
    const auto start = [](const auto&) { return absl::OkStatus(); };
    const auto add = [&](const table::ScanBatch& batch, const std::string&) {
      const auto ids = std::static_pointer_cast<arrow::Int64Array>(batch.rows->column(0));
      for (int64_t i = 0; i < ids->length(); ++i) {
        client::RowIds id;  // the rows of an insert-only table have none
        if (!batch.row_id.empty()) id = {{batch.write_id[i]}, {batch.bucket[i]}, {batch.row_id[i]}};
        visit(id, ids->Value(i));
      }
      return absl::OkStatus();
    };
    return client::ReadRows(txn_, fs, kOrders, {.needs_row_ids = true}, {start, add});
  }

  void ExpectOrders(const Ids& expected) {
    Ids ids;
    EXPECT_THAT(Scan(fs_, [&](const auto&, int64_t id) { ids.push_back(id); }), IsOk());
    EXPECT_THAT(ids, ::testing::UnorderedElementsAreArray(expected));
  }

  // One statement in a transaction that commits if it succeeds, and aborts if not.
  absl::Status Write(fs::FileSystem& fs, WriteKind kind, const Body& body) {
    const std::vector<std::string> partitions = txn_->partitions;
    const auto run = [&]() -> absl::Status {
      SKEP_ASSIGN_OR_RETURN(const auto statement, Statement::Open(txn_, fs, kOrders, kind));
      SKEP_RETURN_IF_ERROR(body(*statement));
      return statement->Finish().status();
    };
    const absl::Status status = run();
    if (!status.ok()) {
      txn_->write_ids.ids.aborted.Add(txn_->write_id);
      txn_->partitions = partitions;
    }
    txn_->Next();
    return status;
  }

  // Replaces order 1 by order 11, or deletes it. The scan that finds it can fail too.
  absl::Status ChangeFirstOrder(fs::FileSystem& fs, WriteKind kind) {
    client::RowIds found;
    SKEP_RETURN_IF_ERROR(Scan(fs, [&](const client::RowIds& row, int64_t id) {
      if (id == 1) found = row;
    }));
    return Write(fs, kind, [&](Statement& statement) {
      if (kind == WriteKind::kDelete) return statement.Delete(kPartition, found);
      return statement.Update(kPartition, found, *Batch({{11, "1", std::nullopt}}));
    });
  }

  absl::Status Compact(fs::FileSystem& fs, CompactionType type) {
    ValidIds txns = *txn_->txns.ids;
    const TxnId txn(++txns.high);
    txn_->txns.ids = txns;
    const absl::Status status = compact::RunCompaction(fs,
                                                       {.directory = directory(),
                                                        .type = type,
                                                        .txn = txn,
                                                        .write_ids = txn_->write_ids,
                                                        .visibility = {.txns = txn_->txns},
                                                        .columns = txn_->table.schema.columns,
                                                        .kind = GetParam().kind,
                                                        .format = GetParam().format,
                                                        .bucketed = GetParam().buckets > 0,
                                                        .naming = GetParam().naming})
                                    .status();
    if (!status.ok()) txns.aborted.Add(txn.value());
    txn_->txns.ids = txns;
    return status;
  }

  // All that the cleaner and the sweeper do.
  absl::Status Clean(fs::FileSystem& fs, std::optional<Timestamp> trash_time = std::nullopt) {
    const acid::Visibility visibility{.txns = txn_->txns};
    const WriteIdSnapshot& write_ids = txn_->write_ids;
    SKEP_ASSIGN_OR_RETURN(
        const compact::CleanReport report,
        compact::Clean(fs,
                       {.directory = directory(),
                        .kind = GetParam().kind,
                        .obsolete = {{write_ids, visibility, WriteId(write_ids.ids.high)}},
                        .aborted = {{write_ids, visibility}},
                        .trash_time = trash_time}));
    if (!report.failed.empty()) return report.failed.front().status;
    EXPECT_TRUE(report.IsDone());
    const std::vector<TxnId> ended = {TxnId(kFirstCompaction)};
    SKEP_ASSIGN_OR_RETURN(const auto swept, compact::SweepTemporary(fs, directory(), ended));
    if (!swept.failed.empty()) return swept.failed.front().status;
    const auto is_due = [&](const trash::TrashBatch& batch) { return batch.time <= trash_time; };
    return trash_time ? trash::ExpireBatchesIf(fs, directory(), is_due) : absl::OkStatus();
  }

  // Runs `operation` from the current state once for each call that it makes, with that call
  // failing. `check` looks at the table once the operation or its retry has succeeded.
  void FailEachCall(
      const Operation& operation,
      const Ids& before,
      const Ids& after,
      const std::function<void()>& check = [] {}) {
    const std::string& location = txn_->table.location;
    const FakeTransaction start = *txn_;
    std::filesystem::rename(location, scratch_ / "start");
    int calls = 0;
    for (bool fired = true; fired && !HasFailure();) {
      SCOPED_TRACE(++calls);
      *txn_ = start;
      std::filesystem::remove_all(location);
      std::filesystem::copy(scratch_ / "start", location, std::filesystem::copy_options::recursive);
      const TempDir attic = TempDir::InMemory();
      FaultFs faulty(fs_, attic.path());
      faulty.FailAnyCall(calls, fs::PosixError(EIO, "use", "the disk", fs::Access::kRead));
      const absl::Status status = operation(faulty);
      fired = faulty.Fired();
      if (!status.ok()) {
        ASSERT_TRUE(fired) << status;
        EXPECT_THAT(MessageOf(status), ::testing::HasSubstr("the disk"));
        ExpectOrders(before);
        faulty.Heal();
        ASSERT_THAT(operation(faulty), IsOk());
      }
      faulty.Crash();  // what has succeeded must be durable
      ExpectOrders(after);
      check();
      EXPECT_THAT(Clean(fs_), IsOk());
      ExpectOrders(after);
    }
    EXPECT_GT(calls, 5);
    RecordProperty("calls", calls - 1);
  }

  void FailEachCallOfCompaction(CompactionType type) {
    Ids orders = {1, 2, 3};
    if (is_full_acid()) {
      ASSERT_THAT(ChangeFirstOrder(fs_, WriteKind::kUpdate), IsOk());
      orders[0] = 11;
    }
    FailEachCall([&](fs::FileSystem& fs) { return Compact(fs, type); },
                 orders,
                 orders,
                 [&] {
                   EXPECT_THAT(Clean(fs_), IsOk());
                   EXPECT_THAT(Names(),
                               ::testing::Each(::testing::Not(::testing::EndsWith("_0000"))));
                 });
  }

  void FailEachCallOfCleaning(std::optional<Timestamp> trash_time) {
    ASSERT_THAT(Compact(fs_, CompactionType::kMinor), IsOk());
    ASSERT_THAT(Write(fs_, WriteKind::kInsert, Inserting({4})), IsOk());
    ASSERT_THAT(Compact(fs_, CompactionType::kMajor), IsOk());
    const std::string temporary = acid::CompactorTempDirName(TxnId(kFirstCompaction));
    std::filesystem::create_directories(directory() + "/" + temporary + "/base_1");
    FailEachCall([&](fs::FileSystem& fs) { return Clean(fs, trash_time); },
                 {1, 2, 3, 4},
                 {1, 2, 3, 4},
                 [&] {
                   // FaultFs undoes a move whose destination was not synced, so inputs may be back.
                   if (trash_time) {
                     EXPECT_THAT(Clean(fs_), IsOk());
                   }
                   EXPECT_THAT(
                       Names(),
                       ::testing::Each(::testing::AnyOf(::testing::StartsWith("base_0000004"),
                                                        ::testing::StartsWith(".skep-"))));
                 });
  }

  std::vector<std::string> Names() const {
    std::vector<std::string> names;
    for (const auto& entry : std::filesystem::directory_iterator(directory())) {
      names.push_back(entry.path().filename());
    }
    return names;
  }

  static constexpr int64_t kFirstCompaction = 1001;
  const TempDir scratch_ = TempDir::InMemory();
};

TEST_P(FailingCallTest, Insert) {
  const Body body = [](Statement& statement) {
    SKEP_RETURN_IF_ERROR(Inserting({4, 5})(statement));
    return Inserting({6}, "2026-10-02")(statement);
  };
  FailEachCall([&](fs::FileSystem& fs) { return Write(fs, WriteKind::kInsert, body); },
               {1, 2, 3},
               {1, 2, 3, 4, 5, 6});
}

TEST_P(FailingCallTest, Overwrite) {
  FailEachCall(
      [&](fs::FileSystem& fs) { return Write(fs, WriteKind::kOverwrite, Inserting({4, 5})); },
      {1, 2, 3},
      {4, 5});
}

TEST_P(FailingCallTest, Truncate) {
  const Body body = [](Statement& statement) { return statement.Truncate(kPartition); };
  FailEachCall(
      [&](fs::FileSystem& fs) { return Write(fs, WriteKind::kOverwrite, body); }, {1, 2, 3}, {});
}

TEST_P(FailingCallTest, MinorCompaction) { FailEachCallOfCompaction(CompactionType::kMinor); }
TEST_P(FailingCallTest, MajorCompaction) { FailEachCallOfCompaction(CompactionType::kMajor); }
TEST_P(FailingCallTest, Cleaning) { FailEachCallOfCleaning(std::nullopt); }
TEST_P(FailingCallTest, CleaningThroughTheTrash) { FailEachCallOfCleaning(Timestamp()); }

class FailingAcidCallTest : public FailingCallTest {};

TEST_P(FailingAcidCallTest, Update) {
  FailEachCall([&](fs::FileSystem& fs) { return ChangeFirstOrder(fs, WriteKind::kUpdate); },
               {1, 2, 3},
               {11, 2, 3});
}

TEST_P(FailingAcidCallTest, Delete) {
  FailEachCall([&](fs::FileSystem& fs) { return ChangeFirstOrder(fs, WriteKind::kDelete); },
               {1, 2, 3},
               {2, 3});
}

std::vector<Layout> AcidLayouts() {
  std::vector<Layout> layouts = {{.name = "Acid", .kind = TableKind::kFullAcid}};
  if (AllSeeds())
    layouts.push_back({.name = "AcidBuckets", .kind = TableKind::kFullAcid, .buckets = 2});
  return layouts;
}

std::vector<Layout> AllLayouts() {
  std::vector<Layout> layouts = AcidLayouts();
  layouts.push_back(
      {.name = "AcidHive3", .kind = TableKind::kFullAcid, .naming = OutputNaming::kHive3});
  layouts.push_back({.name = "Parquet", .format = FileFormat::kParquet});
  layouts.push_back(
      {.name = "TextHive3", .format = FileFormat::kText, .naming = OutputNaming::kHive3});
  if (AllSeeds()) {
    layouts.push_back({.name = "Orc"});
    layouts.push_back({.name = "Avro", .format = FileFormat::kAvro});
    layouts.push_back({.name = "TextBuckets", .format = FileFormat::kText, .buckets = 2});
  }
  return layouts;
}

INSTANTIATE_TEST_SUITE_P(Layouts,
                         FailingCallTest,
                         ::testing::ValuesIn(AllLayouts()),
                         ::testing::PrintToStringParamName());
INSTANTIATE_TEST_SUITE_P(Layouts,
                         FailingAcidCallTest,
                         ::testing::ValuesIn(AcidLayouts()),
                         ::testing::PrintToStringParamName());

}  // namespace
}  // namespace skep::testing
