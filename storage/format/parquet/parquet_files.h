#pragma once

// The parts of the Parquet format. Internal to this directory.

#include <exception>
#include <memory>
#include <string>
#include <vector>

#include <arrow/array/data.h>
#include <arrow/util/type_fwd.h>
#include <parquet/exception.h>

#include "storage/format/arrow_files.h"
#include "storage/format/data_format.h"
#include "storage/format/file_errors.h"
#include "storage/format/orc/write/memory_budget.h"

namespace skep::format {

// File metadata by which Hive interprets dates.
inline constexpr char kParquetProlepticKey[] = "writer.date.proleptic";

inline constexpr int64_t kRowGroupBytes = 64 << 20;

struct ParquetOptions {
  arrow::Compression::type compression = arrow::Compression::SNAPPY;
  // INT96 is the only form that Hive 3 reads. But before 1582-10-15, Hive takes it for the Julian
  // calendar and Trino for the Gregorian one.
  bool int96_timestamps = true;
};

absl::StatusOr<std::unique_ptr<RowReader>> OpenParquetReader(
    fs::FileSystem& fs,
    const std::string& path,
    const std::vector<Column>& table_columns,
    const Properties& properties);
absl::StatusOr<std::unique_ptr<RowWriter>> CreateParquetWriter(fs::FileSystem& fs,
                                                               const std::string& path,
                                                               const std::vector<Column>& columns,
                                                               const ParquetOptions& options,
                                                               orc::MemoryBudget& budget);

// Runs `call`, turning the library's exceptions into errors about `path`.
template <class Call>
auto CatchParquet(const std::string& path, const Call& call) -> decltype(call()) {
  try {
    return call();
  } catch (const parquet::ParquetStatusException& error) {
    return FileStatus(path, error.status());
  } catch (const std::exception& error) {
    return DamagedFile(path, error.what());
  }
}

// Adds the arrays of type `id` at any depth of `data` to `found`, depth first.
inline void FindArrays(arrow::ArrayData& data,
                       arrow::Type::type id,
                       std::vector<arrow::ArrayData*>* found) {
  if (data.type->id() == id) return found->push_back(&data);
  for (const auto& child : data.child_data) FindArrays(*child, id, found);
}

// Replaces each value of type `id` in `data` by `convert(value)`, in new buffers. Returns false if
// that gives nullopt.
template <class T, class Convert>
bool ConvertValues(arrow::ArrayData& data, arrow::Type::type id, const Convert& convert) {
  std::vector<arrow::ArrayData*> arrays;
  FindArrays(data, id, &arrays);
  for (arrow::ArrayData* array : arrays) {
    std::vector<T> values(array->offset + array->length);
    for (int64_t i = 0; i < array->length; ++i) {
      if (array->IsNull(i)) continue;
      const auto converted = convert(array->GetValues<T>(1)[i]);
      if (!converted) return false;
      values[array->offset + i] = static_cast<T>(*converted);
    }
    array->buffers[1] = arrow::Buffer::FromVector(std::move(values));
  }
  return true;
}

}  // namespace skep::format
