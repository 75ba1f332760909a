#include "client/catalog/repair/good_copies.h"

#include <algorithm>
#include <utility>

#include "storage/acid/obsolete.h"
#include "storage/base/status_macros.h"
#include "storage/compact/trash/set_aside.h"
#include "storage/compact/trash/trash.h"
#include "storage/fs/location.h"
#include "storage/table/file_facts.h"
#include "storage/table/record/file_verifier.h"
#include "storage/table/record/input_fingerprint.h"
#include "storage/table/record/manifest.h"
#include "storage/table/record/recorded_files.h"
#include "storage/table/source_errors.h"

namespace skep::client {

GoodCopies::GoodCopies(fs::FileSystem& fs,
                       const RepairedPartition& partition,
                       const RepairOptions& options)
    : fs_(fs),
      partition_(partition),
      options_(options),
      dir_(PartitionDirectory(partition.table.location, partition.record.partition)) {}

const std::vector<std::string>& GoodCopies::OtherPlaces() {
  if (other_places_) return *other_places_;
  std::vector<std::string> copies = {dir_};
  const std::string table = fs::BaseName(partition_.table.location);
  const std::string database = fs::BaseName(fs::ParentPath(partition_.table.location));
  for (const std::string& top : options_.from) {
    const std::string in_warehouse = fs::JoinPath(fs::JoinPath(top, database), table);
    const auto exists = [&](const std::string& path) { return fs_.Stat(path).ok(); };
    std::string copy = exists(fs::JoinPath(top, table)) ? fs::JoinPath(top, table) : top;
    if (exists(in_warehouse)) copy = in_warehouse;
    copy = PartitionDirectory(copy, partition_.record.partition);
    copies.push_back(exists(copy) || options_.partition.empty() ? copy : top);
  }
  std::vector<std::string>& places = other_places_.emplace();
  for (const std::string& copy : copies) {
    if (copy != dir_) places.push_back(copy);
    for (const auto& batch :
         compact::ListTrash(fs_, copy).value_or(std::vector<compact::TrashBatch>()))
      places.push_back(batch.PathIn(copy));
  }
  return places;
}

absl::StatusOr<bool> GoodCopies::IsIntact(const std::string& dir,
                                          const FileRecord& record,
                                          const std::string& path) {
  const TableRow& table = partition_.table;
  const auto file = table::FileToVerify::OfRecord(dir, record, path, table.kind, table.format);
  const absl::StatusOr<fs::FileInfo> info = fs_.Stat(file.path);
  if (absl::IsNotFound(info.status())) return false;
  SKEP_RETURN_IF_ERROR(info.status());
  if (info->kind != fs::EntryKind::kFile || info->size < file.size ||
      (info->size > file.size && !file.may_grow))
    return false;
  // Readers stop at the last length that a stream has flushed.
  const auto flushed =
      file.may_grow ? table::ReadFlushLength(fs_, file.path) : std::optional<int64_t>();
  if (flushed.ok() && flushed->value_or(file.size) < file.size) return false;
  const absl::Status read = flushed.ok() ? table::VerifyFile(fs_, file).status() : flushed.status();
  if (!table::IsDamage(read)) SKEP_RETURN_IF_ERROR(read);
  return read.ok();
}

absl::StatusOr<std::string> GoodCopies::Find(const FileRecord& record, const std::string& path) {
  if (const auto known = found_.find(path); known != found_.end()) return known->second;
  SKEP_ASSIGN_OR_RETURN(bool is_intact, IsIntact(dir_, record, path));
  if (is_intact) return found_[path] = dir_;
  for (const std::string& place : OtherPlaces()) {
    SKEP_ASSIGN_OR_RETURN(is_intact, IsIntact(place, record, path));
    if (is_intact) return found_[path] = place;
  }
  return found_[path] = "";
}

// What readers would have chosen without the output.
FileSizes GoodCopies::GuessInputs(const acid::AcidDirName& output) const {
  const FileSizes& known = partition_.with_cleaned.files;
  acid::Listing listing = table::WithRecordedFiles({}, known, partition_.write_ids);
  std::erase_if(listing.dirs, [&](const acid::AcidDir& dir) {
    return !acid::Covers(output, dir.name) || table::AreOfOneCompaction(output, dir.name);
  });
  if (output.kind != acid::DirKind::kBase) listing.originals.clear();
  FileSizes inputs;
  const auto selection =
      acid::SelectDirectories(listing, partition_.write_ids, partition_.visibility);
  for (const acid::Judged& judged : selection.value_or(acid::Selection()).judged) {
    if (judged.verdict == acid::Verdict::kChosen)
      inputs.merge(table::FilesUnder(known, judged.name));
  }
  std::erase_if(inputs, [](const auto& one) { return one.first.ends_with('/'); });
  return inputs;
}

FileRecord GoodCopies::InputsOf(const acid::AcidDirName& output, int64_t fingerprint) {
  const auto is_right = [&](const FileSizes& inputs) {
    return table::InputFingerprint(inputs) == fingerprint % table::kRebalanceFingerprint;
  };
  std::vector<std::string> places = OtherPlaces();
  places.push_back(dir_);
  // An interrupted repair has left the output there.
  const std::string aside = compact::SetAsideRoot(dir_);
  for (const fs::DirEntry& entry : fs_.List(aside).value_or(std::vector<fs::DirEntry>()))
    places.push_back(fs::JoinPath(aside, entry.name));
  FileSizes files = GuessInputs(output);
  for (auto place = places.begin(); place != places.end() && !is_right(files); ++place)
    files = table::ReadManifest(fs_, fs::JoinPath(*place, output.name))
                .value_or(std::nullopt)
                .value_or(FileSizes());
  FileRecord inputs;
  if (!is_right(files)) return inputs;
  const FileRecord& known = partition_.with_cleaned;
  for (const auto& [path, size] : files) {
    const std::string dir(table::DirectoryOfFile(path));
    const auto name = acid::ParseDirName(dir).value_or(std::nullopt);
    // A batch may hold aborted rows, and those aborts are forgotten with the history.
    if (name && acid::IsStreamingDelta(*name) && table::FilesUnder(known.files, dir).empty())
      return {};
    if (size == 0) continue;
    inputs.files[path] = known.files.contains(path) ? known.files.at(path) : size;
    if (known.files.contains(dir + "/")) inputs.files[dir + "/"] = known.files.at(dir + "/");
    if (const auto checksum = FindChecksum(known.checksums, path))
      inputs.checksums[path] = *checksum;
  }
  return inputs;
}

}  // namespace skep::client
