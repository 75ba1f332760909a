#include "server/duties/checks/file_audit.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "server/duties/abandoned_work.h"
#include "server/duties/ask.h"
#include "server/duties/checks/foreign_directories.h"
#include "server/duties/table_facts.h"
#include "server/state/compaction/compactions.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/place.h"
#include "storage/model/properties/stream_positions.h"
#include "storage/table/open_partition.h"
#include "storage/table/record/acceptance.h"
#include "storage/table/scan_options.h"
#include "storage/table/source_errors.h"
#include "storage/table/sources.h"

namespace skep::duties {
namespace {

// Lists only the directories that may have unrecorded files, and takes the others from the record.
absl::StatusOr<FileSizes> ListUnrecordedFiles(fs::FileSystem& fs,
                                              const std::string& dir,
                                              TableKind kind,
                                              const FileSizes& recorded,
                                              acid::Selection selection) {
  FileSizes trusted;
  const auto trust = [&](const acid::AcidDir& chosen) {
    FileSizes files = table::FilesUnder(recorded, chosen.name.name);
    if (files.empty() || acid::IsStreamingDelta(chosen.name)) return false;
    trusted.merge(files);
    return true;
  };
  if (selection.base && trust(*selection.base)) selection.base.reset();
  std::erase_if(selection.deltas, trust);
  SKEP_ASSIGN_OR_RETURN(FileSizes found, table::ListDataFiles(fs, dir, selection, kind));
  found.merge(trusted);
  return found;
}

// Recorded directories that the snapshot does not read stay on record while they exist.
void MatchDirectory(const FileSizes& recorded,
                    const acid::Selection& selection,
                    const FileSizes& found,
                    state::RecordUpdate& update) {
  std::set<std::string_view> unread;
  for (const acid::Judged& judged : selection.judged) {
    if (judged.verdict != acid::Verdict::kChosen) unread.insert(judged.name);
  }
  for (const auto& [path, size] : recorded) {
    if (found.contains(path) || unread.contains(table::DirectoryOfFile(path))) continue;
    update.erase.push_back(path);
  }
  update.put = found;
  std::erase_if(update.put, [&](const auto& file) {
    const auto known = recorded.find(file.first);
    return known != recorded.end() && known->second == file.second;
  });
}

// The entries that an intact partition no longer needs: those of a compaction that was undone, and
// those that were cleaned while the record could not follow, as before a restore.
void EraseOutdatedEntries(const FileRecord& record,
                          const acid::Listing& listing,
                          const WriteIdSnapshot& write_ids,
                          const acid::Visibility& visibility,
                          state::RecordUpdate& update) {
  const FileSizes& recorded = record.files;
  const acid::Listing complete = table::WithRecordedFiles(listing, recorded, write_ids);
  std::set<std::string_view> gone;
  for (size_t i = listing.dirs.size(); i < complete.dirs.size(); ++i) {
    gone.insert(complete.dirs[i].name.name);
  }
  for (size_t i = listing.originals.size(); i < complete.originals.size(); ++i) {
    gone.insert(complete.originals[i].relative_path);
  }
  if (gone.empty()) return;
  const auto selection = acid::SelectDirectories(complete, write_ids, visibility);
  if (!selection.ok()) return;
  for (const auto& [name, verdict, because] : selection->judged) {
    if (!gone.contains(name)) continue;
    const auto own = recorded.find(name + "/");
    const bool undone =
        verdict == acid::Verdict::kChosen && own != recorded.end() && own->second > 0;
    const bool cleaned = verdict == acid::Verdict::kObsolete && !record.unrecorded.empty();
    if (!undone && !cleaned) continue;
    for (const auto& [path, size] : table::FilesUnder(recorded, name)) {
      update.erase.push_back(path);
      if (undone) update.undone.insert(path);
    }
  }
}

// What was replaced before the server first saw it. Earlier versions of the table need it.
absl::StatusOr<FileSizes> ListUnrecordedObsolete(fs::FileSystem& fs,
                                                 const std::string& dir,
                                                 TableKind kind,
                                                 const FileRecord& record,
                                                 const acid::Listing& listing,
                                                 const acid::Selection& selection) {
  const auto is_new = [&](const std::string& name, int64_t first, int64_t last) {
    return record.unrecorded.CountWithin(first, last) > 0 &&
           std::ranges::binary_search(selection.obsolete, name) &&
           (table::FilesUnder(record.files, name).empty() || table::MayGrow(kind, name + "/"));
  };
  acid::Selection unseen;
  for (const acid::AcidDir& one : listing.dirs) {
    if (is_new(one.name.name, one.name.min_write_id, one.name.max_write_id))
      unseen.deltas.push_back(one);
  }
  for (const acid::OriginalFile& file : listing.originals) {
    if (file.size > 0 && is_new(file.relative_path, 0, 0)) unseen.originals.push_back(file);
  }
  absl::StatusOr<FileSizes> files = table::ListDataFiles(fs, dir, unseen, kind);
  // The cleaner records them before it removes any.
  if (absl::IsNotFound(files.status()) ||
      ReasonOf(files.status()) == ErrorReason::kNotEnoughHistory)
    return FileSizes();
  return files;
}

// Creating the table's own directory would make an unmounted warehouse look empty.
absl::Status CreatePartitionDirectory(fs::FileSystem& fs,
                                      const TableRow& table,
                                      const std::string& dir) {
  SKEP_RETURN_IF_ERROR(table::MissingIfNotFound(fs.Stat(table.location).status(), table.location));
  return fs.CreateDirectories(dir);
}

// Whether the partitions may have changed since an audit at `seq` that is to be accepted. Fails
// while one is being compacted: the output would have the rows and row numbers from before.
absl::StatusOr<bool> ChangedSince(const state::State& state,
                                  const TableRow& table,
                                  const std::vector<PartitionAudit>& audits,
                                  CommitSeq seq) {
  bool changed = state.files().LastRowChange(table.id) > seq;
  for (const PartitionAudit& audit : audits) {
    if (audit.problems.empty()) continue;
    changed |= audit.output_may_appear;
    const std::string& partition = audit.update.partition;
    for (const CompactionRow& row : state.compactions().List(
             {.table = table.name, .partition = partition, .limit = INT32_MAX})) {
      changed |= row.published_seq > seq;
      if (row.state != CompactionState::kWorking) continue;
      return MakeError(ErrorReason::kOperationNotAllowed,
                       fmt::format("compaction {0} of {1} is running; wait for it or run `skepctl "
                                   "cancel compaction {0}`, and try again",
                                   row.id.value(),
                                   ObjectName(table.name, partition)),
                       {{"table", table.name.ToString()}, {"operation", "accept files"}});
    }
  }
  return changed;
}

// Keeps itself alive through its callbacks.
class FileAudit : public std::enable_shared_from_this<FileAudit> {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<AuditReport>)>;

