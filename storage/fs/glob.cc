#include "storage/fs/glob.h"

#include <fnmatch.h>

#include "storage/base/status_macros.h"

namespace skep::fs {
namespace {

// "{a,b}" becomes fnmatch's "@(a|b)".
std::string ExtendedPattern(const std::string& pattern) {
  std::string extended;
  int depth = 0;
  for (const char c : pattern) {
    if (c == '{') {
      ++depth;
      extended += "@(";
    } else if (c == '}' && depth > 0) {
      --depth;
      extended += ')';
    } else {
      if (c == '(' || c == ')' || c == '|') extended += '\\';
      extended += c == ',' && depth > 0 ? '|' : c;
    }
  }
  return extended;
}

}  // namespace

absl::StatusOr<std::vector<std::string>> ExpandPattern(FileSystem& fs, const std::string& pattern) {
  std::vector<std::string> paths;
  if (fs.Stat(pattern).ok()) return std::vector{pattern};
  if (pattern.find_first_of("*?[{") == std::string::npos || ParentPath(pattern) == pattern)
    return paths;
  const std::string wanted = ExtendedPattern(BaseName(pattern));
  SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> parents,
                        ExpandPattern(fs, ParentPath(pattern)));
  for (const std::string& parent : parents) {
    SKEP_ASSIGN_OR_RETURN(const FileInfo info, fs.Stat(parent));
    if (info.kind != EntryKind::kDirectory) continue;
    SKEP_ASSIGN_OR_RETURN(const std::vector<DirEntry> entries, fs.List(parent));
    for (const DirEntry& entry : entries) {
      if (entry.name.find_first_of("._") != 0 &&
          fnmatch(wanted.c_str(), entry.name.c_str(), FNM_EXTMATCH) == 0)
        paths.push_back(JoinPath(parent, entry.name));
    }
  }
  return paths;
}

}  // namespace skep::fs
