#include "tests/storage/meta/postgres_database.h"

#include <chrono>
#include <cstdio>
#include <fstream>
#include <thread>

#include "storage/base/check.h"
#include "storage/meta/postgres/connection.h"
#include "tests/storage/meta/store_files.h"
#include "tests/support/testing/temp_dir.h"

namespace skep::meta {
namespace {

// The server ends when this process does, which closes the pipe.
std::string StartPostgresServer() {
  const skep::testing::TempDir dir;
  const std::string file = dir.path() + "/url";
  const std::string command =
      "cd " SKEP_TEST_DIR
      "/../../.. && exec python3 -B -m tests.support.failover.postgres_server " +
      file;
  static FILE* const input = ::popen(command.c_str(), "we");  // NOLINT(cert-env33-c)
  SKEP_CHECK(input != nullptr);
  std::string url;
  for (int tries = 0; !(std::ifstream(file) >> url); ++tries) {
    SKEP_CHECK(tries < 3'000);
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  return url;
}

}  // namespace

postgres::Options NewPostgresStore(const std::string& data_directory) {
  static const auto* const server = new std::string(StartPostgresServer());
  static int databases = 0;
  const std::string name = "store" + std::to_string(++databases);
  postgres::Connection connection(*server + "skep", postgres::kBackgroundTimeout);
  SKEP_CHECK(connection.RunScript(("CREATE DATABASE " + name).c_str()).ok());
  return {.url = *server + name,
          .lease = std::chrono::seconds(60),
          .name = "a",
          .local = LogOptionsFor(data_directory),
          .backup_directory = data_directory + "/backup"};
}

}  // namespace skep::meta
