#include "storage/format/predicate.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <optional>
#include <set>

#include <arrow/array.h>
#include <arrow/buffer.h>
#include <arrow/record_batch.h>
#include <arrow/util/bit_run_reader.h>

#include "storage/base/edit_distance.h"
#include "storage/base/status_macros.h"
#include "storage/base/vectorized.h"
#include "storage/format/compare_values.h"
#include "storage/format/value_text.h"
#include "storage/model/errors.h"

namespace skep::format {

namespace {

// SQL's third value lies between the other two, so that AND is the minimum and OR the maximum.
enum Truth : int8_t { kFalse = 0, kUnknown = 1, kTrue = 2 };
using Truths = std::vector<int8_t>;

// Makes `a` the OR or the AND of both.
SKEP_VECTORIZED void Combine(bool is_or, const Truths& b, Truths& a) {
  const int8_t* const from = b.data();
  int8_t* const to = a.data();
  for (size_t i = 0, rows = a.size(); i < rows; ++i)
    to[i] = is_or ? std::max(to[i], from[i]) : std::min(to[i], from[i]);
}

Orders OrdersThatSatisfy(PredicateOp op) {
  return {.less = op == PredicateOp::kLt || op == PredicateOp::kLe || op == PredicateOp::kNotEq,
          .equal = op != PredicateOp::kLt && op != PredicateOp::kGt && op != PredicateOp::kNotEq,
          .greater = op == PredicateOp::kGt || op == PredicateOp::kGe || op == PredicateOp::kNotEq,
          .unordered = op == PredicateOp::kNotEq};
}

// What comparing any value of a range to a literal can give; never too few orders.
// `equality`: whether it matters if the value itself can be there, which may have to be read.
Orders OrdersOf(const ColumnRange& range, const Literal& literal, bool equality) {
  Orders orders;
  const auto* number = std::get_if<double>(&literal);
  orders.unordered = number != nullptr;
  if (number != nullptr && std::isnan(*number)) return orders;
  const Order low = range.min ? CompareLiterals(*range.min, literal) : -1;
  const Order high = range.max ? CompareLiterals(*range.max, literal) : 1;
  orders.less = !low || *low < 0;
  orders.greater = !high || *high > 0;
  orders.equal = (!low || *low <= 0) && (!high || *high >= 0) &&
                 (!equality || !range.may_contain || range.may_contain(literal));
  return orders;
}

bool IsLeaf(PredicateOp op) {
  return op != PredicateOp::kAnd && op != PredicateOp::kOr && op != PredicateOp::kNot;
}

bool CanCompare(const HiveType& type) {
  return IsPrimitive(type) && type.kind != TypeKind::kBinary;
}

absl::StatusOr<const Column*> FindColumn(const std::string& name,
                                         const std::vector<Column>& columns) {
  const Column* nearest = nullptr;
  for (const Column& column : columns) {
    if (column.name == name) return &column;
    if (nearest == nullptr || EditDistance(name, column.name) < EditDistance(name, nearest->name)) {
      nearest = &column;
    }
  }
  return MakeError(ErrorReason::kInvalidRequest,
                   "no column \"" + name + "\"" +
                       (nearest == nullptr ? "" : "; the nearest is \"" + nearest->name + "\""),
                   {{"column", name}});
}

absl::Status CheckShape(const Predicate& predicate) {
  const size_t literals = predicate.literals.size();
  bool fits = true;
  switch (predicate.op) {
    case PredicateOp::kIn:
      fits = literals >= 1;
      break;
    case PredicateOp::kBetween:
      fits = literals == 2;
      break;
    case PredicateOp::kIsNull:
      fits = literals == 0;
      break;
    case PredicateOp::kNullSafeEq:
      fits = literals <= 1;
      break;  // none: <=> NULL
    case PredicateOp::kNot:
      fits = literals == 0 && predicate.children.size() == 1;
      break;
    case PredicateOp::kAnd:
    case PredicateOp::kOr:
      fits = literals == 0;
      break;
    default:
      fits = literals == 1;
  }
  if (IsLeaf(predicate.op) && !predicate.children.empty()) fits = false;
  return fits ? absl::OkStatus()
              : MakeError(ErrorReason::kInvalidRequest,
                          "a predicate with the wrong number of operands",
                          {{"column", predicate.column}});
}

}  // namespace

struct BoundPredicate::Node {
  PredicateOp op = PredicateOp::kAnd;
  std::string column;
  HiveType type;
  std::vector<Literal> literals;
  std::vector<std::unique_ptr<Node>> children;

