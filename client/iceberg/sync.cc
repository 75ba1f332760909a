#include "client/iceberg/sync.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "client/iceberg/catalog.h"
#include "client/iceberg/copies.h"
#include "client/iceberg/metadata/table_metadata.h"
#include "client/iceberg/partition_sync.h"
#include "client/iceberg/snapshots.h"
#include "client/iceberg/target.h"
#include "client/iceberg/verify.h"
#include "client/session/session_clock.h"
#include "client/table/copy_source.h"
#include "client/table/warehouse_check.h"
#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/permissions.h"
#include "storage/model/errors.h"

namespace skep::iceberg {
namespace {

// Within the three days after which AWS removes a file that no snapshot refers to.
constexpr int64_t kStateLifetimeMs = int64_t{24} * 60 * 60 * 1000;
constexpr int kMostAttempts = 3;

class Syncer {
 public:
  Syncer(client::Session& session, fs::FileSystem& fs, const SyncOptions& options)
      : session_(session),
        fs_(fs),
        options_(options),
        catalog_(OpenCatalog(session, options)),
        losses_(options.dry_run ? LossLedger::AcceptingAll() : LossLedger(options.accepted)) {}

  absl::StatusOr<SyncResult> Run() {
    // The target is read first, so that a sync that commits in between cannot be overwritten with
    // an older snapshot.
    SKEP_ASSIGN_OR_RETURN(const std::optional<CatalogEntry> entry, catalog_->Find());
    SKEP_ASSIGN_OR_RETURN(const auto reading,
                          session_.Begin({.mode = client::TransactionMode::kReadOnly,
                                          .agent = kSyncAgent,
                                          .lease = std::chrono::seconds(60)}));
    SKEP_ASSIGN_OR_RETURN(source_,
                          Source::Open(reading->core(), fs_, options_.source, options_.warn));
    SKEP_ASSIGN_OR_RETURN(target_, OpenTarget(session_, *source_, options_, *catalog_, entry));
    if (!target_.committed.empty())
      result_.metadata_location = entry.value_or(CatalogEntry()).metadata_location;
    now_ = client::ClockOf(session_).Now().time_since_epoch().count();
    SKEP_RETURN_IF_ERROR(ChooseSchema());
    planned_ = metadata_.PlanSnapshots();
    files().StartAttempt(after_.version);
    const absl::Status status = Publish();
    if (!status.ok() && !may_have_committed_) files().RemoveAttempt().IgnoreError();
    SKEP_RETURN_IF_ERROR(client::ReportIfDamaged(session_, source_->table(), status));
    options_.dry_run ? WarnOfPadding() : WarnIncrementalReaders();
    if (options_.verify && !options_.dry_run) SKEP_RETURN_IF_ERROR(VerifyOrWarn());
    reading->Commit().IgnoreError();  // it has only held the files
    result_.source_id = source_->table().id;
    result_.target = target_.rest != nullptr ? target_.rest->table() : options_.target;
    result_.losses = losses_.counts();
    result_.snapshot = metadata_.current_snapshot();
    return result_;
  }

  // Whether the commit has lost to another program, and not to another sync.
  bool met_other_writer() const { return met_other_writer_; }

 private:
  TargetFiles& files() const { return *target_.files; }

  // The files of all partitions share one directory.
  absl::Status LimitAccess() {
    if (options_.dry_run) return absl::OkStatus();
    std::vector<std::string> read = {source_->table().location};
    for (const SourcePartition& partition : source_->partitions()) {
      if (partition.files.empty()) continue;
      const table::SourceFile& file = partition.files[0].whole.file;
      read.push_back(file.dir ? PartitionDirectory(read[0], partition.name)
                              : fs::ParentPath(file.path));
    }
    return fs::LimitAccess(source_->fs(), files().location(), read);
  }

