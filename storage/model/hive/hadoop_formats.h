#pragma once

// SequenceFile and RCFile. Their tables have FileFormat::kOther, and the names of their classes
// among their properties.

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/hive/metastore_text.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/table.h"

namespace skep {

// What a binary RCFile does not record: how its times were stored, and, for a partition that is
// older than a change of the table, the types of its columns, separated by semicolons.
inline constexpr std::string_view kRcFileZoneProperty = "skep.rcfile.timezone";
inline constexpr std::string_view kRcFileCalendarProperty = "skep.rcfile.proleptic.gregorian";
inline constexpr std::string_view kRcFileTypesProperty = "skep.rcfile.column.types";

enum class HadoopFormat { kNone, kSequenceFile, kTextRcFile, kBinaryRcFile };

// `input_format` is a class, or the word after STORED AS. kNone also for a SerDe that Skep lacks.
inline HadoopFormat HadoopFormatOf(std::string_view input_format, std::string_view serde) {
  if (input_format.ends_with(".SequenceFileInputFormat") ||
      AsciiEqualsIgnoreCase(input_format, "SEQUENCEFILE")) {
    const bool is_text = serde.empty() || serde.ends_with(".LazySimpleSerDe") ||
                         IsJsonSerde(serde) || IsCsvSerde(serde) || IsMultiDelimitSerde(serde);
    return is_text ? HadoopFormat::kSequenceFile : HadoopFormat::kNone;
  }
  const bool is_word = AsciiEqualsIgnoreCase(input_format, "RCFILE");
  if (!is_word && !input_format.ends_with(".RCFileInputFormat")) return HadoopFormat::kNone;
  if (serde.ends_with(".LazyBinaryColumnarSerDe") || (is_word && serde.empty()))
    return HadoopFormat::kBinaryRcFile;
  return serde.ends_with(".ColumnarSerDe") ? HadoopFormat::kTextRcFile : HadoopFormat::kNone;
}

inline HadoopFormat HadoopFormatOf(FileFormat format, const Properties& properties) {
  if (format != FileFormat::kOther) return HadoopFormat::kNone;
  return HadoopFormatOf(PropertyIgnoreCase(properties, kInputFormatProperty),
                        PropertyIgnoreCase(properties, kSerdeProperty));
}

// The table's columns with the types that they have in its binary RCFiles.
inline absl::StatusOr<std::vector<Column>> RcFileColumns(std::vector<Column> columns,
                                                         const Properties& properties) {
  const std::string text = PropertyIgnoreCase(properties, kRcFileTypesProperty);
  if (text.empty()) return columns;
  const std::vector<std::string_view> types = SplitText(text, ';');
  for (size_t i = 0; i < std::min(types.size(), columns.size()); ++i) {
    SKEP_ASSIGN_OR_RETURN(columns[i].type, ParseMetastoreType(std::string(types[i])));
  }
  return columns;
}

// Whether a binary RCFile has the same bytes for a value of either type.
inline bool SameInBinaryRcFile(const HiveType& a, const HiveType& b) {
  const auto encoding = [](TypeKind kind) {
    if (kind == TypeKind::kVarchar) return TypeKind::kString;
    return kind == TypeKind::kInt ? TypeKind::kBigint : kind;
  };
  if (encoding(a.kind) != encoding(b.kind)) return false;
  for (size_t i = 0; i < std::min(a.children.size(), b.children.size()); ++i) {
    if (!SameInBinaryRcFile(a.children[i], b.children[i])) return false;
  }
  return true;
}

}  // namespace skep
