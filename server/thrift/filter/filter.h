#pragma once

// The filters that Hive's clients send with their requests for partitions and tables.

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/model/hive_type.h"

namespace skep::thrift {

namespace filter {
struct Condition;
struct TableCondition;
}  // namespace filter

// A condition on the values of a partition. A default-constructed one matches everything.
// Immutable, thread-safe and cheap to copy.
class PartitionFilter {
 public:
  PartitionFilter() = default;

  // Reads the text of get_partitions_by_filter. Empty text matches everything.
  // Errors: kInvalidRequest naming the position and the problem.
  static absl::StatusOr<PartitionFilter> Parse(std::string_view text,
                                               const std::vector<Column>& partition_columns);

  // Reads the Kryo-serialized expression of get_partitions_by_expr and drop_partitions_req.
  // Errors: kNotSupported for any expression whose meaning is not known exactly, because
  // DROP PARTITION deletes what matches.
  static absl::StatusOr<PartitionFilter> Decode(std::string_view expression,
                                                const std::vector<Column>& partition_columns);

  // `name` is "k1=v1/k2=v2", escaped as in storage/model/names.h.
  bool Matches(std::string_view name) const;

  // A prefix that every matching name has, or "".
  std::string Prefix() const;

 private:
  PartitionFilter(filter::Condition condition, const std::vector<Column>& columns);

  std::shared_ptr<const filter::Condition> condition_;  // shared by the copies of this filter
  std::string prefix_;
};

// The filter of get_table_names_by_filter. A default-constructed one matches everything.
// Immutable, thread-safe and cheap to copy.
class TableFilter {
 public:
  struct Fields {
    std::string_view name, type, owner;
    int64_t last_access;  // seconds
    const std::map<std::string, std::string>& parameters;
  };

  // Empty text matches everything. Errors: kInvalidRequest naming the position and the problem.
  static absl::StatusOr<TableFilter> Parse(std::string_view text);

  bool Matches(const Fields& table) const;

 private:
  std::shared_ptr<const filter::TableCondition> condition_;  // shared by the copies of this filter
};

}  // namespace skep::thrift
