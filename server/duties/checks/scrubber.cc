#include "server/duties/checks/scrubber.h"

#include <algorithm>
#include <functional>

#include "server/duties/checks/content_audit.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/transformed.h"
#include "storage/model/errors.h"
#include "storage/table/inspect/faulty_indexes.h"

namespace skep::duties {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kLongestRest = std::chrono::minutes(1);
// After so long the files are listed afresh, so that new ones do not wait for a long backlog.
constexpr milliseconds kLongestPass = std::chrono::minutes(10);
constexpr milliseconds kUnreadableRetry = std::chrono::hours(1);
constexpr milliseconds kLongestWait{100};  // without a look at whether to stop
constexpr milliseconds kStoreEvery{1'000};
// What opening a file is charged, which limits the requests to an object store.
constexpr int64_t kOpenCost = 256 << 10;

struct DueFiles {
  TableRow table;
  std::vector<FileRow> rows;
};

}  // namespace

Scrubber::Scrubber(
    Options options, CommandPort& port, Executor& executor, Clock& clock, fs::FileSystem& fs)
    : Duty({.name = "scrub", .rest = std::min(options.interval, kLongestRest)},
           port,
           executor,
           clock,
           fs),
      options_(std::move(options)) {}

void Scrubber::Pass() {
  began_ = clock_.MonoNow();
  cutoff_ = {.intact = clock_.Now() - options_.interval, .damaged = Timestamp::max()};
  progress_ = {options_.interval, options_.bytes_per_second};
  due_.clear();
  std::erase_if(retry_at_, [&](const auto& entry) { return entry.second <= began_; });
  Ask<std::vector<state::SweepTarget>>(
      [](state::State& state, state::Now, state::Unit&) { return state.files().SweepTargets(); },
      [this](const absl::StatusOr<std::vector<state::SweepTarget>>& tables) {
        if (!tables.ok()) return Finish(tables.status());
        ChooseRate(*tables);
        tables_ = Transformed(*tables, &state::SweepTarget::id);
        ListNextTable();
      });
}

void Scrubber::ChooseRate(const std::vector<state::SweepTarget>& tables) {
  constexpr double kHeadroom = 1.25;  // for downtime, and for new files without a checksum
  for (const state::SweepTarget& table : tables)
    progress_.total_bytes += table.bytes + table.files * kOpenCost;
  const double needed = kHeadroom * static_cast<double>(progress_.total_bytes) /
                        std::chrono::duration<double>(options_.interval).count();
  const double allowed = std::min(needed, static_cast<double>(options_.max_bytes_per_second));
  progress_.bytes_per_second = std::max(options_.bytes_per_second, static_cast<int64_t>(allowed));
}

void Scrubber::ListNextTable() {
  constexpr size_t kTablesPerCall = 16;
  if (stopping()) return Finish(absl::OkStatus());
  if (tables_.empty()) {
    if (options_.on_progress) options_.on_progress(progress_);
    std::ranges::sort(due_, std::greater());
    return NextPartition();
  }
  const size_t left = tables_.size() - std::min(tables_.size(), kTablesPerCall);
  std::vector<TableId> some(tables_.begin() + static_cast<ptrdiff_t>(left), tables_.end());
  tables_.resize(left);
  Ask<std::vector<state::DuePartition>>(
      [some = std::move(some), cutoff = cutoff_](state::State& state, state::Now, state::Unit&) {
        std::vector<state::DuePartition> due;
        for (const TableId table : some) {
          std::ranges::move(state.files().DuePartitions(table, cutoff), std::back_inserter(due));
        }
        return due;
      },
      [this](absl::StatusOr<std::vector<state::DuePartition>> due) {
        if (!due.ok()) return Finish(due.status());
        for (state::DuePartition& one : *due) {
          progress_.due_bytes += one.bytes;
          if (one.checked_at != Timestamp())
            progress_.overdue = std::max(progress_.overdue, cutoff_.intact - one.checked_at);
          if (!retry_at_.contains({one.table, one.partition})) due_.push_back(std::move(one));
        }
        ListNextTable();
      });
}

void Scrubber::NextPartition() {
  if (due_.empty() || stopping() || clock_.MonoNow() - began_ > kLongestPass) {
    return Finish(absl::OkStatus());
  }
  const state::DuePartition next = std::move(due_.back());
  due_.pop_back();
  Ask<DueFiles>(
      [next, cutoff = cutoff_](
          state::State& state, state::Now, state::Unit&) -> absl::StatusOr<DueFiles> {
        // The store may be the wrong one, or the directory may be moving.
        SKEP_RETURN_IF_ERROR(state.files().CheckNotSuspended(next.table));
        SKEP_ASSIGN_OR_RETURN(state::TableView view, state.catalog().View(next.table));
        return DueFiles{std::move(view.table),
                        state.files().DueFiles(next.table, next.partition, cutoff)};
      },
      [this, table = next.table](absl::StatusOr<DueFiles> files) {
        if (!files.ok()) {
          std::erase_if(due_, [&](const state::DuePartition& one) { return one.table == table; });
          return NextPartition();
        }
        table_ = std::move(files->table);
        std::ranges::stable_sort(
            files->rows, {}, [](const FileRow& row) { return row.file.checked_at; });
        files_.assign(files->rows.begin(), files->rows.end());
        stored_at_ = clock_.MonoNow();
        Continue();
      });
}

void Scrubber::Continue() {
  const MonoTime now = clock_.MonoNow();
  if (stopping()) {
    files_.clear();
    verifier_.reset();
  }
  if (!checks_.empty() && (files_.empty() || now - stored_at_ >= kStoreEvery)) return StoreChecks();
  if (files_.empty()) return NextPartition();
  if (now >= paid_until_) {
    const int64_t bytes = verifier_ ? ReadOn() : OpenNextFile();
    const std::chrono::duration<double> cost(static_cast<double>(bytes) /
                                             static_cast<double>(progress_.bytes_per_second));
    paid_until_ = std::max(paid_until_, now - kLongestWait) +
                  std::chrono::duration_cast<MonoTime::duration>(cost);
  }
  executor_.PostAt(std::min<MonoTime>(paid_until_, now + kLongestWait), [this] { Continue(); });
}

int64_t Scrubber::OpenNextFile() {
  const FileRow& row = files_.front();
  const table::FileToVerify file = FileToVerifyOf(table_, row);
  const absl::StatusOr<fs::FileInfo> info = fs_.Stat(file.path);
  if (!info.ok() || !HasRecordedSize(file, *info)) {
    EndFile(info.ok() ? absl::NotFoundError("resized") : info.status());
    return kOpenCost;
  }
  if (info->is_cold && !options_.reads_cold_files && !row.file.damaged) {
    checks_.push_back({.before = row, .skipped = true});
    files_.pop_front();
    return kOpenCost;
  }
  version_ = {info->modified, info->changed};
  const auto known = damaged_versions_.find(file.path);
  if (row.file.damaged && row.file.checked_at > cutoff_.intact &&
      known != damaged_versions_.end() && known->second == version_) {
    files_.pop_front();
    return kOpenCost;
  }
  absl::StatusOr<table::FileVerifier> verifier = table::FileVerifier::Open(fs_, file);
  if (verifier.ok()) {
    verifier_ = *std::move(verifier);
  } else {
    EndFile(verifier.status());
  }
  return kOpenCost;
}

int64_t Scrubber::ReadOn() {
  const absl::StatusOr<int64_t> bytes = verifier_->Step();
  if (!bytes.ok()) {
    EndFile(bytes.status());
  } else if (verifier_->done()) {
    EndFile(verifier_->checksum());
  }
  return bytes.value_or(0);
}

void Scrubber::EndFile(const absl::StatusOr<uint32_t>& checksum) {
  const FileRow row = std::move(files_.front());
  files_.pop_front();
  verifier_.reset();
  const std::string path = FileToVerifyOf(table_, row).path;
  const std::string object = ObjectName(table_.name, row.partition);
  if (checksum.ok()) {
    checks_.push_back({row, *checksum});
    damaged_versions_.erase(path);
    if (row.file.damaged) Log(LogLevel::kInfo, "files.repaired", {{"path", path}});
    if (table_.format == FileFormat::kOrc && table::FileHasFaultyIndex(fs_, path).value_or(false)) {
      Log(LogLevel::kWarn,
          "files.faulty_index",
          {{"table", object},
           {"error", table::DescribeFaultyIndex(path) + "; " + table::FaultyIndexRemedy(object)}});
    }
  } else if (ReasonOf(checksum.status()) == ErrorReason::kCorruptFile) {
    checks_.push_back({row});
    damaged_versions_[path] = version_;
    if (row.file.damaged) return;
    Log(LogLevel::kError,
        "files.damaged",
        {{"table", object}, {"error", MessageOf(ChangedFileError(fs_, table_, row))}});
  } else {
    // The cleaner may have removed it. A damaged file is often away while it is being put back.
    const bool gone = absl::IsNotFound(checksum.status());
    if (gone && row.file.damaged) return;
    retry_at_[{row.table, row.partition}] =
        clock_.MonoNow() + std::min(options_.interval, kUnreadableRetry);
    if (gone) return;
    Log(LogLevel::kWarn,
        "scrub.unreadable",
        {{"table", object}, {"path", path}, {"error", MessageOf(checksum.status())}});
  }
}

void Scrubber::StoreChecks() {
  AskStatus(
      [checks = std::exchange(checks_, {})](
          state::State& state, state::Now now, state::Unit& unit) {
        for (const state::FileCheck& check : checks) state.files().NoteFileCheck(check, now, unit);
        return absl::OkStatus();
      },
      [this](const absl::Status& status) {
        if (!status.ok()) return Finish(status);
        stored_at_ = clock_.MonoNow();
        Continue();
      });
}

void Scrubber::Finish(absl::Status status) {
  files_.clear();
  verifier_.reset();
  const auto next = due_.empty() ? PassResult::Next::kRest : PassResult::Next::kGoOn;
  EndPass({std::move(status), next});
}

}  // namespace skep::duties
