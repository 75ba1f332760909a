#include "storage/compact/job.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "storage/acid/markers.h"
#include "storage/acid/names.h"
#include "storage/base/crc32c.h"
#include "storage/base/log.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/compact/checks/content_check.h"
#include "storage/compact/clean.h"
#include "storage/compact/file_groups.h"
#include "storage/compact/input_check.h"
#include "storage/compact/input_choice.h"
#include "storage/compact/inputs.h"
#include "storage/compact/installer.h"
#include "storage/compact/row_output.h"
#include "storage/compact/sorted_share.h"
#include "storage/compact/stripe_plan.h"
#include "storage/compact/upgrade.h"
#include "storage/compact/verify.h"
#include "storage/fs/caching_file_system.h"
#include "storage/fs/location.h"
#include "storage/fs/storage_fault.h"
#include "storage/model/errors.h"
#include "storage/model/hive/clustering.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/properties/internal_keys.h"
#include "storage/table/inspect/faulty_indexes.h"
#include "storage/table/inspect/field_spelling.h"
#include "storage/table/placeholder_base.h"
#include "storage/table/record/checksumming_file_system.h"
#include "storage/table/record/replacement.h"
#include "storage/table/sources.h"

namespace skep::compact {

namespace {

constexpr std::string_view kAcidVersion = "2";  // H-5

// Merging delete files holds many readers at once.
constexpr size_t kMaxDeleteMergeThreads = 2;

// Hive reads this as a map from strings to strings.
std::string CompactedBaseMetadata(TxnId txn) {
  return fmt::format(
      R"({{"thisFileVersion":"0","dataFormat":"compacted"{}}})",
      txn.is_none() ? "" : fmt::format(R"(,"{}":"{}")", acid::kMetadataTxnKey, txn.value()));
}

class Job {
 public:
  Job(fs::FileSystem& fs, const CompactionRequest& request)
      : fs_(fs),
        checksumming_(fs),
        request_(request),
        installer_(Installer::Choose(fs, request)),
        runner_{
            std::min(request.threads > 0 ? static_cast<size_t>(request.threads) : AvailableCores(),
                     kMaxCompactionThreads),
            [this] { return Report(); }} {}

  absl::StatusOr<Plan> DryRun() {
    SKEP_RETURN_IF_ERROR(PlanWork());
    return std::move(plan_);
  }

  // Whether the planned files are those of the request's checkpoint.
  bool CanResume() const {
    return keeps_checkpoint_ && request_.earlier->fingerprint == Fingerprint();
  }

  // After PlanWork.
  absl::StatusOr<CompactionResult> Run() {
    if (request_.on_planned) request_.on_planned(inputs_ ? *inputs_->listed : fs_);
    if (inputs_) inputs_->listed.reset();
    Step(kStepPlanned);
    // An earlier attempt may have renamed its output and then failed to sync. The cleaner must not
    // remove the inputs while a power cut could still undo that rename.
    if (plan_.outcome == PlanOutcome::kCleanOnly && request_.output_directory.empty()) {
      SKEP_RETURN_IF_ERROR(fs_.SyncDirectory(request_.directory));
    }
    if (plan_.outcome != PlanOutcome::kMerge) return CompactionResult{.plan = std::move(plan_)};
    SKEP_RETURN_IF_ERROR(UndoUnlessOk(RunSteps()));
    return CompactionResult{.plan = std::move(plan_),
                            .totals = totals_,
                            .bytes = progress_.bytes,
                            .outputs = names_,
                            .checksums = std::move(checksums_),
                            .awaits_install = request_.install_later};
  }

  // In place of Run, for what another job has built.
  absl::Status InstallBuilt(const CompactionResult& built) {
    names_ = built.outputs;
    progress_.bytes = built.bytes;
    return UndoUnlessOk(Install());
  }

