#include "storage/table/scan_filter.h"

#include <algorithm>
#include <utility>

#include <arrow/api.h>

#include "storage/base/status_macros.h"

namespace skep::table {
namespace {

// The literals must be valid.
format::KeyFilter KeysOfList(const format::Predicate& list, const HiveType& type) {
  auto keys = std::make_shared<format::KeySet>();
  for (const std::string& text : list.literals) {
    const format::Literal literal = format::ParseLiteral(text, type).value_or(text);
    if (const std::optional<int64_t> key = format::KeySet::IntegerKey(literal)) {
      keys->AddIntegers({&*key, 1});
    } else {
      keys->AddString(std::get<std::string>(literal));
    }
  }
  keys->Finish();
  return {list.column, std::move(keys)};
}

}  // namespace

absl::Status ScanFilter::AddPredicate(const format::Predicate& predicate,
                                      const std::vector<Column>& columns,
                                      bool required) {
  if (predicate.op == format::PredicateOp::kAnd) {
    for (const format::Predicate& child : predicate.children)
      SKEP_RETURN_IF_ERROR(AddPredicate(child, columns, required));
    return absl::OkStatus();
  }
  SKEP_ASSIGN_OR_RETURN(auto bound, format::BoundPredicate::Bind(predicate, columns));
  const auto column = std::ranges::find(columns, predicate.column, &Column::name);
  // A predicate would compare each row with each literal.
  if (!required && predicate.op == format::PredicateOp::kIn &&
      format::KeySet::Supports(column->type)) {
    AddKeys(KeysOfList(predicate, column->type));
  } else {
    tests_.push_back({.predicate = std::move(bound), .required = required});
  }
  return absl::OkStatus();
}

void ScanFilter::AddKeys(format::KeyFilter keys) { tests_.push_back({.keys = std::move(keys)}); }

absl::Status ScanFilter::Test::Apply(format::ColumnSource columns,
                                     format::RowSelection* rows) const {
  if (!predicate) {
    SKEP_ASSIGN_OR_RETURN(const auto values, columns(keys.column));
    keys.keys->Narrow(*values, rows);
    return absl::OkStatus();
  }
  const int64_t length = rows->back() + 1;
  arrow::FieldVector fields;
  arrow::ArrayVector arrays;
  for (const std::string& name : predicate->columns()) {
    SKEP_ASSIGN_OR_RETURN(const auto values, columns(name));
    arrays.push_back(values->Slice(0, length));
    fields.push_back(arrow::field(name, values->type()));
  }
  const auto batch = arrow::RecordBatch::Make(arrow::schema(fields), length, std::move(arrays));
  SKEP_ASSIGN_OR_RETURN(const auto passes, predicate->Evaluate(*batch));
  format::KeepRows(rows, [bits = passes->values()->data()](uint32_t row) {
    return arrow::bit_util::GetBit(bits, row);
  });
  return absl::OkStatus();
}

absl::Status ScanFilter::Apply(format::ColumnSource columns, format::RowSelection* rows) {
  constexpr double kTooManyPassing = 0.8;
  constexpr int kBatchesBetweenTries = 7;
  for (Test& test : tests_) {
    if (rows->empty()) break;
    if (test.batches_to_skip > 0) {
      --test.batches_to_skip;
      continue;
    }
    const auto before = static_cast<double>(rows->size());
    SKEP_RETURN_IF_ERROR(test.Apply(columns, rows));
    const double passing = static_cast<double>(rows->size()) / before;
    test.passing = (test.passing + passing) / 2;
    if (!test.required && passing > kTooManyPassing) test.batches_to_skip = kBatchesBetweenTries;
  }
  std::ranges::sort(tests_, {}, &Test::passing);
  return absl::OkStatus();
}

}  // namespace skep::table
