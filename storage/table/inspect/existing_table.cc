#include "storage/table/inspect/existing_table.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "storage/acid/names.h"
#include "storage/acid/obsolete.h"
#include "storage/acid/selection.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/properties/internal_keys.h"
#include "storage/model/properties/upgrade_mark.h"
#include "storage/table/first_layout.h"
#include "storage/table/inspect/adopted_lists.h"
#include "storage/table/inspect/field_spelling.h"
#include "storage/table/inspect/partition_scan.h"
#include "storage/table/inspect/schema_inference.h"
#include "storage/table/inspect/skipped_files.h"
#include "storage/table/inspect/table_links.h"
#include "storage/table/inspect/unread_files.h"
#include "storage/table/partition_walk.h"
#include "storage/table/record/manifest.h"
#include "storage/table/record/recorded_files.h"
#include "storage/table/record/replacement.h"
#include "storage/table/sources.h"

namespace skep::table {
namespace {

constexpr std::string_view kWhatToGive =
    "give the table's definition (skepctl register table … --ddl FILE with Hive's SHOW CREATE "
    "TABLE)";
constexpr size_t kMaxUnreadNotes = 200;  // the reply must fit into one message

// Managed means transactional (P-1).
absl::StatusOr<TableKind> KindOfDefinition(const TableName& name,
                                           const GivenDefinition& definition) {
  if (IsTrue(definition.properties, "EXTERNAL")) return TableKind::kExternal;
  const std::string transactional = PropertyIgnoreCase(definition.properties, "transactional");
  if (!transactional.empty() && !AsciiEqualsIgnoreCase(transactional, "true")) {
    return MakeError(
        ErrorReason::kTableNotTransactional,
        fmt::format("{} is a managed table with 'transactional'='{}': convert it in Hive first "
                    "(ALTER TABLE … SET TBLPROPERTIES ('transactional'='true')), or register it "
                    "as an external table",
                    name.ToString(),
                    Printable(transactional)),
        {{"table", name.ToString()}});
  }
  return ManagedKind(definition.format, definition.properties);
}

// Lists the directories of `location`'s container that may hold tables, the upper ones first.
void ListAroundTables(fs::FileSystem& fs, const std::string& location) {
  constexpr size_t kMaxListings = 500;
  std::vector<std::string> dirs = {location};
  while (fs::ParentPath(dirs[0]) != dirs[0]) dirs[0] = fs::ParentPath(dirs[0]);
  for (size_t done = 0; done < dirs.size();) {
    std::vector<std::vector<fs::DirEntry>> level(dirs.size() - done);
    ParallelFor(fs::RequestLimit(location), level.size(), [&](size_t i) {
      level[i] = fs.List(dirs[done + i]).value_or(std::vector<fs::DirEntry>());
      return absl::OkStatus();
    }).IgnoreError();
    for (const std::vector<fs::DirEntry>& entries : level) {
      const std::string parent = dirs[done++];
      for (const fs::DirEntry& entry : entries) {
        if (entry.kind == fs::EntryKind::kDirectory && !parent.ends_with(".db") &&
            !acid::IsAcidDirName(entry.name) && !IsPartitionEntry(entry) &&
            dirs.size() < kMaxListings)
          dirs.push_back(fs::JoinPath(parent, entry.name));
      }
    }
  }
}

class ExistingTableScan {
 public:
  ExistingTableScan(fs::FileSystem& fs, const RegisterScanRequest& request, ScanObserver* observer)
      : fs_(fs), request_(request), observer_(observer) {}

  absl::StatusOr<ExistingTable> Run() {
    SKEP_RETURN_IF_ERROR(CheckLocation());
    SKEP_RETURN_IF_ERROR(FindPartitions());
    if (request_.definition) {
      SKEP_ASSIGN_OR_RETURN(result_.kind, KindOfDefinition(request_.name, *request_.definition));
      result_.format = request_.definition->format;
      result_.schema = request_.definition->schema;
      result_.properties = request_.definition->properties;
      result_.properties.erase(kUpgradePendingProperty);
    }
    if (!IsTransactional(result_.kind)) return std::move(result_);
    SKEP_RETURN_IF_ERROR(ListAll());
    if (const absl::Status adopted = AdoptLists(); !adopted.ok()) {
      SKEP_RETURN_IF_ERROR(GoOnAfter(adopted));
      UseListsAsGiven();
    }
    SKEP_RETURN_IF_ERROR(
        NoteUnread(FindFilesOutsidePartitions(fs_, request_.location, directories_)));
    SKEP_RETURN_IF_ERROR(CheckFiles());
    MarkForUpgrade();
    if (unread_ > kMaxUnreadNotes) {
      Note(fmt::format("{} more files are not read; skepctl check lists them all.",
                       unread_ - kMaxUnreadNotes));
    }
    return std::move(result_);
  }

