#include "client/sql/translate/budget.h"

#include <algorithm>

#include <fmt/format.h>

#include "client/sql/syntax/limits.h"

namespace skep::sql {
namespace {

// A part that lies too deep counts as too many.
size_t CountParts(const HiveType& type, int depth) {
  if (depth > kMaxNesting) return kMaxTypeParts;
  size_t parts = type.children.size();
  for (const HiveType& child : type.children) parts += CountParts(child, depth + 1);
  return parts;
}

int ListNesting(const HiveType& type) {
  int deepest = 0;
  for (const HiveType& child : type.children) deepest = std::max(deepest, ListNesting(child));
  return deepest + (type.kind == TypeKind::kList || type.kind == TypeKind::kMap ? 1 : 0);
}

void FailTooLarge(const Site& site) {
  site.Fail(
      "the statement is too large once its names are replaced by what they stand for; split it");
}

}  // namespace

bool CheckListNesting(const Site& site, const HiveType& type) {
  if (ListNesting(type) <= kMaxListNesting) return true;
  site.Fail(
      fmt::format("arrays and maps are nested more than {} deep here; explode the outer ones first",
                  kMaxListNesting));
  return false;
}

Budget::Level::Level(Budget& budget, const Site& site, bool is_query)
    : budget_(budget), is_query_(is_query), outer_inner_joins_(budget.inner_joins_) {
  if (is_query_) budget_.inner_joins_ = 0;
  if (is_query_) ++budget_.query_depth_;
  if (++budget_.height_ <= kMaxExpandedHeight && budget_.query_depth_ <= kMaxNesting + 1) return;
  site.Fail(fmt::format(
      "through WITH, subqueries are nested more than {} deep; store a part of the query in a table",
      kMaxNesting));
}

Budget::Level::~Level() {
  if (is_query_) budget_.inner_joins_ = outer_inner_joins_;
  if (is_query_) --budget_.query_depth_;
  --budget_.height_;
}

void Budget::AddText(const Site& site, size_t bytes) {
  bytes_ += bytes;
  if (bytes_ > kMaxTranslatedBytes) FailTooLarge(site);
}

void Budget::AddCall(const Site& site, const Value& result) {
  if (result.sql.size() > kMaxTranslatedBytes) FailTooLarge(site);
  if (!result.constant && ++operators_ > kMaxOperators) site.Fail(kTooManyOperators);
  if (CountParts(result.type, 0) > kMaxTypeParts) {
    site.Fail(fmt::format(
        "the type of this value has more than {} fields or {} levels", kMaxTypeParts, kMaxNesting));
  }
}

void Budget::AddSource(const Site& site) {
  if (++sources_ > kMaxSources) site.Fail(kTooManySources);
}

void Budget::AddJoin(const Site& site, bool inner) {
  if (inner && ++inner_joins_ > kMaxInnerJoinsPerSelect) {
    site.Fail(
        fmt::format("this SELECT has more than {} inner joins and IN subqueries; move some into a "
                    "subquery in FROM",
                    kMaxInnerJoinsPerSelect));
  }
  if (++joins_ <= kMaxJoins) return;
  site.Fail(
      fmt::format("the statement has more than {} joins, subqueries in expressions, INTERSECTs and "
                  "EXCEPTs; store a part of it in a table",
                  kMaxJoins));
}

void Budget::AddColumns(const Site& site, size_t count) {
  constexpr size_t kBytesPerColumn = 100;
  AddText(site, count * kBytesPerColumn);
  if (count > kMaxColumns)
    site.Fail(fmt::format("the query has more than {} columns; select fewer", kMaxColumns));
}

}  // namespace skep::sql
