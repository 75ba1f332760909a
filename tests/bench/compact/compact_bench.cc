// Major compaction against `cp` + `sync` of the same table and against Hive's compactor.

#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "storage/base/check.h"
#include "storage/base/text.h"
#include "storage/compact/job.h"
#include "storage/fs/posix_file_system.h"
#include "tests/bench/compact/bench_table.h"
#include "tests/bench/rpc/figure.h"

namespace skep::bench {
namespace {

constexpr std::string_view kCompactBenchUsage = R"(usage: compact_bench [OPTION VALUE]...
  --only NAME     copy, deletes or small (default: all three)
  --rows N        rows of the large tables, at least 10000; the small one has a tenth (10000000)
  --rounds N      (5)
  --threads N     0: one per core (0)
  --scale N       also compact N times the rows, once
  --keep DIR      leave the tables and their DDL in DIR, and reuse those that are there
  --hive PROGRAM  runs Hive's compactor as `PROGRAM TABLE DDL WRITE_IDS major OUT` and prints
                  JSON with "seconds"
)";

struct ChildCost {
  double seconds = 0;
  double peak_mib = 0;
};

// In a process of its own, so that its peak memory is its own.
ChildCost RunInChild(const std::function<void()>& work) {
  const auto start = std::chrono::steady_clock::now();
  const pid_t pid = ::fork();
  if (pid == 0) {
    work();
    ::_exit(0);
  }
  int status = 0;
  rusage usage{};
  SKEP_CHECK(pid > 0 && ::wait4(pid, &status, 0, &usage) == pid && status == 0);
  return {std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count(),
          static_cast<double>(usage.ru_maxrss) / 1024};
}

double TimeCommand(std::vector<std::string> words, const std::string& output = "/dev/null") {
  std::vector<char*> argv(words.size() + 1);
  std::ranges::transform(words, argv.begin(), [](std::string& word) { return word.data(); });
  const auto exec = [&] {
    if (std::freopen(output.c_str(), "w", stdout) != nullptr) ::execvp(argv[0], argv.data());
    std::perror(argv[0]);
    ::_exit(1);
  };
  return RunInChild(exec).seconds;
}

class CompactBench {
 public:
  bool Parse(const std::vector<std::string>& words) {
    for (size_t i = 0; i + 1 < words.size(); i += 2) {
      if (texts_.contains(words[i])) {
        texts_[words[i]] = words[i + 1];
      } else if (numbers_.contains(words[i]) && ParseInt64(words[i + 1]) >= 0) {
        numbers_[words[i]] = *ParseInt64(words[i + 1]);
      } else {
        return false;
      }
    }
    return words.size() % 2 == 0 && numbers_["--rows"] >= 10'000 && numbers_["--rounds"] > 0 &&
           (Wanted("copy") || Wanted("deletes") || Wanted("small"));
  }