 private:
  void Note(std::string text) { result_.notes.push_back(std::move(text)); }

  // Returns the problem if it ends the scan.
  absl::Status GoOnAfter(const absl::Status& problem) {
    if (observer_ == nullptr || problem.ok()) return problem;
    observer_->OnProblem(problem);
    return absl::OkStatus();
  }

  absl::Status NoteUnread(const absl::StatusOr<std::vector<UnreadFile>>& files) {
    SKEP_RETURN_IF_ERROR(files.status());
    for (const UnreadFile& file : *files) {
      if (++unread_ <= kMaxUnreadNotes) Note(file.ToString() + ".");
    }
    return absl::OkStatus();
  }

  // Part of a table is no table: its files belong to write ids that it would not count.
  absl::Status CheckOutsideAcidDirectories() {
    for (const std::string_view part : SplitText(request_.location, '/')) {
      const auto dir = acid::ParseDirName(part);
      if (!dir.ok() || !dir->has_value()) continue;
      return MakeError(ErrorReason::kLocationNotAllowed,
                       fmt::format("{} is inside the ACID directory '{}' of a table; give the "
                                   "directory of the whole table",
                                   Printable(request_.location),
                                   Printable(part)),
                       {{"path", request_.location}});
    }
    return absl::OkStatus();
  }

  // WASB renames a directory blob by blob, and its marker last. Any journal lies beside the old
  // place, and the filesystem refuses both places once a listing has shown it.
  absl::Status CheckNotArriving() {
    ListAroundTables(fs_, request_.location);
    SKEP_RETURN_IF_ERROR(fs_.Stat(request_.location).status());
    Note(Printable(request_.location) +
         " has no directory marker, as while Hadoop renames or copies a table to it. If its files "
         "are still arriving, drop the table without PURGE and register it again later.");
    return absl::OkStatus();
  }

  absl::Status CheckLocation() {
    SKEP_RETURN_IF_ERROR(CheckOutsideAcidDirectories());
    absl::StatusOr<fs::FileInfo> info = fs_.Stat(request_.location);
    if (!info.ok() && !absl::IsNotFound(info.status())) return info.status();
    if (info.ok() && info->is_implied && fs::ServiceOf(request_.location) == fs::Service::kAzure)
      return CheckNotArriving();
    if (info.ok() && info->kind == fs::EntryKind::kDirectory) return absl::OkStatus();
    return MakeError(ErrorReason::kInvalidRequest,
                     fmt::format("{} {}: give the directory of the table",
                                 Printable(request_.location),
                                 info.ok() ? "is no directory" : "does not exist"),
                     {{"field", "location"}, {"path", request_.location}});
  }

  absl::Status FindPartitions() {
    const std::string& dir = request_.location;
    std::vector<Column>& columns = result_.schema.partition_columns;
    if (request_.definition) {
      columns = request_.definition->schema.partition_columns;
    } else {
      SKEP_ASSIGN_OR_RETURN(columns, DetectPartitionColumns(fs_, dir));
    }
    SKEP_ASSIGN_OR_RETURN(directories_, ListPartitionDirectories(fs_, dir, columns));
    SKEP_RETURN_IF_ERROR(
        GoOnAfter(request_.definition
                      ? CheckDeclaredPartitions(fs_, dir, directories_, request_.definition->schema)
                      : CheckInferredPartitions(fs_, dir, directories_, columns)));
    if (columns.empty()) return absl::OkStatus();
    result_.partitions = directories_;
    if (request_.definition) return absl::OkStatus();
    Note(fmt::format("The partition columns ({}) were taken from directory names, as strings.",
                     AsciiLower(JoinText(columns, ", ", &Column::name))));
    return absl::OkStatus();
  }

