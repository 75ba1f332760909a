#pragma once

#include "storage/model/table.h"

namespace skep {

// Columns called _col0, _col1, … are matched by position in every mode.
enum class ColumnMatching {
  // By position, as Hive 4 reads ORC, but only if no name has moved. Hive 3 matches by name, so
  // there the file cannot tell which is meant.
  kUnambiguous,
  kName,
  kPosition,
};

// The property `skep.column.matching`, or else Hive's behaviour for the format.
ColumnMatching ColumnMatchingOf(FileFormat format, const Properties& properties);

}  // namespace skep
