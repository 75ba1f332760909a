#include "client/catalog/export_table.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <utility>

#include <absl/cleanup/cleanup.h>

#include "client/catalog/export_manifest.h"
#include "client/catalog/table_spec.h"
#include "client/session/session_impl.h"
#include "client/table/copy_source.h"
#include "client/table/place_check.h"
#include "client/table/snapshot_scan.h"
#include "client/table/warehouse_check.h"
#include "proto/wire/base_wire.h"
#include "skep/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/checksum.h"
#include "storage/fs/location.h"
#include "storage/fs/permissions.h"
#include "storage/fs/posix/sync_group.h"
#include "storage/model/names.h"
#include "storage/model/properties/held_properties.h"
#include "storage/model/properties/internal_keys.h"
#include "storage/remote/uri_file_system.h"
#include "storage/table/inspect/unregistered_tables.h"
#include "storage/table/record/file_verifier.h"
#include "storage/table/source_errors.h"

namespace skep::client {
namespace {

// Copies files between two trees, and checksums them on the way.
class TreeCopy {
 public:
  // With an empty `to` the files are only read.
  TreeCopy(fs::FileSystem& fs, std::string from, std::string to)
      : fs_(fs), from_(std::move(from)), to_(std::move(to)) {}

  absl::Status AddDirectory(const std::string& relative) {
    if (to_.empty() || !directories_.insert(fs::JoinPath(to_, relative)).second)
      return absl::OkStatus();
    return fs_.CreateDirectories(fs::JoinPath(to_, relative));
  }

  // Copies at most `limit` bytes of `original` to `relative`.
  absl::StatusOr<ExportManifest::File> AddFile(const std::string& original,
                                               const std::string& relative,
                                               int64_t limit = INT64_MAX) {
    SKEP_ASSIGN_OR_RETURN(const auto source, fs_.OpenForRead(fs::JoinPath(from_, original)));
    SKEP_RETURN_IF_ERROR(AddDirectory(fs::ParentPath(relative)));
    ExportManifest::File file{relative, std::min(limit, source->size())};
    SKEP_ASSIGN_OR_RETURN(
        file.crc32c,
        to_.empty() ? fs::ChecksumOf(*source, file.bytes)
                    : fs::CopyPrefix(fs_, *source, file.bytes, fs::JoinPath(to_, relative)));
    return file;
  }

  // With many directories, leaves this thread's syncs to Sync. The target must exist.
  void PostponeSyncs(size_t directories) { scope_.emplace(syncs_.IfWorthIt(directories), to_); }

  absl::Status Sync() {
    for (const std::string& dir : directories_) SKEP_RETURN_IF_ERROR(fs_.SyncDirectory(dir));
    scope_.reset();
    return syncs_.Sync();
  }

 private:
  fs::FileSystem& fs_;
  const std::string from_;
  const std::string to_;
  std::set<std::string> directories_;
  fs::SyncGroup syncs_;
  std::optional<fs::SyncGroup::Scope> scope_;
};

// It must be absent or empty, and not under the mount point of a warehouse root.
absl::Status CheckDestination(Session& session, fs::FileSystem& fs, const std::string& dir) {
  SKEP_RETURN_IF_ERROR(CheckWarehouse(session, fs, {fs::NormalizeLocation(dir).value_or(dir)}));
  const absl::Status found = fs.Stat(dir).status();
  if (!found.ok()) return absl::IsNotFound(found) ? absl::OkStatus() : found;
  const auto entries = fs.List(dir);
  if (entries.ok() && entries->empty()) return absl::OkStatus();
  return MakeError(ErrorReason::kAlreadyExists,
                   Printable(dir) + " exists and is not an empty directory; choose another",
                   {{"name", dir}});
}

absl::Status CheckIsFree(Session& session, fs::FileSystem& fs, const std::string& dir) {
  SKEP_RETURN_IF_ERROR(CheckPlaces(session, fs, {dir}));
  return table::UnregisteredTables(fs).CheckOutside(dir);
}

// Copies the files as they are, so row ids and the table's history of write ids are kept.
class Exporter {
 public:
  Exporter(fs::FileSystem& fs, SnapshotScan& scan, const std::string& data_dir)
      : fs_(fs),
        table_(scan.table()),
        shown_(scan.write_ids().Shown()),
        data_dir_(data_dir),
        copy_(fs, table_.location, data_dir) {
    copy_.PostponeSyncs(scan.partitions().size());
    write_ids_.table = table_.name;
    write_ids_.ids.high = scan.write_ids().ids.high;
  }

