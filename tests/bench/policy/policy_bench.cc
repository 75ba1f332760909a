// Simulates a month of streams, updates and erasures under Hive's thresholds and under Skep's
// policy. The decisions are the initiator's own. A compaction takes no time, and the trash is kept
// for a day.

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <numeric>
#include <random>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/compact/cost_policy.h"

namespace skep::compact {
namespace {

constexpr int kDay = 24 * 60, kMonth = 30 * kDay;  // in minutes
constexpr int64_t kMiB = 1 << 20, kGiB = 1 << 30;
constexpr int64_t kRowBytesPerDeleteByte = 20;

struct Partition {
  int64_t base = 0;
  std::vector<DeltaGroup> groups = {};
  int base_time = -kMonth;
  int delta_time = 0;

  ObjectFacts Facts() const {
    ObjectFacts facts{.base_bytes = base};
    for (const DeltaGroup& group : groups) {
      facts.delta_bytes += group.bytes;
      facts.delta_count += group.directories;
    }
    return facts;
  }
};

struct Totals {
  std::vector<int64_t> rewritten = std::vector<int64_t>(kMonth);  // the inputs, by minute
  int64_t reads = 0;
  int64_t deltas = 0;  // of all reads

  void Add(const Totals& other) {
    for (int i = 0; i < kMonth; ++i) rewritten[i] += other.rewritten[i];
    reads += other.reads;
    deltas += other.deltas;
  }
  double Gibibytes() const {
    return std::accumulate(rewritten.begin(), rewritten.end(), 0.0) / kGiB;
  }
  double MeanDeltas() const { return static_cast<double>(deltas) / static_cast<double>(reads); }
  int64_t LargestTrash() const {
    int64_t largest = 0, trash = 0;
    for (int i = 0; i < kMonth; ++i) {
      trash += rewritten[i] - (i >= kDay ? rewritten[i - kDay] : 0);
      largest = std::max(largest, trash);
    }
    return largest / kGiB;
  }
};

// One table, of which one partition is read each minute.
class Simulation {
 public:
  using Workload = Partition& (Simulation::*)();  // writes, and returns what is read

  Simulation(bool by_cost, OutputNaming naming, unsigned seed)
      : by_cost_(by_cost), naming_(naming), random_(seed) {}

  Totals Run(Workload workload) {
    for (; now_ < kMonth; ++now_) {
      totals_.deltas += (this->*workload)().Facts().delta_count;
      ++totals_.reads;
      for (Partition& partition : partitions_) {
        // A weekly erasure finds rows in a quarter of the partitions.
        if (now_ % (7 * kDay) == 6 * kDay && Chance(0.25)) Major(partition);
        if (now_ % 5 == 0) Initiate(partition);
      }
    }
    return totals_;
  }

  // A commit each minute into daily partitions, and some late rows. Half of the reads are of today.
  Partition& Stream() {
    partitions_.resize(now_ / kDay + 1);
    Write(partitions_.back(), 4 * kMiB, /*updates=*/false);
    if (Chance(0.02)) Write(Recent(), kMiB / 4, /*updates=*/false);
    return Recent();
  }

  // A MERGE every quarter of an hour into two of twelve partitions, mostly the newer ones.
  Partition& Merges() {
    partitions_.resize(12, {.base = 10 * kGiB});
    for (int i = 0; i < 2 && now_ % 15 == 0; ++i) Write(Recent(), 16 * kMiB, /*updates=*/true);
    return Recent();
  }

  // A nightly UPDATE of 2% of an unpartitioned table.
  Partition& Nightly() {
    partitions_.resize(1, {.base = 20 * kGiB});
    if (now_ % kDay == 0) Write(partitions_[0], 400 * kMiB, /*updates=*/true);
    return partitions_[0];
  }

 private:
  bool Chance(double probability) { return std::bernoulli_distribution(probability)(random_); }

  Partition& Recent() {
    const size_t age = std::geometric_distribution<size_t>(0.5)(random_);
    return partitions_[partitions_.size() - 1 - std::min(age, partitions_.size() - 1)];
  }

