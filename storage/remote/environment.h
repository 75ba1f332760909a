#pragma once

#include <cstdlib>
#include <initializer_list>
#include <string>

namespace skep::fs::remote {

// The value of the first of these environment variables that is not empty, or "".
inline std::string FirstVariable(std::initializer_list<const char*> names) {
  for (const char* name : names) {
    const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): Skep never sets any
    if (value != nullptr && *value != '\0') return value;
  }
  return "";
}

}  // namespace skep::fs::remote