  FileAudit(
      CommandPort& port, Executor& executor, fs::FileSystem& fs, AuditRequest request, Done done)
      : port_(port),
        executor_(executor),
        fs_(fs),
        request_(std::move(request)),
        done_(std::move(done)) {}

  void NextBatch() {
    constexpr size_t kPartitionsPerBatch = 100;
    const std::vector<std::string>& all = request_.partitions;
    if (next_ == all.size()) return done_(std::move(report_));
    std::vector<std::string> names;
    while (next_ < all.size() && names.size() < kPartitionsPerBatch) names.push_back(all[next_++]);
    Fetch(std::move(names), 1);
  }

 private:
  struct Batch {
    state::TableView view;
    std::vector<FileRecord> records;
    std::set<std::string> damaged;
  };

  void Fetch(std::vector<std::string> names, int attempt) {
    Ask<Batch>(
        port_,
        executor_,
        [table = request_.table, names = std::move(names)](
            state::State& state, state::Now, state::Unit&) -> absl::StatusOr<Batch> {
          Batch batch{.damaged = state.files().DamagedPartitions(table)};
          SKEP_ASSIGN_OR_RETURN(batch.view, state.catalog().View(table));
          for (const std::string& name : names) {
            SKEP_ASSIGN_OR_RETURN(batch.records.emplace_back(),
                                  state.files().RecordOf(table, name));
          }
          return batch;
        },
        [self = shared_from_this(), attempt](absl::StatusOr<Batch> batch) {
          if (!batch.ok()) return self->done_(batch.status());
          self->Examine(*std::move(batch), attempt);
        });
  }