  static absl::StatusOr<std::unique_ptr<Node>> Make(const Predicate& predicate,
                                                    const std::vector<Column>& columns) {
    SKEP_RETURN_IF_ERROR(CheckShape(predicate));
    auto node = std::make_unique<Node>();
    node->op = predicate.op;
    for (const Predicate& child : predicate.children) {
      SKEP_ASSIGN_OR_RETURN(std::unique_ptr<Node> bound, Make(child, columns));
      node->children.push_back(std::move(bound));
    }
    if (!IsLeaf(predicate.op)) return node;
    SKEP_ASSIGN_OR_RETURN(const Column* column, FindColumn(predicate.column, columns));
    node->column = column->name;
    node->type = column->type;
    if (!predicate.literals.empty() && !CanCompare(column->type)) {
      return MakeError(ErrorReason::kInvalidRequest,
                       "column " + column->name + " of type " + column->type.ToString() +
                           " cannot be compared; IS NULL is all that works on it",
                       {{"column", column->name}});
    }
    for (const std::string& text : predicate.literals) {
      std::optional<Literal> literal = ParseLiteral(text, column->type);
      if (!literal) {
        return MakeError(ErrorReason::kInvalidRequest,
                         "\"" + text + "\" is not a valid " + column->type.ToString() +
                             " (column " + column->name + ")",
                         {{"column", column->name}, {"literal", text}});
      }
      node->literals.push_back(*std::move(literal));
    }
    return node;
  }

  void Collect(std::set<std::string>* names) const {
    if (IsLeaf(op)) names->insert(column);
    for (const auto& child : children) child->Collect(names);
  }

  // Whatever it returns for a null is of no use.
  Truths OfValues(const arrow::Array& array) const {
    if (array.type_id() == arrow::Type::DICTIONARY) {
      const Truths entries =
          OfValues(*static_cast<const arrow::DictionaryArray&>(array).dictionary());
      const uint8_t* const indexes = array.data()->GetValues<uint8_t>(1);
      Truths out(array.length());
      std::transform(indexes, indexes + out.size(), out.begin(), [of = entries.data()](uint8_t i) {
        return of[i];
      });
      return out;
    }
    const bool between = op == PredicateOp::kBetween;
    Truths out(array.length(), between ? 1 : 0);
    for (const Literal& literal : literals) {
      const PredicateOp side = &literal == literals.data() ? PredicateOp::kGe : PredicateOp::kLe;
      const Orders wanted = OrdersThatSatisfy(between ? side : op);
      Combine(!between, CompareValues(array, type.kind, literal, wanted), out);
    }
    for (int8_t& truth : out) truth *= kTrue;
    return out;
  }

  Truths Leaf(const arrow::Array& array) const {
    Truths out = OfValues(array);
    if (array.null_count() == 0) return out;
    const bool tests_null = literals.empty();
    const Truth of_null = tests_null ? kTrue : op == PredicateOp::kNullSafeEq ? kFalse : kUnknown;
    arrow::internal::BitRunReader runs(array.null_bitmap_data(), array.offset(), array.length());
    for (auto truth = out.begin(); truth != out.end();) {
      const arrow::internal::BitRun valid = runs.NextRun();
      if (!valid.set) std::fill_n(truth, valid.length, of_null);
      truth += valid.length;
    }
    return out;
  }

  // Which truths a row of these ranges can have, as a set of 1 << Truth.
  static constexpr uint32_t kCanBeFalse = 1U << kFalse;
  static constexpr uint32_t kCanBeUnknown = 1U << kUnknown;
  static constexpr uint32_t kCanBeTrue = 1U << kTrue;

  uint32_t PossibleLeaf(const ColumnRange& range) const {
    if (op == PredicateOp::kIsNull || (op == PredicateOp::kNullSafeEq && literals.empty())) {
      return (range.may_be_null ? kCanBeTrue : 0) | (range.may_have_values ? kCanBeFalse : 0);
    }
    uint32_t possible = 0;
    if (range.may_be_null) possible |= op == PredicateOp::kNullSafeEq ? kCanBeFalse : kCanBeUnknown;
    if (!range.may_have_values) return possible;
    const bool equality = op == PredicateOp::kEq || op == PredicateOp::kNullSafeEq ||
                          op == PredicateOp::kNotEq || op == PredicateOp::kIn;
    const Orders orders = OrdersOf(range, literals[0], equality);
    bool is_true = false, is_false = true;
    switch (op) {
      case PredicateOp::kBetween: {
        const Orders high = OrdersOf(range, literals[1], equality);
        is_true = (orders.equal || orders.greater) && (high.equal || high.less);
        break;
      }
      case PredicateOp::kIn:
        is_true = std::any_of(literals.begin(), literals.end(), [&](const Literal& literal) {
          return OrdersOf(range, literal, equality).equal;
        });
        break;
      default:
        is_true = orders.AnyOf(OrdersThatSatisfy(op));
        is_false = orders.AnyBut(OrdersThatSatisfy(op));
    }
    return possible | (is_true ? kCanBeTrue : 0) | (is_false ? kCanBeFalse : 0);
  }