  absl::Status PlanWork() {
    if (request_.rebalance_buckets < 0 || request_.rebalance_buckets > acid::kMaxBuckets) {
      return MakeError(ErrorReason::kInvalidRequest,
                       fmt::format("cannot rebalance into {} buckets; choose from 1 to {}",
                                   request_.rebalance_buckets,
                                   acid::kMaxBuckets),
                       {{"field", "buckets"}});
    }
    SKEP_ASSIGN_OR_RETURN(prepared_, LookAndPlan(fs_, request_));
    if (prepared_.has_obsolete) {
      // Another output would make the loss harder to undo. Errors here concern obsolete files,
      // which the cleaner may be removing, and are for it to report.
      const auto unmerged =
          table::FindUnmerged(fs_, request_.directory, request_.write_ids, request_.visibility);
      if (unmerged.ok() && !unmerged->empty()) return unmerged->front().problem;
    }
    if (plan_.outcome != PlanOutcome::kMerge) return absl::OkStatus();
    SKEP_RETURN_IF_ERROR(installer_->CheckNaming());
    SKEP_RETURN_IF_ERROR(is_insert_only() ? PlanFiles() : PlanRows());
    if (progress_.buckets <= 1 || !request_.write_id.is_none()) return absl::OkStatus();
    keeps_checkpoint_ = !request_.id.is_none() && plan_.type != CompactionType::kRebalance &&
                        plan_.bytes.total >= request_.min_checkpoint_bytes;
    if (keeps_checkpoint_ || request_.naming == OutputNaming::kTrino)
      installer_ = Installer::Choose(fs_, request_, /*aside=*/true);
    return absl::OkStatus();
  }

 private:
  absl::Status UndoUnlessOk(absl::Status status) {
    if (status.ok()) return status;
    if (!keeps_checkpoint_) installer_->Tidy();
    installer_->Withdraw();
    return status;
  }

  uint32_t Fingerprint() const {
    uint32_t sum = Crc32c(fs::BaseName(BuildDir(insert_output())));
    const auto add = [&](const auto& key, const auto& value) {
      sum = Crc32c(fmt::format("{}={}\n", key, value), sum);
    };
    for (const auto& [path, size] : manifest_) add(path, size);
    for (const Column& column : request_.columns) add(column.name, column.type.ToString());
    for (const FileGroup& group : groups_) add(group.name, JoinText(group.inputs, ","));
    // Writes change the others, which are statistics, times and the positions of streams.
    for (const auto& [key, value] : request_.properties) {
      if (key.find('.') != std::string::npos && !IsInternalProperty(key)) add(key, value);
    }
    return sum;
  }

  absl::Status PlanFiles() {
    if (plan_.type == CompactionType::kRebalance) {
      return MakeError(ErrorReason::kNotSupported,
                       "an insert-only table cannot be rebalanced; use a major compaction to merge "
                       "its files, or INSERT OVERWRITE with ORDER BY to sort its rows",
                       {{"what", "rebalance compaction"}});
    }
    SKEP_ASSIGN_OR_RETURN(manifest_,
                          ListInsertOnlyInputs(fs_, request_.directory, prepared_.inputs));
    SKEP_ASSIGN_OR_RETURN(
        format_, format::MakeDataFormat(checksumming_, request_.format, request_.properties));
    const GroupingOptions options{.bucketed = request_.bucketed,
                                  .sorted = IsSorted(request_.properties)};
    SKEP_ASSIGN_OR_RETURN(
        groups_, PlanFileGroups(*format_, request_.directory, manifest_, options, runner_.poll));
    table::FieldSpelling spelling(fs_, request_.columns, request_.format, request_.properties);
    for (FileGroup& group : groups_) {
      SKEP_ASSIGN_OR_RETURN(group.respelled, spelling.AddFile({.path = group.inputs.front()}));
      if (group.is_copy() && request_.format == FileFormat::kOrc) {
        SKEP_ASSIGN_OR_RETURN(group.faulty_index,
                              table::FileHasFaultyIndex(fs_, group.inputs.front()));
      }
      plan_.bytes.total += group.bytes;
      (group.is_copy() ? plan_.bytes.copied : plan_.bytes.rewritten) += group.bytes;
    }
    progress_ = {.buckets = groups_.size(), .bytes = {.total = plan_.bytes.total}};
    return absl::OkStatus();
  }

  // What a rebalance is asked to sort by, or else what the table is.
  std::string Order() const {
    const std::string asked = PropertyIgnoreCase(request_.properties, kRebalanceOrderProperty);
    return asked.empty() ? PropertyIgnoreCase(request_.properties, kClusterByProperty) : asked;
  }

