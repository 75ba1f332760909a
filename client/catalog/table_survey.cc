#include "client/catalog/table_survey.h"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <set>
#include <thread>
#include <unordered_map>
#include <utility>

#include <fmt/format.h>

#include "storage/acid/names.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/compact/policy.h"
#include "storage/format/data_format.h"
#include "storage/fs/forwarding_file_system.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/foreign_table.h"
#include "storage/model/values/partition_value.h"
#include "storage/table/inspect/trino_misreads.h"
#include "storage/table/record/recorded_files.h"

namespace skep::client {
namespace {

// Counts the calls, and repeats listings, since each check lists the directories anew. Thread-safe.
class SurveyFileSystem final : public fs::ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;

  int64_t calls() const { return calls_; }

  absl::StatusOr<std::vector<fs::DirEntry>> List(const std::string& dir) override {
    constexpr size_t kMostEntries = 100'000;
    std::unique_lock lock(mutex_);
    if (const auto known = listings_.find(dir); known != listings_.end()) return known->second;
    lock.unlock();
    auto entries = ForwardingFileSystem::List(dir);
    lock.lock();
    // A caller that misses a directory lists its parent again, and must then see the change.
    if (!entries.ok() || entries_ > kMostEntries) {
      listings_.clear();
      entries_ = 0;
    }
    if (entries.ok()) entries_ += 1 + listings_.emplace(dir, *entries).first->second.size();
    return entries;
  }

 private:
  absl::Status CheckUse(const std::string& /*path*/, fs::PathUse use) override {
    if (use == fs::PathUse::kRead) ++calls_;
    return absl::OkStatus();
  }

  std::atomic<int64_t> calls_ = 0;
  std::mutex mutex_;
  std::unordered_map<std::string, std::vector<fs::DirEntry>> listings_;
  size_t entries_ = 0;
};

class UpkeepObserver final : public table::ScanObserver {
 public:
  UpkeepObserver(fs::FileSystem& fs, const table::RegisterScanRequest& request, TableSurvey& survey)
      : fs_(fs), request_(request), survey_(survey), upkeep_(survey.upkeep) {
    if (!request.definition) return;
    thresholds_ = compact::ThresholdsOf(request.definition->properties, {}).value_or(thresholds_);
    buckets_ = std::max(buckets_, request.definition->schema.bucketing.count);
  }

  std::vector<std::string> TakePartitions() { return std::move(partitions_); }

  void OnProblem(const absl::Status& problem) override {
    survey_.AddObstacle(problem);
    if (ReasonOf(problem) != ErrorReason::kNotSupported) return;
    const std::string path = MetadataOf(problem)["path"];
    if (!request_.definition) {
      survey_.obstacles.back().step = Step::kGiveDdl;
    } else if (!path.empty() &&
               acid::ParseFileName(fs::BaseName(path)).kind == acid::FileKind::kOther) {
      survey_.obstacles.back().step = Step::kFixDirectory;
    }
  }

  void OnPartition(const table::ScannedPartition& partition) override {
    partitions_.push_back(partition.name);
    ++upkeep_.partitions;
    AddDebt(partition);
    const std::string dir = PartitionDirectory(request_.location, partition.name);
    AddLeftovers(dir, partition);
    // The scan reports the errors that matter.
    const auto misread = table::FindTrinoMisread(
        fs_, dir, partition.listing, partition.write_ids, partition.visibility);
    if (misread.ok() && *misread && upkeep_.misread_partitions++ == 0)
      survey_.notes.push_back(fmt::format("In {}, {}.", dir, (*misread)->cause));
  }

 private:
  void AddDebt(const table::ScannedPartition& partition) {
    compact::Sizes sizes;
    int64_t files = 0;
    int64_t small_files = 0;
    for (const auto& [path, size] : partition.files) {
      if (size == 0) continue;
      const std::string dir(table::DirectoryOfFile(path));
      (dir.empty() ? sizes.originals : sizes.directories[dir]) += size;
      upkeep_.bytes += size;
      ++files;
      small_files += size < kSmallFileBytes ? 1 : 0;
    }
    upkeep_.files += files;
    if (files > buckets_) upkeep_.small_files += small_files;
    const compact::ObjectFacts facts = compact::FactsOf(partition.selection, sizes);
    upkeep_.deltas += facts.delta_count;
    upkeep_.delta_bytes += facts.delta_bytes;
    const std::optional<CompactionType> due = compact::Decide(facts, thresholds_).type;
    if (!due || facts.delta_count == 0) return;
    ++upkeep_.due_partitions;
    upkeep_.due_bytes += facts.delta_bytes + (due == CompactionType::kMajor ? facts.base_bytes : 0);
  }

  void AddLeftovers(const std::string& dir, const table::ScannedPartition& partition) {
    const acid::Selection& selection = partition.selection;
    std::set<std::string_view> names(selection.obsolete.begin(), selection.obsolete.end());
    names.insert(selection.aborted.begin(), selection.aborted.end());
    if (names.empty()) return;
    acid::Selection left;
    for (const acid::AcidDir& one : partition.listing.dirs) {
      if (names.contains(one.name.name)) left.deltas.push_back(one);
    }
    for (const acid::OriginalFile& one : partition.listing.originals) {
      if (names.contains(one.relative_path)) left.originals.push_back(one);
    }
    const auto sizes = compact::MeasureSelection(fs_, dir, left);
    if (!sizes.ok()) return;  // the cleaner is at work
    upkeep_.leftovers += std::ssize(left.deltas) + std::ssize(left.originals);
    upkeep_.leftover_bytes += sizes->originals + compact::FactsOf(left, *sizes).delta_bytes;
  }