  absl::Status AddPartition(const std::string& partition, const table::Scan& scan) {
    // An external table may have a directory such as Year=2026, which an import would refuse.
    SKEP_ASSIGN_OR_RETURN(const PartitionSpec spec, ParsePartition(partition));
    partition_ = partition;
    exported_partition_ = FormatPartition(spec);
    if (!partition.empty()) manifest_.directories.push_back(exported_partition_);
    SKEP_RETURN_IF_ERROR(
        fs::CreateOutputDirectory(fs_,
                                  PartitionDirectory(data_dir_, exported_partition_),
                                  {PartitionDirectory(table_.location, partition)}));
    const acid::Selection& selection = scan.selection();
    if (selection.base) SKEP_RETURN_IF_ERROR(AddAcidDirectory(partition, selection.base->name));
    for (const acid::AcidDir& delta : selection.deltas) {
      SKEP_RETURN_IF_ERROR(AddAcidDirectory(partition, delta.name));
    }
    const std::vector<table::SourceFile>* copied_deletes = nullptr;
    for (const table::ScanPiece& piece : scan.pieces()) {
      SKEP_RETURN_IF_ERROR(AddDataFile(piece.file, scan));
      if (std::exchange(copied_deletes, piece.deletes.get()) == piece.deletes.get()) continue;
      for (const table::SourceFile& file : *piece.deletes) {
        if (file.holds_deletes()) SKEP_RETURN_IF_ERROR(AddDataFile(file, scan));
      }
    }
    return absl::OkStatus();
  }

  absl::StatusOr<ExportManifest> Finish() {
    for (const std::string& dir : manifest_.directories)
      SKEP_RETURN_IF_ERROR(copy_.AddDirectory(dir));
    SKEP_RETURN_IF_ERROR(copy_.Sync());
    manifest_.table = TableSpecOf(table_);
    if (table_.view) {
      Properties& properties = manifest_.table.properties;
      properties[kViewQueryProperty] = table_.view->query;
      properties[kViewDatabaseProperty] = table_.view->database;
      if (!table_.view->rewrite) properties[kViewRewriteProperty] = "false";
    }
    manifest_.constraints = table_.constraints;
    // What is open now never becomes visible in the copy.
    write_ids_.ids.aborted = in_deltas_.Without(shown_);
    if (!manifest_.table.external) manifest_.write_ids = FormatWriteIdList(write_ids_);
    return std::move(manifest_);
  }

 private:
  absl::Status AddAcidDirectory(const std::string& partition, const acid::AcidDirName& name) {
    const std::string dir = fs::JoinPath(partition, name.name);
    manifest_.directories.push_back(dir);
    write_ids_.ids.high = std::max(write_ids_.ids.high, name.max_write_id);
    if (name.kind != acid::DirKind::kBase) {
      in_deltas_.AddRange(std::max<int64_t>(1, name.min_write_id), name.max_write_id);
    }
    const std::string full_dir =
        fs::JoinPath(PartitionDirectory(table_.location, partition), name.name);
    for (const std::string_view marker : {acid::kAcidVersionFile, acid::kMetadataFile}) {
      const std::string path = fs::JoinPath(full_dir, marker);
      if (!absl::IsNotFound(fs_.Stat(path).status())) SKEP_RETURN_IF_ERROR(AddFile({.path = path}));
    }
    return absl::OkStatus();
  }

  // A streaming file is whole at its flushed length, so its side file is left behind.
  absl::Status AddFile(const table::SourceFile& file) {
    const std::string original = file.path.substr(table_.location.size() + 1);
    auto copied = copy_.AddFile(original,
                                exported_partition_ + original.substr(partition_.size()),
                                file.logical_length.value_or(INT64_MAX));
    SKEP_RETURN_IF_ERROR(table::GoneIfNotFound(copied.status(), file.path));
    manifest_.files.push_back(*std::move(copied));
    return absl::OkStatus();
  }

