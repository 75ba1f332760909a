#pragma once

#include <memory>
#include <string_view>

#include "storage/format/data_format.h"

namespace skep::format {

// "int96" or "int64"
inline constexpr std::string_view kParquetTimestampProperty = "skep.parquet.timestamp";

// Writing fails with kInvalidRequest for a bad `parquet.compression`.
std::unique_ptr<DataFormat> MakeParquetFormat(fs::FileSystem& fs,
                                              const Properties& properties,
                                              uint64_t write_memory);

// Writes a file that belongs to no table, with Parquet's own timestamp types. Errors name `name`.
absl::StatusOr<std::unique_ptr<RowWriter>> CreateParquetExport(
    std::unique_ptr<fs::WritableFile> file,
    const std::string& name,
    const std::vector<Column>& columns);

}  // namespace skep::format
