#pragma once

// An export is a directory with `_data`, which is laid out like the table, and `_skep_export.json`.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "skep/table.h"

namespace skep::client {

inline constexpr std::string_view kExportManifest = "_skep_export.json";
inline constexpr std::string_view kExportData = "_data";

struct ExportManifest {
  struct File {
    std::string path;
    int64_t bytes = 0;
    uint32_t crc32c = 0;
    friend bool operator==(const File&, const File&) = default;
  };

  TableSpec table;
  std::string write_ids;  // Hive's text; empty for an external table
  // Relative to `_data`.
  std::vector<std::string> directories;
  std::vector<File> files;
  std::vector<TableConstraint> constraints;
};

absl::StatusOr<std::string> EncodeExportManifest(const ExportManifest& manifest);
// Errors: kInvalidRequest, also for a path that leaves `_data`.
absl::StatusOr<ExportManifest> DecodeExportManifest(std::string_view text);

}  // namespace skep::client