  // After the stripes are planned.
  absl::Status PlanRebalance() {
    Rebalancing& rebalancing = rows_.rebalancing;
    rebalancing.write_id = plan_.highest_write_id.value();
    // Hive skips rows of an aborted write id even in a base.
    while (request_.write_id.is_none() &&
           !request_.write_ids.IsValid(WriteId(rebalancing.write_id)))
      --rebalancing.write_id;
    SKEP_ASSIGN_OR_RETURN(const auto target, TargetFileSizeOf(request_.properties));
    const int64_t files = target ? plan_.bytes.total / *target + 1 : std::ssize(plan_.buckets);
    rebalancing.buckets = request_.rebalance_buckets > 0
                              ? request_.rebalance_buckets
                              : static_cast<int32_t>(std::min<int64_t>(files, acid::kMaxBuckets));
    if (Order().empty()) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(rebalancing.order, ParseRowOrder(Order(), request_.columns));
    rebalancing.scratch_dir = installer_->scratch_dir();
    return absl::OkStatus();
  }

  absl::Status PlanRows() {
    merge_ = {.columns = request_.columns,
              .matching = ColumnMatchingOf(FileFormat::kOrc, request_.properties),
              .dropped_columns = DroppedColumnsOf(request_.properties),
              .write_ids = request_.write_ids,
              .batch_rows = request_.batch_rows,
              .max_open_deletes = request_.max_open_deletes,
              .min_copy_bytes = request_.min_copy_bytes};
    merge_.write_ids.role = SnapshotRole::kReader;
    SKEP_ASSIGN_OR_RETURN(merge_.time_defaults, orc::TimeDefaultsOf(request_.properties));
    SKEP_ASSIGN_OR_RETURN(
        inputs_, CollectInputs(fs_, request_.directory, prepared_.inputs, merge_, runner_));
    SKEP_ASSIGN_OR_RETURN(upgrades_, PrepareUpgrade(request_, *inputs_));
    manifest_ = std::move(inputs_->manifest);
    SKEP_ASSIGN_OR_RETURN(merge_.orc, inputs_->format.Choose(request_.properties, /*may_copy=*/!upgrades_));
    SKEP_ASSIGN_OR_RETURN(schedule_, PlanStripes(fs_, merge_, runner_, &*inputs_, &plan_));
    merge_.orc = schedule_.orc;
    progress_ = {.buckets = plan_.buckets.size(), .bytes = {.total = plan_.bytes.total}};
    return plan_.type == CompactionType::kRebalance ? PlanRebalance() : absl::OkStatus();
  }

  absl::Status RunSteps() {
    if (inputs_) SKEP_RETURN_IF_ERROR(VerifyInputRows(fs_, request_, manifest_, *inputs_, runner_));
    SKEP_RETURN_IF_ERROR(Prepare());
    const TaskRunner few{std::min(runner_.threads, kMaxDeleteMergeThreads), runner_.poll};
    SKEP_RETURN_IF_ERROR(
        few.Run(plan_.buckets.size(), [this](const Task& task) { return GatherDeletes(task); }));
    SKEP_RETURN_IF_ERROR(is_insert_only() ? MergeFiles() : MergeRows());
    SKEP_RETURN_IF_ERROR(Seal());
    SKEP_RETURN_IF_ERROR(Verify());
    SKEP_RETURN_IF_ERROR(CheckSelectionUnchanged());
    return request_.install_later ? absl::OkStatus() : Install();
  }

  void Step(std::string_view step) const {
    if (request_.at_step) request_.at_step(step);
  }

  absl::Status Report() const {
    return request_.on_progress ? request_.on_progress(progress_) : absl::OkStatus();
  }

  std::string BuildDir(const std::string& output) const { return installer_->BuildDir(output); }
  bool is_insert_only() const { return request_.kind == TableKind::kInsertOnly; }
  bool is_major() const { return plan_.type != CompactionType::kMinor; }
  bool has_deletes() const {
    return inputs_ && std::ranges::any_of(inputs_->buckets, [](const auto& bucket) {
             return !bucket.second.deletes.empty();
           });
  }
  const std::string& insert_output() const { return is_major() ? plan_.base : plan_.delta; }
  int32_t BucketOf(const Task& task) const { return plan_.buckets[task.index].bucket; }