  // Overlaps the calls if the storage is remote.
  absl::Status ForEach(size_t count, const std::function<absl::Status(size_t)>& work) {
    std::vector<absl::Status> problems(count);
    SKEP_RETURN_IF_ERROR(ParallelFor(fs::RequestLimit(request_.location), count, [&](size_t i) {
      problems[i] = work(i);
      return observer_ == nullptr ? problems[i] : absl::OkStatus();
    }));
    for (const absl::Status& problem : problems) SKEP_RETURN_IF_ERROR(GoOnAfter(problem));
    return absl::OkStatus();
  }

  absl::Status ListAll() {
    listings_.resize(directories_.size());
    const auto list = [&](size_t i) -> absl::Status {
      auto& [partition, listing] = listings_[i];
      partition = directories_[i];
      SKEP_ASSIGN_OR_RETURN(listing, ListDirectory(fs_, PathOf(partition)));
      return CheckOriginalsAreOwn(PathOf(partition), listing);
    };
    return ForEach(listings_.size(), list);
  }

  // The cleaner removes original files, and a conversion to insert-only moves them. Through a link
  // that would take files that are not the table's.
  absl::Status CheckOriginalsAreOwn(const std::string& dir, const acid::Listing& listing) {
    if (fs::IsUri(dir)) return absl::OkStatus();
    const bool moved = result_.kind == TableKind::kInsertOnly;
    std::set<std::string> paths;
    for (const std::string& name : listing.original_dirs) paths.insert(fs::JoinPath(dir, name));
    for (const acid::OriginalFile& file : listing.originals) {
      const std::string path = fs::JoinPath(dir, file.relative_path);
      paths.insert(moved ? path : fs::ParentPath(path));
    }
    // A partition that has been written in transactions may itself be a link.
    const std::string& top = listing.dirs.empty() || moved ? request_.location : dir;
    for (const std::string& path : paths) {
      if (!HasLinkBelow(fs_, top, path)) continue;
      return MakeError(ErrorReason::kLocationNotAllowed,
                       fmt::format("{} leads through a symbolic link to {}, which a transactional "
                                   "table cannot own; replace the link with a copy",
                                   Printable(path),
                                   Printable(ResolveLinks(fs_, path).value_or(path))),
                       {{"path", path}});
    }
    return absl::OkStatus();
  }

  // The writes whose directory has a temporary file. A writer removes those before it commits.
  absl::StatusOr<IdSet> FindUnfinishedWrites() {
    std::vector<std::pair<std::string, int64_t>> writes;  // directory and write id
    for (const auto& [partition, listing] : listings_) {
      for (const acid::AcidDir& dir : listing.dirs) {
        const acid::AcidDirName& name = dir.name;
        const bool is_overwrite =
            name.kind == acid::DirKind::kBase && name.visibility.is_none() && dir.metadata.empty();
        if (name.statement || is_overwrite)
          writes.emplace_back(fs::JoinPath(PathOf(partition), name.name), name.max_write_id);
      }
    }
    std::vector<int64_t> ids(writes.size());
    const auto look = [&](size_t i) -> absl::Status {
      SKEP_ASSIGN_OR_RETURN(const auto entries, fs::ListOrEmpty(fs_, writes[i].first));
      if (std::ranges::any_of(entries, IsTemporaryFile)) ids[i] = writes[i].second;
      return absl::OkStatus();
    };
    SKEP_RETURN_IF_ERROR(ParallelFor(fs::RequestLimit(request_.location), writes.size(), look));
    std::erase(ids, 0);
    return IdSet::Of(ids);
  }

  // A compaction's output spans aborted write ids without having their rows.
  IdSet FindKnownAborts(std::vector<std::string>& directories) {
    IdSet aborted;
    for (const auto& [partition, listing] : listings_) {
      for (const acid::AcidDir& dir : listing.dirs) {
        const IdSet ids = acid::WriteIdsOnDisk({.dirs = {dir}}, request_.known_aborted);
        const std::string path = fs::JoinPath(PathOf(partition), dir.name.name);
        if (ids.empty() || ReadManifest(fs_, path).value_or(std::nullopt)) continue;
        aborted = aborted.With(ids);
        directories.push_back(Printable(fs::JoinPath(partition, dir.name.name)));
      }
    }
    return aborted;
  }

