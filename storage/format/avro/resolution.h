#pragma once

// Avro's schema resolution: what the values of a file mean to its table.

#include <optional>
#include <string>
#include <vector>

#include "storage/format/avro/schema.h"

namespace skep::format {

// How to read values of one type. It points into both schemas.
struct AvroReading {
  const AvroType* stored = nullptr;
  const AvroType* declared = nullptr;  // its counterpart in the table's schema, if there is one
  HiveType type;                       // of the result, which a Cast takes to the column's
  // A record's fields, then the defaults of those that it lacks; a union's branches; an element.
  std::vector<AvroReading> children;

  std::optional<size_t> field;                 // its place in the parent struct; unset: skip it
  std::optional<size_t> tag;                   // its place in the union that the table has here
  const std::string* default_value = nullptr;  // read this instead of the file
  bool readable = true;                        // or else a value here is an error
};

// `declared` is the record of avro.schema.literal or avro.schema.url, if the table has one, and
// gives aliases and defaults. As in Hive, `columns` decide whether a number is a date or timestamp.
// They may be empty.
AvroReading ResolveAvroRecord(const AvroType& stored,
                              const AvroType* declared,
                              const std::vector<Column>& columns);

// The type to declare for a field of type `own` that is loaded into a column of type `target`, so
// that a binary column gets the stored bytes and an integer column the stored count of a time.
// Returns nullopt if there is nothing to declare.
std::optional<HiveType> AvroTypeForInput(const HiveType& own, const HiveType& target);

}  // namespace skep::format