  absl::Status Prepare() {
    SKEP_RETURN_IF_ERROR(LogHiddenData(fs_, request_.directory));
    const bool sorts = !rows_.rebalancing.order.columns.empty();
    SKEP_RETURN_IF_ERROR(installer_->Begin(/*needs_scratch=*/has_deletes() || sorts || upgrades_));
    for (const std::string& name : prepared_.leftovers) {
      SKEP_RETURN_IF_ERROR(fs_.RemoveTree(fs::JoinPath(request_.directory, name)));
    }
    if (request_.needs_placeholder && is_major() && !prepared_.inputs.base) {
      SKEP_RETURN_IF_ERROR(table::AddPlaceholderBase(
          fs_, request_.directory, {.originals = prepared_.inputs.originals}));
    }
    const std::string dir = BuildDir(insert_output());
    if (request_.earlier) {
      SKEP_ASSIGN_OR_RETURN(finished_, TakeOverFiles(fs_, dir, *request_.earlier, runner_.poll));
      SKEP_RETURN_IF_ERROR(SkipFinished());
    }
    SKEP_RETURN_IF_ERROR(installer_->Create(insert_output()));
    if (keeps_checkpoint_ && !request_.earlier) {
      SKEP_RETURN_IF_ERROR(WriteCheckpoint(
          fs_, dir, {request_.id, request_.txn, plan_.highest_write_id, Fingerprint()}));
    }
    if (!is_major()) SKEP_RETURN_IF_ERROR(installer_->Create(plan_.delete_delta));
    Step(kStepPrepared);
    return absl::OkStatus();
  }

  // Their bytes are not part of the progress, so that its pace tells the time left.
  absl::Status SkipFinished() {
    std::erase_if(groups_, [&](const FileGroup& group) {
      if (finished_.contains(group.name)) progress_.bytes.total -= group.bytes;
      return finished_.contains(group.name);
    });
    std::erase_if(schedule_.pieces, [&](const Piece& piece) {
      if (!finished_.contains(acid::BucketFileName(piece.bucket))) return false;
      progress_.bytes.total -= piece.rewritten_bytes;
      for (const StripeRef& copy : piece.copies) progress_.bytes.total -= copy.stripe->bytes;
      return true;
    });
    for (const auto& [name, file] : finished_) {
      totals_ += {.bytes_written = file.size, .files_written = 1};
      if (file.checksum) checksums_[fs::JoinPath(insert_output(), name)] = *file.checksum;
    }
    Log(LogLevel::kInfo,
        "compaction.resumed",
        {{"compaction_id", request_.id.value()},
         {"files", totals_.files_written},
         {"bytes", totals_.bytes_written}});
    return Report();
  }

  absl::Status FinishFile(const std::string& name, std::optional<uint32_t> checksum = {}) {
    if (keeps_checkpoint_)
      SKEP_RETURN_IF_ERROR(MarkFinished(fs_, BuildDir(insert_output()), name, checksum));
    Step(kStepBucketMerged);
    return absl::OkStatus();
  }

  // Brings a bucket's delete events into one file: a minor's output, or what a major applies.
  absl::Status GatherDeletes(const Task& task) {
    const std::vector<SurveyedFile>& files = inputs_->buckets.at(BucketOf(task)).deletes;
    SKEP_ASSIGN_OR_RETURN(const KeyDigest valid,
                          ExpectedEvents(fs_, files, nullptr, merge_.write_ids, task.poll));
    std::optional<SurveyedFile> one;
    if (is_major() && files.size() == 1) {
      one = files.front();
    } else if (valid.count > 0) {
      const std::string path =
          fs::JoinPath(is_major() ? installer_->scratch_dir() : BuildDir(plan_.delete_delta),
                       acid::BucketFileName(BucketOf(task)));
      SKEP_ASSIGN_OR_RETURN(
          const table::SourceFile merged,
          MergeDeletes(fs_, files, path, installer_->scratch_dir(), merge_, task.poll));
      SKEP_ASSIGN_OR_RETURN(const KeyDigest written, WrittenEvents(fs_, merged, task.poll));
      SKEP_RETURN_IF_ERROR(VerifyOutput(path, written, valid));
      SKEP_ASSIGN_OR_RETURN(one, SurveyFile(fs_, merged, merge_.write_ids, task.poll));
    }
    return task.deliver([this, &files, one = std::move(one)]() mutable {
      RecordDeletes(files, std::move(one));
      return absl::OkStatus();
    });
  }

