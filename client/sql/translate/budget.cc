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
    : budget_(budget), is_query_(is_query) {
  if (is_query_) ++budget_.query_depth_;
  if (++budget_.height_ <= kMaxExpandedHeight && budget_.query_depth_ <= kMaxNesting + 1) return;
  site.Fail(fmt::format(
      "through WITH, subqueries are nested more than {} deep; store a part of the query in a table",
      kMaxNesting));
}

Budget::Level::~Level() {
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
  if (++sources_ <= kMaxSources) return;
  site.Fail(fmt::format(
      "the statement has more than {} subqueries and tables; store a part of it in a table",
      kMaxSources));
}

void Budget::AddColumns(const Site& site, size_t count) {
  constexpr size_t kBytesPerColumn = 100;
  AddText(site, count * kBytesPerColumn);
  if (count > kMaxColumns)
    site.Fail(fmt::format("the query has more than {} columns; select fewer", kMaxColumns));
}

}  // namespace skep::sql