  absl::Status ChooseSchema() {
    const client::TableInfo& table = source_->table();
    after_ = before_;
    after_.source = options_.source.ToString();
    after_.source_id = table.id.value();
    ++after_.version;
    after_.copy_on_write = options_.copy_on_write.value_or(before_.copy_on_write);
    after_.schema =
        Evolve(before_.schema, source_->columns(), table.schema.partition_columns.size());
    if (!target_.committed.empty() &&
        PartitionFieldsJson(after_.schema) != PartitionFieldsJson(before_.schema))
      return RefuseTarget(options_,
                          "has other partition columns than its source; drop it, and sync again "
                          "with another --location");
    if (!target_.committed.empty() && after_.schema.fields == before_.schema.fields)
      return absl::OkStatus();
    // The type itself is lost, whatever the values are.
    for (const Column& column : source_->columns()) {
      if (HasKind(column.type, TypeKind::kUnion, TypeKind::kUnion))
        SKEP_RETURN_IF_ERROR(losses_.Note(column.name, Loss::kUnion, 0));
    }
    return absl::OkStatus();
  }

  SyncContext Context() {
    return {*source_,
            after_.schema,
            files(),
            losses_,
            options_.copy_orc && after_.schema.partition_columns == 0,
            options_.dry_run,
            planned_,
            before_.source_id == after_.source_id,
            after_.copy_on_write};
  }

  // Divides the threads among the partitions if there are enough of those, and else within each.
  absl::Status ForEachPartition(
      const std::vector<SourcePartition*>& partitions,
      const std::function<absl::Status(size_t, const TaskRunner&)>& visit) const {
    const size_t threads = SyncThreads();
    const bool many = partitions.size() >= 4 * threads;
    const TaskRunner outer{many ? threads : 1, options_.poll};
    return outer.Run(partitions.size(), [&](const Task& task) {
      return visit(task.index, {many ? 1 : threads, task.poll});
    });
  }

  void WarnOfPadding() const {
    for (const Column& column : source_->columns()) {
      if (!HasKind(column.type, TypeKind::kChar, TypeKind::kChar)) continue;
      options_.warn(Printable(fmt::format(
          "Iceberg has no CHAR, so the values of `{}` keep their padding, which then counts in "
          "comparisons; use rtrim in the copy's queries",
          column.name)));
    }
  }

  void WarnIncrementalReaders() const {
    if (repeating_.empty()) return;
    std::string place = Printable(ObjectName(options_.source, repeating_[0]));
    if (repeating_.size() > 1) place += fmt::format(" and {} more", repeating_.size() - 1);
    options_.warn(
        fmt::format("at snapshot {}, incremental readers may get old rows again, which could not "
                    "be told from the new ones in {}",
                    metadata_.current_snapshot(),
                    place));
  }

  // Without the ids of its published rows, a partition is published anew.
  absl::StatusOr<PartitionChange> SyncOnePartition(SourcePartition& partition,
                                                   const TaskRunner& runner) {
    const SyncContext context = Context();
    const PublishedPartition& published = after_.partitions.at(partition.name);
    absl::StatusOr<PartitionChange> change = SyncPartition(context, partition, published, runner);
    if (!absl::IsNotFound(change.status()) ||
        !absl::IsNotFound(ReadPublishedIds(files(), published).status()))
      return change;
    SKEP_ASSIGN_OR_RETURN(change, SyncPartition(context, partition, {}, runner));
    change->deleted_rows = published.LiveRows();
    change->loses_rows = change->may_repeat_rows = true;
    return change;
  }

  // Returns whether the state has changed.
  absl::StatusOr<bool> SyncPartitions() {
    const bool renews = target_.rest != nullptr && target_.rest->removes_unknown_files() &&
                        now_ - before_.renewed > kStateLifetimeMs;
    if (renews) after_.renewed = now_;
    SKEP_RETURN_IF_ERROR(source_->ChecksumLookalikes(before_));
    std::vector<SourcePartition*> changed;
    std::map<std::string, PublishedPartition> gone = std::exchange(after_.partitions, {});
    for (SourcePartition& partition : source_->partitions()) {
      const auto published = after_.partitions.insert(gone.extract(partition.name));
      if (published.inserted) partition.Reconcile(published.position->second);
      if (!published.inserted || renews || !partition.IsAsPublished(published.position->second) ||
          NeedsRewrite(Context(), published.position->second))
        changed.push_back(&partition);
      after_.partitions.try_emplace(partition.name);
    }
    std::vector<PartitionChange> changes(changed.size());
    SKEP_RETURN_IF_ERROR(ForEachPartition(changed, [&](size_t i, const auto& runner) {
      SKEP_ASSIGN_OR_RETURN(changes[i], SyncOnePartition(*changed[i], runner));
      return absl::OkStatus();
    }));
    for (size_t i = 0; i < changed.size(); ++i) {
      result_.added_rows += changes[i].added_rows;
      result_.deleted_rows += changes[i].deleted_rows;
      result_.appended_rows += changes[i].appended_rows;
      loses_rows_ |= changes[i].loses_rows;
      if (changes[i].may_repeat_rows) repeating_.push_back(changed[i]->name);
      std::swap(after_.partitions[changed[i]->name], changes[i].published);
      unneeded_.push_back(changes[i].published.ids_path);
    }
    for (const auto& [name, partition] : gone) {
      result_.deleted_rows += partition.LiveRows();
      loses_rows_ |= partition.LiveRows() > 0;
      unneeded_.push_back(partition.ids_path);
    }
    std::erase(unneeded_, "");
    return !changed.empty() || !gone.empty() || after_.source != before_.source || renews ||
           after_.copy_on_write != before_.copy_on_write;
  }