  void Run() {
    const std::filesystem::path keep = texts_["--keep"];
    const auto parent = keep.empty() ? std::filesystem::temp_directory_path() : absolute(keep);
    std::filesystem::create_directories(parent);
    scratch_ = parent / "compact-bench-XXXXXX";
    SKEP_CHECK(::mkdtemp(scratch_.data()) != nullptr);
    tables_ = keep.empty() ? scratch_ : parent.string();
    const int64_t rows = numbers_["--rows"];
    const Figure unbounded{.bound = Figure::Bound::kNone};
    Measure("copy", {"", 20, rows / 20}, {.floor = 0.6, .goal = 0.9}, {.floor = 50, .goal = 80});
    Measure("deletes", {"", 20, rows / 20, true}, unbounded, {.floor = 10, .goal = 20});
    Measure("small", {"", rows / 10'000, 1000}, {.floor = 0.35, .goal = 0.7}, unbounded);
    std::filesystem::remove_all(scratch_);
  }

 private:
  bool Wanted(const std::string& name) {
    return texts_["--only"].empty() || texts_["--only"] == name;
  }

  static std::string WriteIdsOf(const BenchTable& table) {
    return fmt::format("default.t:{}:{}::", table.highest_write_id(), kNothingOpen);
  }

  static void PrintMemory(const std::string& name, const std::vector<double>& peaks) {
    Print({name + ": peak MiB", Figure::Bound::kAtMost, 256, 256, peaks});
  }

  double Sync() { return TimeCommand({"sync", "-f", scratch_}); }

  void Prepare(const std::string& name, BenchTable* table) {
    table->directory =
        fmt::format("{}/{}-{}x{}", tables_, name, table->deltas, table->rows_per_delta);
    RunInChild([&] { Generate(*table); });
  }

  ChildCost Compact(const BenchTable& table) {
    const compact::CompactionRequest request{.directory = table.directory,
                                             .txn = TxnId(1),
                                             .write_ids = *ParseWriteIdList(WriteIdsOf(table)),
                                             .columns = *ParseColumns(kBenchColumns),
                                             .output_directory = scratch_ + "/base",
                                             .threads = static_cast<int>(numbers_["--threads"])};
    std::filesystem::create_directory(request.output_directory);
    Sync();
    const ChildCost cost = RunInChild([&] {
      SKEP_CHECK(compact::RunCompaction(posix_, request).value().totals.rows_written ==
                 table.live_rows());
    });
    std::filesystem::remove_all(request.output_directory);
    return cost;
  }

  double Copy(const BenchTable& table) {
    Sync();
    double seconds = TimeCommand({"cp", "-r", table.directory, scratch_ + "/cp"});
    seconds += Sync();
    std::filesystem::remove_all(scratch_ + "/cp");
    return seconds;
  }

  double Hive(const BenchTable& table) {
    constexpr std::string_view kLabel = "\"seconds\":";
    const std::string out = scratch_ + "/hive";
    TimeCommand(
        {texts_["--hive"], table.directory, table.ddl_path(), WriteIdsOf(table), "major", out},
        out + ".json");
    std::filesystem::remove_all(out);
    const std::string json = fs::ReadSmallFile(posix_, out + ".json", 1 << 20).value();
    SKEP_CHECK(json.find(kLabel) != std::string::npos);
    return std::stod(json.substr(json.find(kLabel) + kLabel.size()));
  }

  void Measure(const std::string& name, BenchTable table, Figure to_cp, Figure to_hive) {
    if (!Wanted(name)) return;
    Prepare(name, &table);
    std::vector<double> ours, copies, peaks;
    for (int64_t round = 0; round < numbers_["--rounds"]; ++round) {
      copies.push_back(Copy(table));
      const ChildCost cost = Compact(table);
      ours.push_back(cost.seconds);
      peaks.push_back(cost.peak_mib);
      to_cp.values.push_back(copies.back() / cost.seconds);
    }
    to_cp.name = name + ": speed / cp + sync";
    to_cp.note = fmt::format("{:.3f} s, cp {:.3f} s", Median(ours), Median(copies));
    Print(to_cp);
    PrintMemory(name, peaks);
    if (!texts_["--hive"].empty() && to_hive.bound != Figure::Bound::kNone) {
      const double hive = Hive(table);
      for (const double seconds : ours) to_hive.values.push_back(hive / seconds);
      to_hive.name = name + ": speed / Hive's compactor";
      to_hive.note = fmt::format("Hive {:.1f} s", hive);
      Print(to_hive);
    }
    if (numbers_["--scale"] <= 1) return;
    table.deltas *= numbers_["--scale"];
    Prepare(name, &table);
    const ChildCost cost = Compact(table);
    const std::string scaled = fmt::format("{} x{}", name, numbers_["--scale"]);
    Print({.name = scaled + ": time / time at x1",
           .bound = Figure::Bound::kNone,
           .values = {cost.seconds / Median(ours)},
           .note = fmt::format("{:.3f} s, cp {:.3f} s", cost.seconds, Copy(table))});
    PrintMemory(scaled, {cost.peak_mib});
  }

  std::map<std::string, int64_t> numbers_ = {
      {"--rows", 10'000'000}, {"--rounds", 5}, {"--threads", 0}, {"--scale", 1}};
  std::map<std::string, std::string> texts_ = {{"--only", ""}, {"--keep", ""}, {"--hive", ""}};
  fs::PosixFileSystem posix_;
  std::string scratch_;
  std::string tables_;
};

}  // namespace
}  // namespace skep::bench

int main(int argc, char** argv) {
  skep::bench::CompactBench bench;
  if (!bench.Parse({argv + 1, argv + argc})) {
    std::fputs(skep::bench::kCompactBenchUsage.data(), stderr);
    return 2;
  }
  bench.Run();
  return 0;
}