  void Write(Partition& partition, int64_t median, bool updates) {
    const int64_t rows =
        std::llround(static_cast<double>(median) * std::lognormal_distribution(0.0, 0.5)(random_));
    const int64_t deletes = updates ? rows / kRowBytesPerDeleteByte : 0;
    partition.groups.push_back({++write_id_, updates ? 2 : 1, rows + deletes, deletes});
    partition.delta_time = now_;
  }

  void Initiate(Partition& partition) {
    const ObjectFacts facts = partition.Facts();
    const CostFacts cost{partition.groups,
                         std::chrono::minutes(now_ - partition.base_time),
                         std::chrono::minutes(now_ - partition.delta_time),
                         naming_};
    const CostDecision decision = by_cost_ && WeighsCost(facts, {})
                                      ? DecideByCost(facts, cost, {})
                                      : CostDecision{Decide(facts, {})};
    if (decision.type == CompactionType::kMajor) Major(partition);
    if (decision.type == CompactionType::kMinor) Minor(partition, decision.after_write_id);
  }

  void Major(Partition& partition) {
    totals_.rewritten[now_] += partition.base + partition.Facts().delta_bytes;
    for (const DeltaGroup& group : std::exchange(partition.groups, {}))
      partition.base += group.bytes - group.delete_bytes * (kRowBytesPerDeleteByte + 1);
    partition.base_time = now_;
  }

  void Minor(Partition& partition, int64_t after) {
    std::vector<DeltaGroup>& groups = partition.groups;
    DeltaGroup merged{groups.back().max_write_id};
    for (; !groups.empty() && groups.back().max_write_id > after; groups.pop_back()) {
      merged.bytes += groups.back().bytes;
      merged.delete_bytes += groups.back().delete_bytes;
    }
    merged.directories = merged.delete_bytes > 0 ? 2 : 1;
    groups.push_back(merged);
    if (naming_ == OutputNaming::kTrino ||
        (naming_ == OutputNaming::kHive3 && merged.directories == 2))
      return Major(partition);
    totals_.rewritten[now_] += merged.bytes;
    partition.delta_time = now_;
  }

  const bool by_cost_;
  const OutputNaming naming_;
  std::mt19937 random_;
  int now_ = 0;
  int64_t write_id_ = 0;
  std::vector<Partition> partitions_;
  Totals totals_;
};

void PrintRow(const char* name, const Totals& hive, const Totals& skep) {
  fmt::print("  {:8} {:6.0f} / {:6.0f} = {:.2f}   {:6} / {:6}   {:5.2f} / {:5.2f}\n",
             name,
             skep.Gibibytes(),
             hive.Gibibytes(),
             skep.Gibibytes() / hive.Gibibytes(),
             skep.LargestTrash(),
             hive.LargestTrash(),
             skep.MeanDeltas(),
             hive.MeanDeltas());
}

void Compare(const char* title, OutputNaming naming, unsigned seed) {
  fmt::print("{}\n", title);
  Totals all_hive, all_skep;
  for (const auto& [name, workload] : {std::pair("stream", &Simulation::Stream),
                                       std::pair("merges", &Simulation::Merges),
                                       std::pair("nightly", &Simulation::Nightly)}) {
    const Totals hive = Simulation(false, naming, seed).Run(workload);
    const Totals skep = Simulation(true, naming, seed).Run(workload);
    PrintRow(name, hive, skep);
    all_hive.Add(hive);
    all_skep.Add(skep);
  }
  PrintRow("all", all_hive, all_skep);
}

}  // namespace
}  // namespace skep::compact

// Usage: policy_bench [SEED]
int main(int argc, char** argv) {
  using skep::OutputNaming;
  const auto seed = static_cast<unsigned>(argc > 1 ? skep::ParseInt64(argv[1]).value_or(1) : 1);
  fmt::print(
      "Skep / Hive's thresholds: GiB rewritten, largest trash in GiB, mean deltas at a read\n");
  skep::compact::Compare("Hive 4 names", OutputNaming::kHive4, seed);
  skep::compact::Compare("Hive 3 names, as for Trino on HDFS", OutputNaming::kHive3, seed);
  skep::compact::Compare("Trino on S3", OutputNaming::kTrino, seed);
}