  // Returns whether the snapshot differs from the current one.
  bool CountFiles() {
    for (const auto& [name, partition] : after_.partitions) {
      for (const DataFile& file : partition.files) {
        const int64_t snapshot = file.content.snapshot;
        if (snapshot != planned_.change && snapshot != planned_.append) continue;
        ++(file.content.is_orc() ? result_.copied_files : result_.written_files);
      }
    }
    for (const auto& [name, partition] : before_.partitions) result_.rows += partition.LiveRows();
    result_.rows += result_.added_rows - result_.deleted_rows;
    return target_.committed.empty() || target_.is_undone ||
           after_.schema.id != before_.schema.id ||
           result_.deleted_rows + result_.copied_files + result_.written_files > 0;
  }

  absl::Status WriteMetadata() {
    const std::string& attempt = files().attempt();
    metadata_.RecordSync(after_.source, attempt);
    const std::string text = metadata_.ToString();
    after_.metadata_checksum = Crc32c(text);
    SKEP_RETURN_IF_ERROR(files().Prepare());
    SKEP_RETURN_IF_ERROR(files().Write(TargetFiles::StatePath(attempt), EncodeState(after_)));
    SKEP_RETURN_IF_ERROR(files().Write(TargetFiles::MetadataPath(attempt), text));
    return files().SyncDirectories();
  }

  absl::Status Publish() {
    SKEP_RETURN_IF_ERROR(LimitAccess());
    SKEP_ASSIGN_OR_RETURN(const bool changed, SyncPartitions());
    // The manifests of an earlier release are replaced too, since they have no partition summaries.
    const bool outdated = metadata_.Upgrade();
    result_.published = CountFiles() || outdated;
    if (options_.dry_run) return absl::OkStatus();
    const int64_t former_snapshot = metadata_.current_snapshot();
    const auto add_snapshots = [&] {
      const Publication publication{planned_,
                                    loses_rows_ || target_.loses_rows,
                                    FormatWriteIdList(source_->write_ids()),
                                    now_};
      return AddSnapshots(files(), publication, before_, &after_, &metadata_);
    };
    const bool adds = result_.published || target_.needs_snapshot;
    if (adds) SKEP_RETURN_IF_ERROR(add_snapshots());
    const bool expired = metadata_.Expire(now_, options_.retention.count());
    // After a compaction only the state changes. It is stored, or the check would be repeated.
    if (!changed && !adds && !expired) return absl::OkStatus();
    if (!adds && target_.rest != nullptr) SKEP_RETURN_IF_ERROR(add_snapshots());
    if (!target_.committed.empty()) {
      after_.garbage.push_back({former_snapshot, {TargetFiles::MetadataPath(target_.committed)}});
      unneeded_.push_back(TargetFiles::StatePath(target_.committed));
      after_.garbage.push_back({0, unneeded_});
    }
    return WriteAndCommit();
  }