  // The files may be another table's by now, so the user decides.
  absl::Status CheckNoneAborted(int64_t high) {
    SKEP_ASSIGN_OR_RETURN(const IdSet unfinished, FindUnfinishedWrites());
    std::vector<std::string> directories;
    const IdSet aborted = FindKnownAborts(directories);
    if (aborted.empty() && unfinished.empty()) return absl::OkStatus();
    const std::string_view why =
        aborted.empty()
            ? "its writer did not finish; register it"
            : "was aborted in the table that was there. If TABLE_AHEAD_OF_STORE gave a first write "
              "id and a time, the older directories from that id on are another system's. Move out "
              "the rest, repeat this command until it lists only those, and use the second list "
              "below. Otherwise register the table";
    const std::string places =
        directories.empty() ? "" : ". These ids have " + ListFirst(directories, 10);
    const auto list = [&](const IdSet& ids) {
      return FormatWriteIdList({.table = request_.name, .ids = {high, {}, ids}});
    };
    return MakeError(
        ErrorReason::kInvalidRequest,
        fmt::format("{} has files of write id {}, which {} with --write-ids {} to leave out such "
                    "writes, or with --write-ids {} if they did commit{}",
                    Printable(request_.location),
                    (aborted.empty() ? unfinished : aborted).intervals().front().first,
                    why,
                    list(aborted.With(unfinished)),
                    list({}),
                    places),
        {{"field", "valid_write_ids"}, {"path", request_.location}});
  }

  // Hive 3 and Trino would take a base of Hive 2 for an aborted overwrite if its id is listed as
  // aborted. An id that no other directory has needs no listing.
  IdSet WithoutIdsOfHive2Bases(const IdSet& aborted) {
    IdSet spare;
    for (const auto& [partition, listing] : listings_) {
      for (const acid::AcidDir& dir : listing.dirs) {
        if (dir.metadata.empty() || !aborted.Contains(dir.name.max_write_id)) continue;
        const std::string base = fs::JoinPath(PathOf(partition), dir.name.name);
        if (absl::IsNotFound(fs_.Stat(fs::JoinPath(base, acid::kMetadataFile)).status()))
          spare.Add(dir.name.max_write_id);
      }
    }
    for (const auto& [partition, listing] : listings_)
      spare = spare.Without(acid::WriteIdsOnDisk(listing, spare));
    return aborted.Without(spare);
  }

  absl::Status AdoptLists() {
    SKEP_ASSIGN_OR_RETURN(AdoptedWriteIds write_ids,
                          AdoptWriteIds(listings_, request_.valid_write_ids));
    SKEP_ASSIGN_OR_RETURN(AdoptedTxns txns,
                          AdoptTxns(listings_, request_.valid_txns, write_ids.ids));
    result_.highest_write_id = WriteId(write_ids.ids.high);
    result_.aborted_write_ids = WithoutIdsOfHive2Bases(write_ids.ids.aborted);
    result_.adopted_txn_bound = txns.bound;
    result_.adopted_aborted_txns = txns.aborted;
    write_ids_ = {.table = request_.name,
                  .ids = {.high = write_ids.ids.high, .aborted = result_.aborted_write_ids}};
    visibility_ = {AllTxnsVisible(), txns.bound, txns.aborted};
    if (!write_ids.from_list) {
      SKEP_RETURN_IF_ERROR(CheckNoneAborted(write_ids.ids.high));
      Note(fmt::format(
          "No list of write ids was given: everything on disk, up to write id {}, counts as "
          "committed.",
          write_ids.ids.high));
    }
    if (!txns.committed.empty() && request_.valid_txns.empty()) {
      Note(fmt::format("The inputs that {} {} made from are gone: {} as committed.",
                       Printable(JoinText(txns.committed, ", ")),
                       txns.committed.size() == 1 ? "was" : "were",
                       txns.committed.size() == 1 ? "it counts" : "they count"));
    }
    return absl::OkStatus();
  }

