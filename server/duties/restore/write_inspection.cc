#include "server/duties/restore/write_inspection.h"

#include <algorithm>

#include "storage/acid/markers.h"
#include "storage/format/data_format.h"
#include "storage/model/errors.h"
#include "storage/table/inspect/unread_files.h"
#include "storage/table/sources.h"

namespace skep::duties {
namespace {

WriteProgress ProgressOf(const absl::Status& opened) {
  if (opened.ok()) return WriteProgress::kComplete;
  return ReasonOf(opened) == ErrorReason::kCorruptFile ? WriteProgress::kUnfinished
                                                       : WriteProgress::kUnclear;
}

WriteProgress InspectAcidFiles(fs::FileSystem& fs,
                               const std::string& parent,
                               const acid::AcidDirName& name) {
  acid::Selection selection;
  (name.kind == acid::DirKind::kBase ? selection.base.emplace() : selection.deltas.emplace_back())
      .name = name;
  return ProgressOf(table::CollectSources(fs, parent, selection).status());
}

WriteProgress InspectPlainFile(fs::FileSystem& fs, const TableRow& table, const std::string& path) {
  if (table.format != FileFormat::kOrc && table.format != FileFormat::kParquet)
    return WriteProgress::kUnclear;
  const auto format = format::MakeDataFormat(fs, table.format, table.properties);
  if (!format.ok()) return WriteProgress::kUnclear;
  return ProgressOf((*format)->OpenReader(path, table.schema.columns).status());
}

}  // namespace

WriteProgress InspectWrite(fs::FileSystem& fs,
                           const TableRow& table,
                           const std::string& parent,
                           const acid::AcidDirName& name) {
  const std::string dir = fs::JoinPath(parent, name.name);
  const auto entries = fs.List(dir);
  const auto files = table::ListVisibleFiles(fs, dir);
  if (!entries.ok() || !files.ok()) return WriteProgress::kUnclear;
  // The last file that a writer of ACID events or of an empty base creates.
  const bool has_version =
      std::ranges::count(*entries, acid::kAcidVersionFile, &fs::DirEntry::name) > 0;
  const bool full_acid = table.kind == TableKind::kFullAcid;

  WriteProgress progress =
      full_acid ? InspectAcidFiles(fs, parent, name) : WriteProgress::kComplete;
  const auto note = [&progress](WriteProgress found) { progress = std::max(progress, found); };
  if (std::ranges::any_of(*entries, table::IsTemporaryFile) ||
      std::ranges::count(*entries, acid::kUnfinishedFile, &fs::DirEntry::name) > 0)
    note(WriteProgress::kUnfinished);
  if (files->empty()) note(WriteProgress::kUnclear);
  for (const std::string& file : *files) {
    const std::string path = fs::JoinPath(dir, file);
    const acid::FileKind kind = acid::ParseFileName(fs::BaseName(file)).kind;
    if (kind == acid::FileKind::kFlushLength) {
      note(WriteProgress::kUnclear);
    } else if (fs.Stat(path).value_or(fs::FileInfo()).size == 0 ||
               (full_acid && kind == acid::FileKind::kBucket)) {
      if (!has_version) note(WriteProgress::kUnclear);
    } else if (!full_acid) {
      note(InspectPlainFile(fs, table, path));
    }
  }
  // The earlier transactions of a stream batch may have committed in other directories.
  const bool is_batch = name.min_write_id != name.max_write_id;
  return is_batch ? std::min(progress, WriteProgress::kUnclear) : progress;
}

}  // namespace skep::duties
