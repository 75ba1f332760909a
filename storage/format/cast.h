#pragma once

// Converts a column from the type it has in a file to the type it has in the table.

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>
#include <arrow/type_fwd.h>

#include "storage/format/column_builder.h"
#include "storage/model/hive_type.h"

namespace skep::format {

enum class CastRule {
  kWidening,  // the type changes of schema evolution
  kAny,       // between any primitive types, if each value allows it
  // The last two leave out the struct fields that the new type lacks, so nothing may store their
  // result in place of the source.
  kProjecting,  // kWidening otherwise
  kAsHive,  // of Parquet and Avro: between any numbers; what does not fit is rounded, cut or null
};

// True if schema evolution can read every value of `from` as a `to`. Numbers may be rounded to a
// float or double.
bool HoldsAllValues(const HiveType& from, const HiveType& to);

// Struct fields are matched by name in any case; those that the source lacks are null. Immutable.
class Cast {
 public:
  // Returns nullopt if `rule` forbids the change.
  static std::optional<Cast> Make(const HiveType& from, const HiveType& to, CastRule rule);

  // Errors: kValueOutOfRange for a value that would be cut or is not of the new type; its metadata
  // `row` is the index in `array`.
  absl::StatusOr<std::shared_ptr<arrow::Array>> Apply(
      const std::shared_ptr<arrow::Array>& array) const;

 private:
  // `text` is left holding the value that failed.
  bool Append(const arrow::Array& array, int64_t row, ColumnBuilder& out, std::string* text) const;
  void AppendAsHive(const arrow::Array& array,
                    int64_t row,
                    ColumnBuilder& out,
                    std::string* text) const;
  bool AppendFields(const arrow::StructArray& array,
                    int64_t row,
                    ColumnBuilder& out,
                    std::string* text) const;

  CastRule rule_ = CastRule::kWidening;
  HiveType from_;
  HiveType to_;
  std::vector<Cast> children_;  // by child of `to_`
  int source_field_ = -1;       // within the parent struct; -1 if it has no such field
};

}  // namespace skep::format