  // The table cannot be taken, but a reader can still find its files.
  void UseListsAsGiven() {
    write_ids_ = ParseWriteIdList(request_.valid_write_ids).value_or(EverythingVisible());
    visibility_ = {ParseTxnList(request_.valid_txns).value_or(AllTxnsVisible())};
  }

  // Which kinds of full-ACID files there are.
  struct Writers {
    bool first_layout = false;
    bool hive2 = false;
    bool later = false;
  };

  struct PartitionFiles {
    Writers writers;
    acid::Selection selection;
    std::vector<UnreadFile> unread;
    FileSizes found;
    std::map<int32_t, BucketSources> sources;  // of a full-ACID table
  };

  // Thread-safe.
  absl::Status ReadPartition(size_t index,
                             const WriteIdSnapshot& write_ids,
                             const acid::Visibility& visibility,
                             PartitionFiles& files) {
    const auto& [partition, listing] = listings_[index];
    const std::string dir = PathOf(partition);
    const TableKind kind = result_.kind;
    SKEP_ASSIGN_OR_RETURN(files.selection, acid::SelectDirectories(listing, write_ids, visibility));
    SKEP_ASSIGN_OR_RETURN(files.unread,
                          FindSkippedFiles(fs_, dir, files.selection, write_ids, visibility, kind));
    if (kind == TableKind::kInsertOnly) {
      SKEP_ASSIGN_OR_RETURN(files.found, ListDataFiles(fs_, dir, files.selection, kind));
      SKEP_RETURN_IF_ERROR(CheckInsertOnly(fs_, dir, listing));
    } else {
      auto sources = CollectSources(fs_, dir, files.selection, &files.found);
      if (!sources.ok()) return WithWayOut(sources.status());
      files.sources = *std::move(sources);
      AddEmptyDirectories(files.selection, files.found);
    }
    files.found.merge(MissedFiles(dir, files.selection, write_ids, visibility));
    for (const auto& [bucket, of_bucket] : files.sources) {
      for (const auto* list : {&of_bucket.inserts, &of_bucket.deletes}) {
        for (const SourceFile& file : *list) {
          files.writers.first_layout |= file.first_layout;
          if (file.tail->rows == 0 || (file.synthetic && !file.dir)) continue;
          SKEP_ASSIGN_OR_RETURN(const bool is_old, IsFileOfHive2(fs_, file));
          (is_old ? files.writers.hive2 : files.writers.later) = true;
        }
      }
    }
    return absl::OkStatus();
  }

  void MarkForUpgrade() {
    if (!writers_.first_layout && !writers_.hive2) return;
    result_.properties[kUpgradePendingProperty] =
        writers_.first_layout ? kUpgradeRequired
                              : std::to_string(writers_.later ? 0 : write_ids_.ids.high);
    Note(fmt::format("It has {} until `{}` has run.",
                     writers_.first_layout ? "updates or deletes of Hive 2, so it is read-only and "
                                             "engines cannot read it"
                                           : "files of Hive 2, which Trino cannot read",
                     UpgradeCommand(request_.name)));
    if (observer_ != nullptr)
      observer_->OnProblem(MakeError(ErrorReason::kLegacyLayout, result_.notes.back()));
  }

