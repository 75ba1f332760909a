// Finds the partitions that are in the layout before Hive 3.

#include "client/catalog/upgrade_check.h"

#include <string>
#include <vector>

#include "client/catalog/warehouse_layout.h"
#include "client/session/definitions.h"
#include "skep/warehouse.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/properties/internal_keys.h"
#include "storage/model/properties/upgrade_mark.h"
#include "storage/remote/uri_file_system.h"
#include "storage/table/file_facts.h"
#include "storage/table/first_layout.h"
#include "storage/table/inspect/partition_scan.h"
#include "storage/table/partition_walk.h"

namespace skep::client {
namespace {

class UpgradeChecker {
 public:
  explicit UpgradeChecker(fs::FileSystem& fs) : fs_(fs) {}

  const UpgradeReport& report() const { return report_; }

  void Check(const TableDirectory& table) {
    ++report_.tables;
    Note(table.status.ok() ? CheckTable(table) : table.status);
  }

  void Check(const TableRow& table, const std::string& partition) {
    Note(CheckPartition({.name = table.name, .path = table.location}, partition));
  }

 private:
  void Note(const absl::Status& status) {
    if (!status.ok()) report_.unchecked.push_back(MessageOf(status));
  }

  absl::Status CheckTable(const TableDirectory& table) {
    SKEP_ASSIGN_OR_RETURN(const auto keys, table::DetectPartitionColumns(fs_, table.path));
    SKEP_ASSIGN_OR_RETURN(const auto partitions,
                          table::ListPartitionDirectories(fs_, table.path, keys));
    for (const std::string& partition : partitions) {
      ++report_.partitions;
      Note(CheckPartition(table, partition));
    }
    return absl::OkStatus();
  }

  absl::Status CheckPartition(const TableDirectory& table, const std::string& partition) {
    UpgradeFinding finding{PartitionDirectory(table.path, partition), UpgradeCommand(table.name)};
    SKEP_ASSIGN_OR_RETURN(const acid::Listing listing,
                          table::ListDirectory(fs_, finding.directory));
    SKEP_ASSIGN_OR_RETURN(
        const acid::Selection selection,
        acid::SelectDirectories(listing, EverythingVisible(), {.txns = AllTxnsVisible()}));
    const bool has_originals = !selection.originals.empty();
    if (selection.base) Note(CheckFiles(selection.base->name, has_originals, &finding));
    for (const acid::AcidDir& delta : selection.deltas) {
      if (delta.name.kind == acid::DirKind::kDelta || has_originals)
        Note(CheckFiles(delta.name, has_originals, &finding));
    }
    if (!finding.files.empty()) report_.findings.push_back(std::move(finding));
    return absl::OkStatus();
  }

  // A file that is still being streamed is judged as far as it was flushed.
  absl::Status CheckFiles(const acid::AcidDirName& source,
                          bool has_originals,
                          UpgradeFinding* finding) {
    const std::string dir = fs::JoinPath(finding->directory, source.name);
    SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> files, table::ListVisibleFiles(fs_, dir));
    for (const std::string& relative : files) {
      const acid::DataFileName name = acid::ParseFileName(fs::BaseName(relative));
      if (name.kind != acid::FileKind::kBucket) continue;
      table::SourceFile file{.path = fs::JoinPath(dir, relative),
                             .dir = source,
                             .bucket = static_cast<int32_t>(name.bucket)};
      SKEP_ASSIGN_OR_RETURN(file.logical_length, table::ReadFlushLength(fs_, file.path));
      SKEP_ASSIGN_OR_RETURN(file.tail, table::ReadFileTail(fs_, file.path, file.logical_length));
      if (file.tail == nullptr) continue;
      SKEP_ASSIGN_OR_RETURN(const bool shows, table::ShowsFirstLayout(fs_, file, has_originals));
      if (shows) finding->files.push_back(file.path);
    }
    return absl::OkStatus();
  }

  fs::FileSystem& fs_;
  UpgradeReport report_;
};

}  // namespace

absl::Status MarkIfFirstLayout(Session& session,
                               fs::FileSystem& fs,
                               const TableRow& table,
                               const std::set<std::string>& partitions) {
  if (!HasRowIds(table.kind) || RequiresUpgrade(table.properties)) return absl::OkStatus();
  // What cannot be checked cannot be read either.
  UpgradeChecker checker(fs);
  for (const std::string& partition : partitions) checker.Check(table, partition);
  if (checker.report().findings.empty()) return absl::OkStatus();
  return SetMark(session, table.name, kUpgradePendingProperty, kUpgradeRequired);
}

absl::StatusOr<UpgradeReport> CheckUpgrade(const std::string& directory,
                                           const std::vector<std::string>& only) {
  fs::UriFileSystem file_system;
  SKEP_ASSIGN_OR_RETURN(const auto tables, FindTableDirectories(file_system, directory));
  UpgradeChecker checker(file_system);
  for (const TableDirectory& table : tables) {
    if (!table.status.ok() || IsSelected(table.name, only)) checker.Check(table);
  }
  if (checker.report().tables > 0) return checker.report();
  return absl::NotFoundError("found no table in " + Printable(directory) +
                             (only.empty() ? "" : " that matches the patterns"));
}

}  // namespace skep::client