  // The manifest's checksum must not vouch for a file that was damaged before the export.
  absl::Status AddDataFile(const table::SourceFile& file, const table::Scan& scan) {
    SKEP_RETURN_IF_ERROR(AddFile(file));
    const ExportManifest::File& copied = manifest_.files.back();
    std::optional<fs::ExpectedContents> expected;
    if (const std::optional<FileRecord>& record = scan.record()) {
      const std::string dir = PartitionDirectory(table_.location, record->partition);
      expected = table::RecordedContents(*record, table::PathBelow(dir, file.path));
    }
    if (expected && expected->size != copied.bytes) {  // a stream has written on
      SKEP_RETURN_IF_ERROR(fs::VerifyChecksum(fs_, file.path, *expected));
      expected.reset();
    }
    if (!expected && table_.format == FileFormat::kOrc) {
      SKEP_RETURN_IF_ERROR(
          DecodeUnverifiedStripes(fs_, {.path = file.path, .size = copied.bytes, .is_orc = true}));
      SKEP_ASSIGN_OR_RETURN(expected, table::ReadOwnContents(fs_, file.path, copied.bytes));
    } else if (!expected) {
      return table::CompareWithOwnContents(fs_, file.path, {copied.bytes, copied.crc32c});
    }
    const bool intact = !expected || expected->checksum == copied.crc32c;
    return intact ? absl::OkStatus() : ChecksumMismatch(file.path);
  }