  absl::Status CheckFiles() {
    result_.files.emplace();
    SchemaInference inference(fs_, request_.location);
    FieldSpelling spelling(fs_, result_.schema.columns, result_.format, result_.properties);
    // Only a few partitions' footers are in memory at once.
    const size_t step = fs::IsUri(request_.location) ? 16 : 1;
    for (size_t first = 0; first < listings_.size(); first += step) {
      std::vector<PartitionFiles> group(std::min(step, listings_.size() - first));
      SKEP_RETURN_IF_ERROR(ForEach(group.size(), [&](size_t i) {
        return ReadPartition(first + i, write_ids_, visibility_, group[i]);
      }));
      for (size_t i = 0; i < group.size(); ++i) {
        const auto& [partition, listing] = listings_[first + i];
        PartitionFiles& files = group[i];
        SKEP_RETURN_IF_ERROR(NoteUnread(files.unread));
        writers_.first_layout |= files.writers.first_layout;
        writers_.hive2 |= files.writers.hive2;
        writers_.later |= files.writers.later;
        if (observer_ != nullptr) {
          observer_->OnPartition(
              {partition, listing, files.selection, files.found, write_ids_, visibility_});
        } else {
          Record(partition, std::move(files.found));
        }
        if (result_.kind != TableKind::kInsertOnly) {
          inference.Add(PathOf(partition), files.sources);
        } else if (result_.format == FileFormat::kAvro) {
          SKEP_RETURN_IF_ERROR(
              spelling.AddDirectory(PathOf(partition), files.selection, result_.kind));
        }
      }
    }
    if (!request_.definition) return TakeColumns(inference);
    // SHOW CREATE TABLE prints an Avro table's struct fields in lower case, whatever they are.
    if (!spelling.file_with_capitals().empty()) {
      result_.schema.columns = spelling.columns_with_capitals();
      Note(fmt::format("Struct fields are spelled as in {}.",
                       Printable(spelling.file_with_capitals())));
    }
    const absl::Status fits = inference.CheckColumns(request_.definition->schema.columns,
                                                     request_.definition->properties);
    if (!fits.ok()) Note(MessageOf(fits) + ".");
    return absl::OkStatus();
  }

  // The files go into one write batch. If they are too many, the sweeper records them instead.
  void Record(const std::string& partition, FileSizes found) {
    constexpr size_t kMaxFiles = 100'000;
    auto& files = result_.files;
    file_count_ += found.size();
    if (file_count_ > kMaxFiles) files.reset();
    if (files) files->emplace(partition, std::move(found));
  }

  // The files of the directories that a compaction hides without having read them. They count as
  // committed like the others, and readers would take them for stale copies if they had no record.
  FileSizes MissedFiles(const std::string& dir,
                        const acid::Selection& selection,
                        const WriteIdSnapshot& write_ids,
                        const acid::Visibility& visibility) {
    FileSizes files;
    if (selection.obsolete.empty()) return files;
    // FindSkippedFiles notes any trouble with obsolete files.
    const auto unmerged = FindUnmerged(fs_, dir, write_ids, visibility);
    if (!unmerged.ok()) return files;
    for (const Unmerged& one : *unmerged) {
      const auto name = acid::ParseDirName(one.name).value_or(std::nullopt);
      if (name) files.merge(ListDataFiles(fs_, dir, *name, result_.kind).value_or(FileSizes()));
    }
    return files;
  }

  absl::Status WithWayOut(const absl::Status& status) {
    if (request_.definition || ReasonOf(status) != ErrorReason::kNotSupported) return status;
    return MakeError(ErrorReason::kNotSupported,
                     fmt::format("{}. Without a definition all data files must be ORC: {}",
                                 MessageOf(status),
                                 kWhatToGive),
                     MetadataOf(status));
  }

  absl::Status TakeColumns(const SchemaInference& inference) {
    SKEP_ASSIGN_OR_RETURN(const FileSchema newest, inference.Infer());
    result_.schema.columns = newest.columns;
    Note(fmt::format("The columns are those of {}.", Printable(newest.path)));
    Note("Without its DDL the table is taken to be full ACID and not bucketed.");
    if (newest.columns.front().name == "_col0") {
      Note("That file has no column names (_col0, …): give the table's definition to set them.");
    }
    return absl::OkStatus();
  }

  std::string PathOf(const std::string& partition) const {
    return PartitionDirectory(request_.location, partition);
  }

  fs::FileSystem& fs_;
  const RegisterScanRequest& request_;
  ScanObserver* const observer_;
  ExistingTable result_;
  std::vector<std::string> directories_;  // partitions as listed; one empty name without
  TableListings listings_;
  WriteIdSnapshot write_ids_;
  acid::Visibility visibility_;
  Writers writers_;
  size_t unread_ = 0;
  size_t file_count_ = 0;
};

}  // namespace

absl::StatusOr<ExistingTable> ScanExistingTable(fs::FileSystem& fs,
                                                const RegisterScanRequest& request,
                                                ScanObserver* observer) {
  return ExistingTableScan(fs, request, observer).Run();
}

}  // namespace skep::table
