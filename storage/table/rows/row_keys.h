#pragma once

#include <string>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>
#include <arrow/type_fwd.h>

#include "storage/model/hive/row_order.h"
#include "storage/model/table.h"

namespace skep::table {

// Encodes some columns of each row as bytes that compare as Hive compares the values. NaN is the
// highest value. Immutable.
class RowKeys {
 public:
  RowKeys() = default;
  explicit RowKeys(std::vector<SortColumn> order) : parts_(std::move(order)) {}
  // Each of `order` is the name of one of `columns`, optionally followed by ASC or DESC. Null is
  // the lowest value. Errors: kInvalidRequest for an unknown column or one that is not of a
  // primitive type.
  static absl::StatusOr<RowKeys> Make(const std::vector<Column>& columns,
                                      const std::vector<std::string>& order);
  // By the property `skep.sorted.by`.
  static absl::StatusOr<RowKeys> SortOrderOf(const std::vector<Column>& columns,
                                             const Properties& properties);

  std::vector<std::string> names() const;
  // `rows` must have the key columns, by name and in the types of vocabulary.h.
  std::vector<std::string> Encode(const arrow::RecordBatch& rows) const;

 private:
  std::vector<SortColumn> parts_;
};

}  // namespace skep::table
