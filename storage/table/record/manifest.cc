#include "storage/table/record/manifest.h"

#include <fmt/format.h>

#include "storage/acid/markers.h"
#include "storage/acid/names.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/names.h"

namespace skep::table {
namespace {

// The header is followed by one "SIZE PATH" line per file, with percent-escaped path components.
constexpr std::string_view kManifestHeader = "skep-inputs 1\n";
constexpr std::string_view kOutputListHeader = "skep-outputs 1\n";
constexpr int64_t kMaxManifestBytes = int64_t{256} << 20;

// A loop of links ends in the filesystem's own error.
absl::Status AddInputFiles(fs::FileSystem& fs,
                           const std::string& dir,
                           const std::string& relative,
                           Manifest* manifest) {
  const std::string path = fs::JoinPath(dir, relative);
  // On S3 it takes three requests to learn that a path is a directory, and one to list it.
  const bool list_first = acid::IsAcidDirName(fs::BaseName(path));
  auto entries = list_first ? fs.List(path) : absl::NotFoundError("");
  if (absl::IsNotFound(entries.status())) {
    SKEP_ASSIGN_OR_RETURN(const fs::FileInfo info, fs.Stat(path));
    if (info.kind != fs::EntryKind::kDirectory) {
      manifest->emplace(relative, info.size);
      return absl::OkStatus();
    }
    entries = fs.List(path);
  }
  SKEP_RETURN_IF_ERROR(entries.status());
  for (const fs::DirEntry& entry : *entries) {
    if (acid::IsHiddenName(entry.name)) continue;
    if (acid::ParseFileName(entry.name).kind == acid::FileKind::kFlushLength) continue;
    const std::string below = fs::JoinPath(relative, entry.name);
    if (entry.size) {
      manifest->emplace(below, *entry.size);
    } else {
      SKEP_RETURN_IF_ERROR(AddInputFiles(fs, dir, below, manifest));
    }
  }
  return absl::OkStatus();
}

absl::Status DamagedManifest(const std::string& path, size_t line) {
  return MakeError(ErrorReason::kCorruptFile,
                   fmt::format("{}, line {}: not a list of compaction inputs; restore the file, or "
                               "remove it to have the inputs identified by write id",
                               Printable(path),
                               line),
                   {{"path", path}});
}

absl::Status WriteList(fs::FileSystem& fs,
                       const std::string& file,
                       std::string_view header,
                       const Manifest& manifest) {
  std::string text(header);
  for (const auto& [path, size] : manifest) {
    text += fmt::format("{} {}\n", size, JoinText(SplitText(path, '/'), "/", EscapePathComponent));
  }
  return fs::WriteSmallFile(fs, file, text);
}

absl::StatusOr<std::optional<Manifest>> ReadList(fs::FileSystem& fs,
                                                 const std::string& path,
                                                 std::string_view header) {
  const absl::StatusOr<std::string> text = fs::ReadSmallFile(fs, path, kMaxManifestBytes);
  if (absl::IsNotFound(text.status())) return std::nullopt;
  SKEP_RETURN_IF_ERROR(text.status());
  if (!text->starts_with(header)) return DamagedManifest(path, 1);
  const std::vector<std::string_view> lines = SplitText(*text, '\n');
  Manifest manifest;
  for (size_t i = 1; i < lines.size(); ++i) {
    if (lines[i].empty()) continue;
    const size_t space = lines[i].find(' ');
    const std::optional<int64_t> size = ParseInt64(lines[i].substr(0, space));
    if (!size || space == std::string_view::npos) return DamagedManifest(path, i + 1);
    manifest.emplace(UnescapePathComponent(lines[i].substr(space + 1)), *size);
  }
  return manifest;
}

}  // namespace

absl::StatusOr<Manifest> ListInputFiles(fs::FileSystem& fs,
                                        const std::string& dir,
                                        const std::vector<std::string>& inputs) {
  Manifest manifest;
  for (const std::string& input : inputs) {
    SKEP_RETURN_IF_ERROR(AddInputFiles(fs, dir, input, &manifest));
  }
  return manifest;
}

absl::Status WriteManifest(fs::FileSystem& fs,
                           const std::string& output_dir,
                           const Manifest& manifest) {
  return WriteList(fs, fs::JoinPath(output_dir, acid::kManifestFile), kManifestHeader, manifest);
}

absl::StatusOr<std::optional<Manifest>> ReadManifest(fs::FileSystem& fs,
                                                     const std::string& output_dir) {
  return ReadList(fs, fs::JoinPath(output_dir, acid::kManifestFile), kManifestHeader);
}

absl::Status WriteOutputList(fs::FileSystem& fs, const std::string& output_dir) {
  SKEP_ASSIGN_OR_RETURN(const std::vector<fs::DirEntry> entries, fs.List(output_dir));
  std::vector<std::string> names;
  for (const fs::DirEntry& entry : entries) {
    if (!acid::IsHiddenName(entry.name)) names.push_back(entry.name);
  }
  SKEP_ASSIGN_OR_RETURN(const Manifest files, ListInputFiles(fs, output_dir, names));
  return WriteList(fs, fs::JoinPath(output_dir, acid::kOutputListFile), kOutputListHeader, files);
}

absl::StatusOr<std::optional<Manifest>> ReadOutputList(fs::FileSystem& fs,
                                                       const std::string& output_dir) {
  return ReadList(fs, fs::JoinPath(output_dir, acid::kOutputListFile), kOutputListHeader);
}

}  // namespace skep::table
