#include "storage/table/inspect/faulty_indexes.h"

#include "storage/acid/names.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/orc/read/faulty_index.h"
#include "storage/model/errors.h"
#include "storage/model/remedy.h"
#include "storage/table/file_facts.h"

namespace skep::table {
namespace {

absl::StatusOr<bool> ExamineIndexes(fs::FileSystem& fs, const std::string& path) {
  SKEP_ASSIGN_OR_RETURN(const auto file, fs.OpenForRead(path));
  absl::StatusOr<orc::Tail> tail = orc::ReadTail(*file, file->size());
  if (!tail.ok()) {  // a stream may have written beyond its last tail
    SKEP_ASSIGN_OR_RETURN(const auto flushed, ReadFlushLength(fs, path));
    if (flushed && *flushed < file->size()) tail = orc::ReadTail(*file, *flushed);
  }
  SKEP_RETURN_IF_ERROR(tail.status());
  return orc::WasWrittenWithFaultyIndex(*file, *tail);
}

}  // namespace

absl::StatusOr<bool> FileHasFaultyIndex(fs::FileSystem& fs, const std::string& path) {
  absl::StatusOr<bool> faulty = ExamineIndexes(fs, path);
  if (faulty.ok()) return faulty;
  const ErrorReason reason = ReasonOf(faulty.status());
  if (absl::IsNotFound(faulty.status()) || reason == ErrorReason::kCorruptFile ||
      reason == ErrorReason::kNotSupported) {
    return false;
  }
  return faulty;
}

absl::StatusOr<std::vector<std::string>> FindFaultyIndexes(fs::FileSystem& fs,
                                                           const std::string& dir,
                                                           const std::vector<std::string>& names) {
  std::vector<std::string> paths;
  for (const std::string& name : names) {
    const std::string place = fs::JoinPath(dir, name);
    if (!acid::ParseDirName(name).value_or(std::nullopt)) {
      paths.push_back(place);
      continue;
    }
    SKEP_ASSIGN_OR_RETURN(const auto files, ListVisibleFiles(fs, place));
    for (const std::string& file : files) paths.push_back(fs::JoinPath(place, file));
  }
  std::vector<std::string> found;
  for (const std::string& path : paths) {
    SKEP_ASSIGN_OR_RETURN(const bool faulty, FileHasFaultyIndex(fs, path));
    if (faulty) found.push_back(path);
  }
  return found;
}

std::string DescribeFaultyIndex(const std::string& path) {
  return Printable(path) +
         " has a faulty row index from an earlier release of Skep, on which Trino, Hive and Spark "
         "can fail";
}

std::string FaultyIndexRemedy(const std::string& object) {
  return "the rows are intact; to rewrite the file, run: skepctl compact " + ShellWord(object) +
         " --type major";
}

}  // namespace skep::table