  fs::FileSystem& fs_;
  const TableInfo& table_;
  const IdSet shown_;
  const std::string data_dir_;
  TreeCopy copy_;
  std::string partition_;  // the one being added, as its directory is spelled
  std::string exported_partition_;
  IdSet in_deltas_;
  WriteIdSnapshot write_ids_;
  ExportManifest manifest_;
};

// With an empty `to` the export is only checked.
absl::Status CopyExport(fs::FileSystem& fs,
                        const ExportManifest& manifest,
                        const std::string& from,
                        const std::string& to) {
  TreeCopy copy(fs, from, to);
  SKEP_RETURN_IF_ERROR(copy.AddDirectory(""));
  copy.PostponeSyncs(manifest.directories.size());
  for (const std::string& dir : manifest.directories) SKEP_RETURN_IF_ERROR(copy.AddDirectory(dir));
  for (const ExportManifest::File& file : manifest.files) {
    const auto copied = copy.AddFile(file.path, file.path);
    const std::string path = fs::JoinPath(from, file.path);
    if (copied.ok() ? *copied == file : !absl::IsNotFound(copied.status())) {
      SKEP_RETURN_IF_ERROR(copied.status());
      // Releases up to 0.5.0 exported stripes without decoding them.
      const bool is_orc = manifest.table.format == "orc" && !acid::IsHiddenName(fs::BaseName(path));
      SKEP_RETURN_IF_ERROR(Annotate(
          DecodeUnverifiedStripes(fs, {.path = path, .size = file.bytes, .is_orc = is_orc}),
          "the export cannot be read; export again"));
      continue;
    }
    return MakeError(ErrorReason::kInvalidRequest,
                     Printable(path) + " is missing or was changed; copy the export again",
                     {{"path", path}});
  }
  return copy.Sync();
}

absl::StatusOr<ExportManifest> CopySnapshot(fs::FileSystem& fs,
                                            SnapshotScan& scan,
                                            const std::string& data_dir) {
  SKEP_RETURN_IF_ERROR(fs::CreateOutputDirectory(fs, data_dir, {}));
  Exporter exporter(fs, scan, data_dir);
  SKEP_RETURN_IF_ERROR(scan.ForEachPartition([&](const auto& partition, const auto& files) {
    return exporter.AddPartition(partition, files);
  }));
  return exporter.Finish();
}

absl::Status CheckPartitionsAreUniform(TransactionCore& txn, const TableName& name) {
  SKEP_ASSIGN_OR_RETURN(const auto differing, txn.ListPartitionStorage(name));
  if (differing.empty()) return absl::OkStatus();
  return MakeError(ErrorReason::kNotSupported,
                   ObjectName(name, differing.front().name) +
                       " has its own location, format or properties, which an export cannot "
                       "hold; copy the rows with CREATE TABLE AS and export that table",
                   {{"what", "export of partition storage"}});
}

absl::Status WriteManifest(fs::FileSystem& fs,
                           const std::string& directory,
                           const ExportManifest& manifest) {
  SKEP_ASSIGN_OR_RETURN(const std::string text, EncodeExportManifest(manifest));
  return fs::WriteSmallFile(fs, fs::JoinPath(directory, kExportManifest), text);
}

ExportSummary Summarize(const ExportManifest& manifest) {
  ExportSummary summary{.files = std::ssize(manifest.files)};
  for (const ExportManifest::File& file : manifest.files) summary.bytes += file.bytes;
  return summary;
}

absl::Status ChooseLocation(Session& session, fs::FileSystem& fs, RegisterSpec& spec) {
  if (spec.location.empty()) {
    const auto is_empty = [&](const std::string& location) -> absl::StatusOr<bool> {
      SKEP_ASSIGN_OR_RETURN(const auto entries, fs::ListOrEmpty(fs, location));
      return entries.empty();
    };
    SKEP_ASSIGN_OR_RETURN(spec.location, ProposeLocation(session, spec.name, is_empty));
  }
  v1::InspectTableRequest inspect;
  inspect.set_place_only(true);
  wire::ToProto(spec.name, inspect.mutable_request()->mutable_name());
  inspect.mutable_request()->set_location(spec.location);
  SKEP_RETURN_IF_ERROR(session.impl().CallAfterPurge(inspect).status());
  SKEP_ASSIGN_OR_RETURN(spec.location, fs::NormalizeLocation(spec.location));
  SKEP_RETURN_IF_ERROR(table::UnregisteredTables(fs).CheckMayHoldDeltas(spec.location));
  return CheckDestination(session, fs, spec.location);
}

absl::Status InstallExport(Session& session,
                           fs::FileSystem& fs,
                           const ExportManifest& manifest,
                           const std::string& data_dir,
                           const std::string& location) {
  // The transaction's id makes the staging directory this import's own.
  SKEP_ASSIGN_OR_RETURN(const auto txn, session.Begin({.mode = TransactionMode::kReadOnly}));
  SKEP_RETURN_IF_ERROR(txn->Commit());
  const std::string parent = fs::ParentPath(location);
  const std::string copy = fs::JoinPath(parent, ".skep-import-" + txn->id().ToString());
  absl::Cleanup undo = [&] { fs.RemoveTree(copy).IgnoreError(); };
  SKEP_RETURN_IF_ERROR(CopyExport(fs, manifest, data_dir, copy));
  absl::Status moved = fs.RemoveEmptyDirectory(location);
  if (moved.ok()) moved = fs.RenameNoReplace(copy, location);
  if ((absl::IsFailedPrecondition(moved) || absl::IsAlreadyExists(moved)) && fs.Stat(location).ok())
    return Annotate(moved,
                    "another statement has taken the directory meanwhile, so nothing was imported; "
                    "look at its table before you try again");
  SKEP_RETURN_IF_ERROR(moved);
  std::move(undo).Cancel();
  return fs.SyncDirectory(parent);
}

}  // namespace

bool IsExport(const std::string& directory) {
  fs::UriFileSystem file_system;
  return file_system.Stat(fs::JoinPath(directory, kExportManifest)).ok() ||
         file_system.Stat(fs::JoinPath(directory, kExportData)).ok();
}

absl::StatusOr<ExportManifest> ReadExportManifest(fs::FileSystem& fs, const std::string& dir) {
  constexpr int64_t kLargestManifest = int64_t{1} << 30;
  const std::string path = fs::JoinPath(dir, kExportManifest);
  const absl::StatusOr<std::string> text = fs::ReadSmallFile(fs, path, kLargestManifest);
  if (absl::IsNotFound(text.status())) {
    return MakeError(ErrorReason::kInvalidRequest,
                     Printable(path) + " is missing, so the export is incomplete; export again",
                     {{"path", path}});
  }
  SKEP_RETURN_IF_ERROR(text.status());
  absl::StatusOr<ExportManifest> manifest = DecodeExportManifest(*text);
  if (!manifest.ok()) return Annotate(manifest.status(), Printable(path));
  return manifest;
}

absl::StatusOr<ExportSummary> Session::ExportTable(const TableName& name,
                                                   const std::string& directory) {
  return ExportPartitions(*this, name, {}, directory);
}

absl::StatusOr<ExportSummary> ExportPartitions(Session& session,
                                               const TableName& name,
                                               const std::vector<Condition>& where,
                                               const std::string& directory) {
  fs::UriFileSystem file_system;
  SKEP_RETURN_IF_ERROR(CheckDestination(session, file_system, directory));
  SKEP_ASSIGN_OR_RETURN(const auto txn, session.Begin({.mode = TransactionMode::kReadOnly}));
  SKEP_ASSIGN_OR_RETURN(const auto scan,
                        SnapshotScan::Open(txn->core(), file_system, name, {.where = where}));
  SKEP_RETURN_IF_ERROR(CheckPartitionsAreUniform(*txn->core(), name));
  SKEP_RETURN_IF_ERROR(CheckIsFree(session, file_system, directory));
  const std::string data_dir = fs::JoinPath(directory, kExportData);
  SKEP_RETURN_IF_ERROR(fs::CreateOutputDirectory(file_system, directory, {scan->table().location}));
  absl::Cleanup undo = [&] { file_system.RemoveTree(data_dir).IgnoreError(); };
  const absl::StatusOr<ExportManifest> manifest = CopySnapshot(file_system, *scan, data_dir);
  SKEP_RETURN_IF_ERROR(ReportIfDamaged(session, scan->table(), manifest.status()));
  SKEP_RETURN_IF_ERROR(txn->Commit());
  SKEP_RETURN_IF_ERROR(WriteManifest(file_system, directory, *manifest));
  std::move(undo).Cancel();
  return Summarize(*manifest);
}

absl::Status VerifyExport(fs::FileSystem& fs,
                          const ExportManifest& manifest,
                          const std::string& directory) {
  return CopyExport(fs, manifest, fs::JoinPath(directory, kExportData), "");
}

absl::StatusOr<ImportedTable> ImportExport(Session& session,
                                           const ExportManifest& manifest,
                                           const ImportOptions& options) {
  fs::UriFileSystem file_system;
  RegisterSpec spec{.name = options.name.value_or(manifest.table.name),
                    .location = options.location,
                    .definition = manifest.table,
                    .write_ids = manifest.write_ids,
                    .txns = "all"};
  SKEP_RETURN_IF_ERROR(ChooseLocation(session, file_system, spec));
  ImportedTable entry{spec.name.ToString(), spec.location, ImportedTable::Outcome::kImported};
  spec.definition->inherited = true;
  if (options.dry_run) {
    entry.found.notes = PredictHolds(spec.name, manifest.table.properties);
    SKEP_RETURN_IF_ERROR(VerifyExport(file_system, manifest, options.directory));
    return entry;
  }

  const std::string data_dir = fs::JoinPath(options.directory, kExportData);
  SKEP_RETURN_IF_ERROR(InstallExport(session, file_system, manifest, data_dir, spec.location));
  absl::StatusOr<RegisteredTable> registered = session.RegisterTable(spec);
  if (!registered.ok()) {
    return Annotate(registered.status(),
                    "the files were copied to " + Printable(spec.location) +
                        "; unless `skepctl show tables` lists it, remove it and import again");
  }
  for (TableConstraint constraint : manifest.constraints) {
    if (constraint.parent == manifest.table.name) constraint.parent = spec.name;
    const auto updated = session.UpdateTable(spec.name, {.add_constraints = {constraint}});
    if (updated.ok()) continue;
    registered->notes.push_back("the constraint " + constraint.name +
                                " was left out: " + MessageOf(updated.status()));
  }
  entry.found = *std::move(registered);
  return entry;
}

}  // namespace skep::client