  absl::Status WriteAndCommit() {
    const std::string& attempt = files().attempt();
    SKEP_RETURN_IF_ERROR(WriteMetadata());
    // Another first sync may have begun here meanwhile.
    if (target_.rest != nullptr ? target_.rest->is_staged() : target_.committed.empty())
      SKEP_RETURN_IF_ERROR(CheckDirectoryIsOwn(options_, files()));
    SKEP_RETURN_IF_ERROR(client::CheckWarehouse(session_, fs_, {files().location()}));
    SKEP_RETURN_IF_ERROR(options_.poll());
    NoteCopy(session_, options_.source, files().location());
    SKEP_RETURN_IF_ERROR(Commit(files().UriOf(TargetFiles::MetadataPath(attempt))));
    if (target_.rest != nullptr) {
      const TableOutline served = target_.rest->served().value_or(TableOutline());
      if (!served.HasColumnsOf(after_.schema) || !served.HasPartitionsOf(after_.schema))
        return RefuseTarget(options_,
                            "has other field ids in the catalog than this sync has committed, so "
                            "its rows may be misread; sync to another catalog");
    }
    const absl::Status cleaned =
        files().Clean(attempt, metadata_.snapshots(), target_.keeps_files, &after_);
    if (!cleaned.ok()) options_.warn("old files stay for now: " + MessageOf(cleaned));
    return absl::OkStatus();
  }

  absl::Status Commit(const std::string& metadata_uri) {
    CatalogEntry entry{files().location(), metadata_uri, {}, &metadata_};
    for (const Column& column : source_->columns())
      entry.columns.push_back({column.name, PublishedType(column.type), column.comment});
    absl::Status status = catalog_->Commit(result_.metadata_location, entry);
    may_have_committed_ = true;
    if (!status.ok()) {
      // A request that was sent again may have been refused because the first succeeded.
      const auto now = catalog_->Find();
      const std::string found = now.ok() ? now->value_or(CatalogEntry()).metadata_location : "";
      if (fs::BaseName(found) != fs::BaseName(metadata_uri)) {
        const ErrorReason reason = ReasonOf(status);
        met_other_writer_ = reason == ErrorReason::kWriteConflict &&
                            found == result_.metadata_location && !found.empty();
        may_have_committed_ =
            !now.ok() ||
            (reason != ErrorReason::kWriteConflict && reason != ErrorReason::kLocationNotAllowed &&
             reason != ErrorReason::kOperationNotAllowed && !absl::IsPermissionDenied(status));
        return status;
      }
    }
    result_.metadata_location = metadata_uri;
    return absl::OkStatus();
  }

  absl::Status VerifyOrWarn() {
    absl::Status status = Verify();
    if (!status.ok() && result_.published)
      options_.warn("the new snapshot is published, but not verified");
    return status;
  }

  absl::Status Verify() {
    SKEP_RETURN_IF_ERROR(VerifyManifests(files(), after_, metadata_.manifest_list()));
    std::vector<SourcePartition*> all;
    for (SourcePartition& partition : source_->partitions()) all.push_back(&partition);
    return ForEachPartition(all, [&](size_t i, const TaskRunner& runner) {
      return VerifyPartition(Context(), *all[i], after_.partitions.at(all[i]->name), runner);
    });
  }

  client::Session& session_;
  fs::FileSystem& fs_;
  const SyncOptions& options_;
  const std::unique_ptr<Catalog> catalog_;
  LossLedger losses_;
  std::optional<Source> source_;
  Target target_;
  const SyncState& before_ = target_.state;
  TableMetadata& metadata_ = target_.metadata;
  SyncState after_;
  int64_t now_ = 0;  // in milliseconds since 1970
  PlannedSnapshots planned_;
  std::vector<std::string> unneeded_;  // files of `before_` that no snapshot refers to
  bool loses_rows_ = false;
  std::vector<std::string> repeating_;  // the partitions of which incremental readers are warned
  bool may_have_committed_ = false;
  bool met_other_writer_ = false;
  SyncResult result_;
};

}  // namespace

absl::StatusOr<SyncResult> Sync(client::Session& session,
                                fs::FileSystem& fs,
                                const SyncOptions& options) {
  for (int attempt = 1;; ++attempt) {
    Syncer syncer(session, fs, options);
    absl::StatusOr<SyncResult> result = syncer.Run();
    if (!syncer.met_other_writer() || attempt == kMostAttempts) return result;
  }
}

}  // namespace skep::iceberg
