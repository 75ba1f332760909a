// The public C++ API against a real daemon.

#include <arrow/api.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "skep/session.h"
#include "skep/table_reader.h"
#include "skep/table_writer.h"
#include "tests/e2e/processes.h"
#include "tests/testing/status_matchers.h"
#include "tests/testing/temp_dir.h"

namespace skep::e2e {
namespace {

using testing::IsOk;

class LibraryTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(daemon.Start()) << daemon.Log();
    SKEP_ASSERT_OK_AND_ASSIGN(
        session, client::Session::Connect({.endpoint = daemon.endpoint(), .user = "test"}));
    ASSERT_THAT(session->CreateTable({.name = name,
                                      .columns = {{"k", "int"}, {"at", "timestamp"}},
                                      .bucket_columns = {"k"},
                                      .bucket_count = 4}),
                IsOk());
    const Finished ingest =
        daemon.Tool({"ingest", "d.t"}, "k,at\n1,2024-01-01\n2,2024-01-02\n3,2024-01-03\n");
    ASSERT_EQ(ingest.exit_code, 0) << ingest.err;
  }

  std::string Read() const { return daemon.Tool({"read", "d.t", "-o", "csv"}).out; }

  const TableName name{"d", "t"};
  testing::TempDir dir;
  DaemonProcess daemon{{.directory = dir.path()}};
  std::unique_ptr<client::Session> session;
};

TEST_F(LibraryTest, ReadsTimestampsAndUpdatesWithinTheirBuckets) {
  const std::string before = Read();
  SKEP_ASSERT_OK_AND_ASSIGN(const auto txn, session->Begin());
  SKEP_ASSERT_OK_AND_ASSIGN(const auto reader, client::TableReader::Open(*txn, name));
  EXPECT_EQ(reader->schema()->field(1)->type()->ToString(), "timestamp[us]");
  SKEP_ASSERT_OK_AND_ASSIGN(const auto writer,
                            client::TableWriter::Open(*txn, name, client::WriteKind::kUpdate));
  for (auto batch = reader->Next().value(); batch; batch = reader->Next().value()) {
    ASSERT_THAT(writer->Update("", batch->ids, *batch->rows), IsOk());
  }
  EXPECT_EQ(writer->Finish().value().deleted, 3);
  ASSERT_THAT(txn->Commit(), IsOk());
  EXPECT_EQ(Read(), before);  // rows come bucket by bucket
}

TEST_F(LibraryTest, AnOverwriteAndItsPropertyAppearWithTheCommit) {
  const std::string before = Read();
  SKEP_ASSERT_OK_AND_ASSIGN(const auto txn, session->Begin());
  SKEP_ASSERT_OK_AND_ASSIGN(const auto writer,
                            client::TableWriter::Open(*txn, name, client::WriteKind::kOverwrite));
  ASSERT_THAT(writer->Finish(), IsOk());
  ASSERT_THAT(txn->SetCommitProperty(name, "_meta.offset", "7"), IsOk());
  EXPECT_EQ(Read(), before);
  EXPECT_FALSE(session->GetTable(name)->properties.contains("_meta.offset"));
  ASSERT_THAT(txn->Commit(), IsOk());
  EXPECT_EQ(Read(), "k,at\n");
  EXPECT_EQ(session->GetTable(name)->properties["_meta.offset"], "7");
}

}  // namespace
}  // namespace skep::e2e
