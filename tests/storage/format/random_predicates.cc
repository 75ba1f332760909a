#include "tests/storage/format/random_predicates.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <arrow/array.h>
#include <arrow/record_batch.h>
#include <nlohmann/json.hpp>

#include "storage/base/status_macros.h"
#include "storage/format/vocabulary.h"

namespace skep::testing {

using format::BoundPredicate;
using format::Predicate;
using format::PredicateOp;

RandomPredicates::RandomPredicates(const arrow::RecordBatch& rows,
                                   const std::vector<Column>& columns,
                                   std::mt19937_64& random)
    : random_(random) {
  for (size_t c = 0; c < columns.size(); ++c) {
    std::vector<std::string> texts;
    for (int64_t i = 0; i < std::min<int64_t>(rows.num_rows(), 400); ++i) {
      std::string text;
      format::AppendJson(
          *rows.column(static_cast<int>(c)), (i * 37) % rows.num_rows(), columns[c].type, &text);
      const auto value = nlohmann::json::parse(text, nullptr, false);
      if (value.is_null() || value.is_discarded()) continue;
      texts.push_back(value.is_string() ? value.get<std::string>() : text);
    }
    if (texts.empty()) continue;
    const Predicate probe{
        .op = PredicateOp::kEq, .column = columns[c].name, .literals = {texts[0]}, .children = {}};
    if (!BoundPredicate::Bind(probe, columns).ok()) continue;
    columns_.push_back(columns[c].name);
    texts_.push_back(std::move(texts));
  }
}

Predicate RandomPredicates::Next(int depth) {
  if (depth > 0 && Below(2) == 0) {
    Predicate predicate;
    predicate.op =
        Below(5) == 0 ? PredicateOp::kNot : (Below(2) == 0 ? PredicateOp::kAnd : PredicateOp::kOr);
    predicate.children.push_back(Next(depth - 1));
    if (predicate.op != PredicateOp::kNot) predicate.children.push_back(Next(depth - 1));
    return predicate;
  }
  constexpr PredicateOp kOps[] = {PredicateOp::kEq,
                                  PredicateOp::kNotEq,
                                  PredicateOp::kLt,
                                  PredicateOp::kLe,
                                  PredicateOp::kGt,
                                  PredicateOp::kGe,
                                  PredicateOp::kIn,
                                  PredicateOp::kBetween,
                                  PredicateOp::kIsNull,
                                  PredicateOp::kNullSafeEq};
  Predicate leaf;
  leaf.op = kOps[Below(std::size(kOps))];
  const size_t column = Below(columns_.size());
  leaf.column = columns_[column];
  size_t literals = 1;
  if (leaf.op == PredicateOp::kIsNull) literals = 0;
  if (leaf.op == PredicateOp::kBetween) literals = 2;
  if (leaf.op == PredicateOp::kIn) literals = 1 + Below(4);
  for (size_t i = 0; i < literals; ++i)
    leaf.literals.push_back(texts_[column][Below(texts_[column].size())]);
  return leaf;
}

std::string TextOf(const Predicate& predicate) {
  std::string text =
      "(" + predicate.column + " op " + std::to_string(static_cast<int>(predicate.op));
  for (const std::string& literal : predicate.literals) text += " '" + literal + "'";
  for (const Predicate& child : predicate.children) text += " " + TextOf(child);
  return text + ")";
}

absl::StatusOr<std::vector<int64_t>> Passing(orc::Reader& reader,
                                             const BoundPredicate& predicate,
                                             Pruning pruning,
                                             orc::ReadCounters* counters) {
  orc::ReadOptions options;
  options.columns = predicate.columns();
  options.batch_rows = 3000;
  if (pruning == Pruning::kOn) options.predicate = &predicate;
  SKEP_ASSIGN_OR_RETURN(const auto stream, reader.Read(options));
  std::vector<int64_t> positions;
  orc::Batch batch;
  while (true) {
    SKEP_ASSIGN_OR_RETURN(const bool more, stream->Next(&batch));
    if (!more) break;
    SKEP_ASSIGN_OR_RETURN(const auto passes, predicate.Evaluate(*batch.rows));
    for (int64_t i = 0; i < batch.length; ++i) {
      if (passes->Value(i)) positions.push_back(batch.first_row + i);
    }
  }
  *counters = stream->counters();
  return positions;
}

}  // namespace skep::testing
