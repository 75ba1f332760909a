#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

#include "client/ingest/value_parser.h"

namespace skep::ingest {

// Puts the members of JSON objects into the columns that their keys name. Thread-compatible.
class JsonColumns {
 public:
  JsonColumns(std::vector<Column> columns, bool ignore_extra)
      : columns_(std::move(columns)), ignore_extra_(ignore_extra) {}

  std::optional<size_t> Find(const std::string& key);
  // Makes the object the row with index `row`. A column that it lacks stays shorter. Errors begin
  // with `place`, and leave `rows` unusable.
  absl::Status Append(const format::JsonValue& object,
                      int64_t row,
                      ValueParser& values,
                      format::BatchBuilder& rows,
                      absl::FunctionRef<std::string()> place);

 private:
  std::vector<Column> columns_;
  bool ignore_extra_;
  std::unordered_map<std::string, size_t> by_key_;
};

}  // namespace skep::ingest