  void RecordDeletes(const std::vector<SurveyedFile>& files, std::optional<SurveyedFile> merged) {
    for (const SurveyedFile& file : files) {
      totals_ += {.deletes_read = file.valid.count + file.invalid, .deletes_aborted = file.invalid};
      for (const SurveyedStripe& stripe : file.stripes) progress_.bytes.rewritten += stripe.bytes;
    }
    if (!merged) return;
    if (is_major()) {
      const int32_t bucket = merged->source.bucket;
      merged->source.tail.reset();
      rows_.deletes.emplace(bucket, *std::move(merged));
    } else {
      totals_ += {.deletes_written = merged->valid.count,
                  .bytes_written = static_cast<int64_t>(merged->source.tail->file_length),
                  .files_written = 1};
      NoteChecksum(plan_.delete_delta, merged->source.path, *merged->source.tail);
    }
  }

  // A file without a recorded checksum is decoded by the scrub, or before its inputs are deleted.
  void NoteChecksum(const std::string& output, const std::string& path, const orc::Tail& tail) {
    if (std::ranges::any_of(tail.stripes, &orc::Stripe::undecoded)) return;
    if (tail.checksum) checksums_[fs::JoinPath(output, fs::BaseName(path))] = *tail.checksum;
  }

  // Each file is verified as it is written. The plan has no buckets, so Verify has nothing to do.
  absl::Status MergeFiles() {
    const std::string dir = BuildDir(insert_output());
    for (FileGroup& group : groups_) {
      SKEP_RETURN_IF_ERROR(VerifyInputFiles(fs_, request_, manifest_, group, runner_.poll));
      SKEP_ASSIGN_OR_RETURN(const int64_t bytes,
                            WriteFileGroup(checksumming_, *format_, group, dir, runner_.poll));
      std::optional<uint32_t> written =
          FindChecksum(checksumming_.ChecksumsOf(dir, {{group.name, bytes}}), group.name);
      // As in NoteChecksum.
      if (group.is_copy() && !group.expected && request_.format == FileFormat::kOrc)
        written.reset();
      if (written) checksums_[fs::JoinPath(insert_output(), group.name)] = *written;
      totals_ += {.bytes_written = bytes, .files_written = 1};
      (group.is_copy() ? progress_.bytes.copied : progress_.bytes.rewritten) += group.bytes;
      SKEP_RETURN_IF_ERROR(FinishFile(group.name, written));
    }
    return Report();
  }

  absl::Status MergeRows() {
    rows_.directory = BuildDir(insert_output());
    rows_.poll = runner_.poll;
    rows_.on_written = [this](const CompactionBytes& bytes, int64_t rows) {
      progress_.bytes.copied += bytes.copied;
      progress_.bytes.rewritten += bytes.rewritten;
      progress_.events_read += rows;
    };
    rows_.on_bucket_done = [this](int32_t bucket) {
      return FinishFile(acid::BucketFileName(bucket));
    };
    if (upgrades_) {
      SKEP_ASSIGN_OR_RETURN(
          upgraded_,
          UpgradeRows(fs_, *inputs_, schedule_, merge_, rows_, installer_->scratch_dir()));
      totals_ += upgraded_.totals;
      return Report();
    }
    SKEP_ASSIGN_OR_RETURN(const MergeTotals written, WriteRows(fs_, schedule_, merge_, rows_));
    totals_ += written;
    return Report();
  }

  absl::Status MarkOrder() {
    const std::string base = BuildDir(plan_.base);
    const bool rebalances = plan_.type == CompactionType::kRebalance;
    if (rebalances)
      SKEP_RETURN_IF_ERROR(fs::WriteSmallFile(fs_, fs::JoinPath(base, acid::kRebalanceFile), ""));
    if (Order().empty()) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(
        const double share,
        rebalances ? 1 : SortedShare(fs_, request_.directory, prepared_.inputs, Order()));
    return share > 0 ? NoteSortedShare(fs_, base, Order(), share) : absl::OkStatus();
  }