  void Examine(Batch batch, int attempt) {
    std::vector<PartitionAudit> audits;
    for (const FileRecord& record : batch.records) {
      if (request_.stop && request_.stop()) {
        return done_(absl::CancelledError("the audit was interrupted"));
      }
      const std::string& name = record.partition;
      const bool was_damaged = batch.damaged.contains(name);
      AuditMode mode = request_.mode;
      if (mode == AuditMode::kRecord && request_.verify.contains(name)) mode = AuditMode::kVerify;
      if (mode != AuditMode::kAccept && was_damaged) mode = AuditMode::kOpen;
      if (mode == AuditMode::kRecord && record.unrecorded.empty()) continue;
      absl::StatusOr<PartitionAudit> audit =
          AuditPartition(fs_, batch.view, record, mode, request_.planned);
      if (!audit.ok()) {
        GiveUp(name, audit.status());
        continue;
      }
      if (audit->listing.dirs.empty() && audit->listing.originals.empty()) {
        report_.unseen.insert(name);
      }
      const state::RecordUpdate& update = audit->update;
      if (was_damaged || audit->may_be_foreign || !audit->problems.empty() || !update.put.empty() ||
          !update.erase.empty()) {
        audits.push_back(*std::move(audit));
      }
    }
    if (audits.empty()) return NextBatch();
    Apply(std::move(batch), std::move(audits), attempt);
  }

  // A problem counts only if the cleaner has removed nothing that the snapshot could read, and
  // no other audit has found the partition repaired meanwhile.
  void Apply(Batch batch, std::vector<PartitionAudit> examined, int attempt) {
    const auto audits = std::make_shared<const std::vector<PartitionAudit>>(std::move(examined));
    const CommitSeq seq = batch.view.write_ids.seq;
    const TableRow listed = batch.view.table;
    const std::set<std::string> known = batch.damaged;
    const bool accepts = request_.mode == AuditMode::kAccept;
    Ask<bool>(
        port_,
        executor_,
        [listed, accepts, seq, audits, known, user = request_.user](
            state::State& state, state::Now time, state::Unit& unit) -> absl::StatusOr<bool> {
          SKEP_ASSIGN_OR_RETURN(const state::TableView now, state.catalog().View(listed.id));
          for (const PartitionAudit& audit : *audits)
            SKEP_RETURN_IF_ERROR(
                SuspendIfAhead(state, listed, audit.update.partition, audit.listing));
          SKEP_ASSIGN_OR_RETURN(const bool changed,
                                accepts ? ChangedSince(state, now.table, *audits, seq) : false);
          const std::set<std::string> still = state.files().DamagedPartitions(listed.id);
          bool stale = changed || now.table.cleaned_seq > seq;
          for (const PartitionAudit& one : *audits)
            stale |= known.contains(one.update.partition) && !still.contains(one.update.partition);
          for (const PartitionAudit& audit : *audits) {
            if (!stale || audit.problems.empty())
              state.files().UpdateRecord(audit.update, time, unit, user);
          }
          return stale;
        },
        [self = shared_from_this(), batch = std::move(batch), audits, attempt](
            const absl::StatusOr<bool>& stale) {
          if (!stale.ok()) return self->done_(stale.status());
          std::vector<std::string> again;
          for (const PartitionAudit& audit : *audits) {
            if (audit.problems.empty()) continue;
            if (*stale) {
              again.push_back(audit.update.partition);
            } else {
              self->Report(batch, audit);
            }
          }
          self->Retry(std::move(again), attempt);
        });
  }

  void Retry(std::vector<std::string> names, int attempt) {
    constexpr int kMaxAttempts = 5;
    if (!names.empty() && attempt < kMaxAttempts) return Fetch(std::move(names), attempt + 1);
    for (const std::string& name : names) {
      GiveUp(name,
             MakeError(ErrorReason::kStoreBusy,
                       "the table is being cleaned or changed, so its files cannot be verified"));
    }
    NextBatch();
  }

  void Report(const Batch& batch, const PartitionAudit& audit) {
    const TableRow& table = batch.view.table;
    const std::string& partition = audit.update.partition;
    const std::string dir = PartitionDirectory(table.location, partition);
    const bool accepted = request_.mode == AuditMode::kAccept;
    if (!accepted) report_.unseen.insert(partition);
    for (const table::FileProblem& problem : audit.problems) {
      const AuditReport::Problem entry{problem.kind,
                                       partition,
                                       fs::JoinPath(dir, problem.path),
                                       MessageOf(problem.ToStatus(dir, table.name, partition))};
      if (accepted) Log(LogLevel::kWarn, "files.accepted", {{"path", entry.path}});
      ++report_.problem_count;
      if (report_.problems.size() < AuditReport::kMaxProblems) report_.problems.push_back(entry);
    }
    if (accepted || batch.damaged.contains(partition)) return;
    Log(LogLevel::kError,
        "files.damaged",
        {{"table", ObjectName(table.name, partition)},
         {"error", MessageOf(audit.update.damage.value_or(absl::OkStatus()))}});
  }

  void GiveUp(const std::string& partition, const absl::Status& why) {
    report_.unseen.insert(partition);
    report_.unreadable.Update(why);
  }