  uint32_t Possible(const RangeOfColumn& range_of) const {
    if (IsLeaf(op)) return PossibleLeaf(range_of(column, type).value_or(ColumnRange()));
    const bool is_or = op == PredicateOp::kOr;
    uint32_t possible = is_or ? kCanBeFalse : kCanBeTrue;
    for (const auto& child : children) {
      const uint32_t below = child->Possible(range_of);
      uint32_t both = 0;
      for (const Truth a : {kFalse, kUnknown, kTrue}) {
        for (const Truth b : {kFalse, kUnknown, kTrue}) {
          if ((possible >> a & 1) == 0 || (below >> b & 1) == 0) continue;
          both |= 1U << (is_or ? std::max(a, b) : std::min(a, b));
        }
      }
      possible = both;
    }
    if (op == PredicateOp::kNot) {
      possible = (possible & kCanBeUnknown) | ((possible & kCanBeTrue) != 0 ? kCanBeFalse : 0) |
                 ((possible & kCanBeFalse) != 0 ? kCanBeTrue : 0);
    }
    return possible;
  }

  absl::StatusOr<Truths> Evaluate(const arrow::RecordBatch& batch) const {
    const auto rows = static_cast<size_t>(batch.num_rows());
    if (IsLeaf(op)) {
      const std::shared_ptr<arrow::Array> array = batch.GetColumnByName(column);
      if (array == nullptr) {
        return MakeError(ErrorReason::kInternal, "the batch lacks column " + column);
      }
      return Leaf(*array);
    }
    Truths out(rows, op == PredicateOp::kOr ? kFalse : kTrue);
    for (const auto& child : children) {
      SKEP_ASSIGN_OR_RETURN(const Truths below, child->Evaluate(batch));
      Combine(op == PredicateOp::kOr, below, out);
    }
    if (op == PredicateOp::kNot) {
      for (int8_t& truth : out) truth = static_cast<int8_t>(kTrue - truth);
    }
    return out;
  }
};

BoundPredicate::BoundPredicate(std::unique_ptr<Node> root) : root_(std::move(root)) {}
BoundPredicate::~BoundPredicate() = default;
BoundPredicate::BoundPredicate(BoundPredicate&&) noexcept = default;
BoundPredicate& BoundPredicate::operator=(BoundPredicate&&) noexcept = default;

absl::StatusOr<BoundPredicate> BoundPredicate::Bind(const Predicate& predicate,
                                                    const std::vector<Column>& columns) {
  SKEP_ASSIGN_OR_RETURN(std::unique_ptr<Node> root, Node::Make(predicate, columns));
  return BoundPredicate(std::move(root));
}

absl::StatusOr<std::shared_ptr<arrow::BooleanArray>> BoundPredicate::Evaluate(
    const arrow::RecordBatch& batch) const {
  SKEP_ASSIGN_OR_RETURN(Truths truths, root_->Evaluate(batch));
  std::vector<uint8_t> bits((truths.size() + 7) / 8);
  truths.resize(8 * bits.size());
  for (size_t i = 0; i < bits.size(); ++i) {
    uint64_t eight = 0;
    std::memcpy(&eight, &truths[8 * i], sizeof(eight));
    // Takes the bit that only kTrue has from each byte; the product moves bit 8i to bit 56 + i.
    bits[i] = static_cast<uint8_t>((eight >> 1 & 0x0101010101010101U) * 0x0102040810204080U >> 56);
  }
  return std::make_shared<arrow::BooleanArray>(batch.num_rows(),
                                               arrow::Buffer::FromVector(std::move(bits)));
}

bool BoundPredicate::MayMatch(const RangeOfColumn& range_of) const {
  return (root_->Possible(range_of) & Node::kCanBeTrue) != 0;
}

std::vector<std::string> BoundPredicate::columns() const {
  std::set<std::string> names;
  root_->Collect(&names);
  return {names.begin(), names.end()};
}

}  // namespace skep::format
