#pragma once

#include <optional>
#include <string>

#include "storage/fs/location.h"

namespace skep::fs {

// S3 has several schemes for one place. If `location` is at or below `directory` there, returns it
// with the scheme of `directory`. Both are normalized.
inline std::optional<std::string> SpelledAsInside(const std::string& directory,
                                                  const std::string& location) {
  if (!IsObjectStore(directory) || !IsObjectStore(location)) return std::nullopt;
  std::string spelled =
      directory.substr(0, directory.find(':')) + location.substr(location.find(':'));
  if (!IsInside(directory, spelled)) return std::nullopt;
  return spelled;
}

}  // namespace skep::fs