  // Decides which outputs there are (OUT-4, OUT-6), marks them and makes them durable in place.
  absl::Status Seal() {
    if (!is_major() && totals_.deletes_written > 0) names_.push_back(plan_.delete_delta);
    // A base hides history also without rows. A delta without rows stands for inputs that had
    // nothing valid: without it they would stay for ever.
    const bool has_rows = totals_.rows_written > 0 || !finished_.empty();
    if (is_major() || has_rows || names_.empty()) names_.push_back(insert_output());
    table::Manifest manifest = manifest_;
    manifest.merge(prepared_.empty_originals);
    if (is_major()) SKEP_RETURN_IF_ERROR(MarkOrder());
    for (const std::string& name : names_) {
      const std::string dir = BuildDir(name);
      const std::array<Action, 3> writes = {
          [&] {
            return fs::WriteSmallFile(fs_, fs::JoinPath(dir, acid::kAcidVersionFile), kAcidVersion);
          },
          [&] { return table::WriteManifest(fs_, dir, manifest); },
          [&] { return table::WriteOutputList(fs_, dir); }};
      SKEP_RETURN_IF_ERROR(
          ParallelFor(fs::RequestLimit(dir), writes.size(), [&](size_t i) { return writes[i](); }));
    }
    if (is_major() && totals_.files_written == 0) {
      SKEP_RETURN_IF_ERROR(
          fs::WriteSmallFile(fs_, fs::JoinPath(BuildDir(plan_.base), acid::kEmptyBaseFile), ""));
    }
    if (is_major() && !request_.waits_for_commit()) {
      SKEP_RETURN_IF_ERROR(
          fs::WriteSmallFile(fs_,
                             fs::JoinPath(BuildDir(plan_.base), acid::kMetadataFile),
                             CompactedBaseMetadata(plan_.txn)));
    }
    Step(kStepSealed);
    return absl::OkStatus();
  }

  absl::StatusOr<KeyDigest> ExpectedRows(const Task& task) {
    const int32_t bucket = BucketOf(task);
    if (upgrades_) return upgraded_.expected.at(bucket);
    return ExpectedEvents(fs_,
                          inputs_->buckets.at(bucket).inserts,
                          rows_.DeletesOf(bucket),
                          merge_.write_ids,
                          task.poll);
  }

  absl::StatusOr<KeyDigest> ReadBack(int32_t bucket, const Task& task) {
    table::SourceFile file{.path = rows_.PathOf(bucket), .bucket = bucket};
    fs::CachingFileSystem cached(fs_);
    fs::FileSystem& fs = fs::IsUri(file.path) ? cached : fs_;
    if (fs::IsUri(file.path))
      FetchStripeFooters(cached, file.path).IgnoreError();  // the reader reports it
    SKEP_ASSIGN_OR_RETURN(const KeyDigest written, WrittenEvents(fs, file, task.poll));
    if (written.count == 0) return written;
    SKEP_RETURN_IF_ERROR(LoadTail(fs, &file));
    SKEP_RETURN_IF_ERROR(task.deliver([this, file] {
      NoteChecksum(insert_output(), file.path, *file.tail);
      return absl::OkStatus();
    }));
    return written;
  }

  // Delete files have been verified by GatherDeletes.
  absl::Status Verify() {
    const bool rebalances = plan_.type == CompactionType::kRebalance;
    const size_t inputs = plan_.buckets.size();
    const size_t outputs = rebalances ? rows_.rebalancing.buckets : inputs;
    const auto bucket_of = [&](size_t output) {
      return rebalances ? static_cast<int32_t>(output) : plan_.buckets[output].bucket;
    };
    std::vector<KeyDigest> digests(inputs + outputs);
    SKEP_RETURN_IF_ERROR(runner_.Run(digests.size(), [&](const Task& task) -> absl::Status {
      const size_t i = task.index;
      SKEP_ASSIGN_OR_RETURN(
          digests[i], i < inputs ? ExpectedRows(task) : ReadBack(bucket_of(i - inputs), task));
      return absl::OkStatus();
    }));
    int64_t live = 0;
    for (size_t i = 0; i < inputs; ++i) live += digests[i].count;
    for (size_t i = 0; i < outputs; ++i) {
      const KeyDigest expected =
          rebalances ? KeyDigest::Of(rows_.rebalancing.RowsOf(bucket_of(i), live)) : digests[i];
      SKEP_RETURN_IF_ERROR(VerifyOutput(rows_.PathOf(bucket_of(i)), digests[inputs + i], expected));
    }
    Step(kStepVerified);
    return absl::OkStatus();
  }

