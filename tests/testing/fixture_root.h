#pragma once

#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>

namespace skep::testing {

// The directory named by SKEP_FIXTURES, or else ../shared/fixtures; nullopt if it does not exist.
inline std::optional<std::string> FixtureRoot() {
  const char* named = std::getenv("SKEP_FIXTURES");  // NOLINT(concurrency-mt-unsafe): never set
  std::error_code error;
  const auto root =
      std::filesystem::canonical(named != nullptr ? named : "../shared/fixtures", error);
  if (error) return std::nullopt;
  return root.string();
}

}  // namespace skep::testing