  fs::FileSystem& fs_;
  const table::RegisterScanRequest& request_;
  TableSurvey& survey_;
  Upkeep& upkeep_;
  compact::Thresholds thresholds_;
  int32_t buckets_ = 1;
  std::vector<std::string> partitions_;
};

Step StepFor(const absl::Status& problem) {
  switch (ReasonOf(problem)) {
    case ErrorReason::kNotSupported:
    case ErrorReason::kCorruptFile:
      return Step::kNone;
    case ErrorReason::kLegacyLayout:
      return Step::kUpgrade;
    case ErrorReason::kTableNotTransactional:
      return Step::kGiveDdl;
    case ErrorReason::kInvalidRequest:
      return MetadataOf(problem)["field"].starts_with("valid_") ? Step::kGiveLists
                                                                : Step::kFixDirectory;
    case ErrorReason::kMalformedDirectory:
    case ErrorReason::kLocationNotAllowed:
      return Step::kFixDirectory;
    default:
      return Step::kMakeReadable;
  }
}

// What the server checks only when it registers the table.
void CheckAsCatalog(const table::ExistingTable& found, TableSurvey& survey) {
  if (!IsTransactional(found.kind)) return;
  if (const absl::Status checked = CheckForeignProperties(found.properties); !checked.ok())
    survey.obstacles.push_back({Step::kFixProperties, MessageOf(checked), "", true});
  for (const std::string& name : found.partitions) {
    const absl::StatusOr<PartitionSpec> spec = ParsePartition(name);
    const absl::Status checked =
        spec.ok() ? CheckPartitionValues(*spec, found.schema.partition_columns) : absl::OkStatus();
    if (checked.ok()) continue;
    const absl::Status problem = Annotate(checked, PartitionDirectory(survey.location, name));
    survey.obstacles.push_back({Step::kFixDirectory, MessageOf(problem), "", true});
  }
}

}  // namespace

void TableSurvey::AddObstacle(const absl::Status& problem) {
  obstacles.push_back({StepFor(problem), MessageOf(problem)});
  // A promotion creates a missing directory, unless its round misses it.
  obstacles.back().is_only_for_import = MetadataOf(problem)["field"] == "location";
}

void TableSurvey::FindRoots(fs::FileSystem& fs) {
  const auto warehouse_of = [](const std::string& table) {
    const std::string parent = fs::ParentPath(table);
    return parent.ends_with(".db") ? fs::ParentPath(parent) : parent;
  };
  if (location.empty()) return;
  roots = {warehouse_of(location)};
  const Place linked = fs::Locate(fs, location);
  if (!fs::IsUri(location) && !fs::Locate(fs, roots[0]).Holds(linked))
    roots.push_back(warehouse_of(linked.spelling()));
}

std::vector<std::string> SurveyFiles(const SurveyContext& context,
                                     const table::RegisterScanRequest& request,
                                     TableSurvey& survey) {
  const MonoTime began = context.clock.MonoNow();
  const size_t earlier = survey.obstacles.size();
  SurveyFileSystem fs(context.fs);
  UpkeepObserver observer(fs, request, survey);
  const auto found = table::ScanExistingTable(fs, request, &observer);
  if (found.ok()) {
    survey.kind = found->kind;
    survey.notes.insert(survey.notes.end(), found->notes.begin(), found->notes.end());
    CheckAsCatalog(*found, survey);
  } else if (request.definition || survey.obstacles.size() == earlier) {
    observer.OnProblem(found.status());  // else the files that were refused have left no columns
  }
  survey.FindRoots(context.fs);
  survey.storage_calls += fs.calls();
  survey.elapsed += context.clock.MonoNow() - began;
  return observer.TakePartitions();
}

std::string WhyRowsAreUnreadable(fs::FileSystem& fs, const TableRow& table) {
  if (table.kind == TableKind::kView || table.format != FileFormat::kOther) return "";
  const auto format = format::MakeDataFormat(fs, table.format, table.properties);
  // Such a format refuses any path, and the others find no file there.
  const absl::Status opened =
      format.ok() ? (*format)->OpenReader(table.location, table.schema.columns).status()
                  : format.status();
  return ReasonOf(opened) == ErrorReason::kNotSupported ? MessageOf(opened) : "";
}

absl::Status SurveyInParallel(const SurveyContext& context,
                              size_t tables,
                              const std::function<absl::Status(size_t)>& survey) {
  // More threads than cores would distort the time of each table, on which estimates rest.
  const size_t threads = std::clamp(std::thread::hardware_concurrency(), 2U, 8U);
  std::mutex mutex;
  size_t done = 0;
  return ParallelFor({.threads = threads}, tables, [&](size_t i) -> absl::Status {
    SKEP_RETURN_IF_ERROR(survey(i));
    const std::lock_guard lock(mutex);
    context.on_progress(fmt::format("assessed {} of {} tables", ++done, tables));
    return absl::OkStatus();
  });
}

void AddOtherObstacles(const TableSurvey& survey, ImportedTable& entry) {
  const std::string first = entry.reason;
  for (const Obstacle& one : survey.obstacles) {
    if (one.stops_import() && first.find(one.why) == std::string::npos)
      entry.reason += "\n" + one.why;
  }
}

}  // namespace skep::client