  // The output would hide whatever the first listing missed.
  absl::Status CheckSelectionUnchanged() {
    SKEP_ASSIGN_OR_RETURN(const Prepared now, LookAndPlan(fs_, request_));
    SKEP_RETURN_IF_ERROR(
        CheckInputsUnchanged(fs_, request_.directory, now.inputs, manifest_, runner_));
    // A straddling batch that has appeared lowers the id; one that is gone does no harm.
    const bool same =
        now.plan.inputs == plan_.inputs && now.plan.highest_write_id >= plan_.highest_write_id;
    return same ? absl::OkStatus() : InputChanged(request_.directory);
  }

  // Neither half of a pair counts before the transaction commits, and it commits only after both.
  absl::Status Install() {
    SKEP_RETURN_IF_ERROR(Report());  // the last chance to stop an output with a Hive 3 name
    SKEP_RETURN_IF_ERROR(
        installer_->Install(names_, [this] { Step(kStepDeleteDeltaInstalled); }, runner_.poll));
    Step(kStepInstalled);
    installer_->Tidy();
    Step(kStepTidied);
    return absl::OkStatus();
  }

  fs::FileSystem& fs_;
  table::ChecksummingFileSystem checksumming_;  // for the outputs of an insert-only table
  const CompactionRequest& request_;
  std::unique_ptr<Installer> installer_;
  const TaskRunner runner_;
  Prepared prepared_;
  Plan& plan_ = prepared_.plan;
  table::Manifest manifest_;
  std::unique_ptr<format::DataFormat> format_;  // of an insert-only table
  std::vector<FileGroup> groups_;
  MergeOptions merge_;
  std::optional<Inputs> inputs_;
  Schedule schedule_;
  RowOutputOptions rows_;
  bool upgrades_ = false;  // from the first layout
  UpgradedRows upgraded_;
  CompactionProgress progress_;
  MergeTotals totals_;
  bool keeps_checkpoint_ = false;
  FinishedFiles finished_;          // by earlier attempts
  std::vector<std::string> names_;  // outputs that will be installed, in order
  FileChecksums checksums_;         // of their files
};

}  // namespace

absl::StatusOr<Plan> PlanCompaction(fs::FileSystem& fs, const CompactionRequest& request) {
  return Job(fs, request).DryRun();
}

absl::StatusOr<CompactionResult> RunCompaction(fs::FileSystem& fs,
                                               const CompactionRequest& request) {
  if (!request.earlier) {
    Job job(fs, request);
    SKEP_RETURN_IF_ERROR(job.PlanWork());
    return job.Run();
  }
  CompactionRequest next = request;
  next.write_ids.ids.CutAt(
      std::min(request.write_ids.ids.high, request.earlier->highest_write_id.value()));
  absl::Status planned;
  if (Job job(fs, next); (planned = job.PlanWork()).ok() && job.CanResume()) return job.Run();
  // An outage, or being stopped while planning, says nothing against the checkpoint.
  if (fs::FaultOf(planned) == fs::StorageFault::kUnreachable) return planned;
  if (request.on_progress) SKEP_RETURN_IF_ERROR(request.on_progress({}));
  SKEP_RETURN_IF_ERROR(SweepTemporary(fs, request.directory, {&request.earlier->txn, 1}).status());
  next.write_ids = request.write_ids;
  next.earlier.reset();
  return RunCompaction(fs, next);
}

absl::Status InstallCompaction(fs::FileSystem& fs,
                               const CompactionRequest& request,
                               const CompactionResult& result) {
  return Job(fs, request).InstallBuilt(result);
}

}  // namespace skep::compact
