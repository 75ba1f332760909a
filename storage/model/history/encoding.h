#pragma once

// The stored form of a table's history. A server holds millions of versions and replaced files in
// memory, so each is written as its difference from the one before. docs/internals/store.md has the
// format. The decoders return nullopt or false for bytes that no encoder wrote.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>

#include "storage/model/file_record.h"
#include "storage/model/history/version.h"
#include "storage/model/table.h"

namespace skep {

// `previous` is the last version in `bytes`, or a default one.
void AppendVersion(const CommittedVersion& version,
                   const CommittedVersion& previous,
                   std::string& bytes);
std::optional<std::vector<CommittedVersion>> DecodeVersions(int64_t first_number,
                                                            std::string_view bytes);

// What a table was before a change of its columns.
struct FormerColumns {
  int64_t last_version = 0;  // the newest at the time of the change
  std::vector<Column> columns = {};
  Properties properties = {};  // some say how columns are found in files
};
std::string EncodeFormerColumns(const FormerColumns& former);
std::optional<FormerColumns> DecodeFormerColumns(std::string_view bytes);

using RecordedFiles = std::map<std::string, RecordedFile>;  // by path
using FileVisitor = absl::FunctionRef<void(const std::string& path, const RecordedFile& file)>;
// Leaves out `checked_at`. Results can be joined.
std::string EncodeRecordedFiles(const RecordedFiles& files);
bool DecodeRecordedFiles(std::string_view bytes, FileVisitor visit);

}  // namespace skep