  CommandPort& port_;
  Executor& executor_;
  fs::FileSystem& fs_;
  const AuditRequest request_;
  Done done_;
  size_t next_ = 0;  // in request_.partitions
  AuditReport report_;
};

// Only reading such a file again can clear it, which is left to content_audit.h and the scrub.
void AddKnownDamage(fs::FileSystem& fs,
                    const TableRow& table,
                    const FileRecord& record,
                    const FileSizes& found,
                    PartitionAudit& audit) {
  const std::string dir = PartitionDirectory(table.location, record.partition);
  for (const std::string& path : record.damaged) {
    if (!found.contains(path)) continue;
    audit.problems.push_back(table::ChangedFile(fs, dir, path, found.at(path)));
    audit.update.damage = audit.problems.front().ToStatus(dir, table.name, record.partition);
  }
}

// Adds a reader's refusal as a problem, if it blames the directory.
absl::Status AskReader(fs::FileSystem& fs,
                       const state::TableView& view,
                       const FileRecord& record,
                       PartitionAudit& audit) {
  const TableRow& table = view.table;
  const std::string dir = PartitionDirectory(table.location, record.partition);
  SKEP_ASSIGN_OR_RETURN(table::ScanOptions options, table::ScanOptionsFor(table));
  options.record = record;
  absl::Status refusal =
      table::OpenPartition(
          fs, dir, view.write_ids, VisibilityOf(table, view.txns), std::move(options))
          .scan.status();
  // A file that is gone may be the work of the cleaner, like any other problem.
  if (!table::IsDamage(refusal) && ReasonOf(refusal) != ErrorReason::kNotEnoughHistory)
    return refusal;
  audit.problems.push_back(table::UnreadableFile(dir, refusal));
  audit.update.damage = audit.problems.front().ToStatus(dir, table.name, record.partition);
  return absl::OkStatus();
}

absl::Status PrepareAcceptance(fs::FileSystem& fs,
                               const TableRow& table,
                               const PartitionAudit& audit,
                               bool is_present,
                               const std::vector<std::string>& planned) {
  const std::string dir = PartitionDirectory(table.location, audit.update.partition);
  for (const table::FileProblem& problem : audit.problems) {
    const auto has_it = [&](const std::string& path) {
      return HasPathPrefix("/" + problem.path, "/" + path);
    };
    if (planned.empty() && !problem.CanBeAccepted())
      return table::RefuseAcceptance(problem, dir, table.name, audit.update.partition);
    if (!planned.empty() && std::ranges::none_of(planned, has_it))
      return problem.ToStatus(dir, table.name, audit.update.partition);
  }
  return is_present ? absl::OkStatus() : CreatePartitionDirectory(fs, table, dir);
}

// The stream would go on committing rows to the file that it has open, wherever that is now.
absl::Status CheckNoOpenBatch(const state::TableView& view, const PartitionAudit& audit) {
  const IdSet open = IdSet::Of(view.write_ids.ids.open);
  const std::string dir = PartitionDirectory(view.table.location, audit.update.partition);
  for (const table::FileProblem& problem : audit.problems) {
    const auto name =
        acid::ParseDirName(problem.path.substr(0, problem.path.find('/'))).value_or(std::nullopt);
    if (name && acid::IsStreamingDelta(*name) &&
        open.CountWithin(name->min_write_id, name->max_write_id) > 0)
      return OpenBatchError(view.table.name, fs::JoinPath(dir, problem.path));
  }
  return absl::OkStatus();
}

// Accepting ends the history, and readers would still refuse a copy of another file.
absl::Status CheckAdditions(fs::FileSystem& fs,
                            const TableRow& table,
                            const acid::Selection& selection,
                            const PartitionAudit& audit) {
  using Problem = table::FileProblem;
  if (table.kind != TableKind::kFullAcid ||
      std::ranges::count(audit.problems, Problem::Kind::kUnexpected, &Problem::kind) == 0)
    return absl::OkStatus();
  const std::string& partition = audit.update.partition;
  const absl::Status refusal =
      table::CollectSources(fs, PartitionDirectory(table.location, partition), selection).status();
  if (!table::IsDamage(refusal)) return absl::OkStatus();
  return table::WithRepair(
      Annotate(refusal, "the new files are not accepted"), table.name, partition);
}

// Makes the record match the files that were `found`.
absl::Status Accept(fs::FileSystem& fs,
                    const state::TableView& view,
                    const FileRecord& record,
                    const acid::Selection& selection,
                    FileSizes& found,
                    bool is_present,
                    const std::vector<std::string>& planned,
                    PartitionAudit& audit) {
  const TableRow& table = view.table;
  SKEP_RETURN_IF_ERROR(CheckNoOpenBatch(view, audit));
  SKEP_RETURN_IF_ERROR(PrepareAcceptance(fs, table, audit, is_present, planned));
  if (planned.empty()) SKEP_RETURN_IF_ERROR(CheckAdditions(fs, table, selection, audit));
  table::AddFingerprints(fs, PartitionDirectory(table.location, record.partition), found);
  MatchDirectory(record.files, selection, found, audit.update);
  audit.update.rows_changed = true;
  audit.update.restores_inputs = !planned.empty();
  audit.update.damage = absl::OkStatus();
  return absl::OkStatus();
}

absl::StatusOr<PartitionAudit> AuditNames(fs::FileSystem& fs,
                                          const state::TableView& view,
                                          const FileRecord& record,
                                          AuditMode mode,
                                          const std::vector<std::string>& planned) {
  const TableRow& table = view.table;
  const std::string dir = PartitionDirectory(table.location, record.partition);
  const acid::Visibility visibility = VisibilityOf(table, view.txns);
  PartitionAudit audit{.update = {.table = table.id, .partition = record.partition}};
  // A worker that stalled and lost its claim could still rename an output with a Hive 3 name.
  if (mode == AuditMode::kAccept)
    audit.output_may_appear = !RemoveAbandonedWork(fs, dir, view.txns);
  absl::StatusOr<acid::Listing> listed = table::ListDirectory(fs, dir);
  const bool is_present = !absl::IsNotFound(listed.status());
  SKEP_ASSIGN_OR_RETURN(audit.listing, is_present ? std::move(listed) : acid::Listing());
  audit.may_be_foreign = MayBeForeign(view, audit.listing);
  SKEP_ASSIGN_OR_RETURN(const acid::Selection selection,
                        acid::SelectDirectories(audit.listing, view.write_ids, visibility));
  SKEP_ASSIGN_OR_RETURN(FileSizes found,
                        mode == AuditMode::kRecord
                            ? ListUnrecordedFiles(fs, dir, table.kind, record.files, selection)
                            : table::ListDataFiles(fs, dir, selection, table.kind));
  table::FileComparison comparison = table::CompareWithRecord(
      fs, dir, table.kind, record, audit.listing, selection, found, view.write_ids, visibility);
  audit.problems = std::move(comparison.problems);
  state::RecordUpdate& update = audit.update;
  if (audit.problems.empty()) {
    update.put = std::move(comparison.unrecorded);
    SKEP_ASSIGN_OR_RETURN(
        FileSizes obsolete,
        ListUnrecordedObsolete(fs, dir, table.kind, record, audit.listing, selection));
    update.put.merge(obsolete);
    table::AddFingerprints(fs, dir, update.put);
    EraseOutdatedEntries(record, audit.listing, view.write_ids, visibility, update);
    if (mode != AuditMode::kRecord) update.damage = absl::OkStatus();
    if (mode == AuditMode::kVerify || mode == AuditMode::kOpen)
      AddKnownDamage(fs, table, record, found, audit);
  } else if (mode == AuditMode::kAccept) {
    SKEP_RETURN_IF_ERROR(Accept(fs, view, record, selection, found, is_present, planned, audit));
  } else {
    update.damage = audit.problems.front().ToStatus(dir, table.name, record.partition);
  }
  return audit;
}

}  // namespace

absl::StatusOr<PartitionAudit> AuditPartition(fs::FileSystem& fs,
                                              const state::TableView& view,
                                              const FileRecord& record,
                                              AuditMode mode,
                                              const std::vector<std::string>& planned) {
  absl::StatusOr<PartitionAudit> audit = AuditNames(fs, view, record, mode, planned);
  if (mode != AuditMode::kOpen) return audit;
  if (table::IsDamage(audit.status()))
    audit = PartitionAudit{.update = {.table = view.table.id, .partition = record.partition}};
  if (audit.ok() && audit->problems.empty())
    SKEP_RETURN_IF_ERROR(AskReader(fs, view, record, *audit));
  return audit;
}

void AuditFiles(CommandPort& port,
                Executor& executor,
                fs::FileSystem& fs,
                AuditRequest request,
                absl::AnyInvocable<void(absl::StatusOr<AuditReport>)> done) {
  std::make_shared<FileAudit>(port, executor, fs, std::move(request), std::move(done))->NextBatch();
}

}  // namespace skep::duties
