#pragma once

#include <cstddef>

#include "client/sql/translate/value.h"

namespace skep::sql {

// Fails the site and returns false if the type is past kMaxListNesting.
bool CheckListNesting(const Site& site, const HiveType& type);

// Counts what a translation has produced against syntax/limits.h. Passing a limit fails the site.
class Budget {
 public:
  // One level of the translator's recursion, for as long as it lives.
  class Level {
   public:
    Level(Budget& budget, const Site& site, bool is_query = false);
    ~Level();
    Level(const Level&) = delete;
    Level& operator=(const Level&) = delete;

   private:
    Budget& budget_;
    const bool is_query_;
    const size_t outer_inner_joins_;
  };

  // A literal or a name, or other text that is copied into the translation.
  void AddText(const Site& site, size_t bytes);
  // The result of an operator, a cast or a call.
  void AddCall(const Site& site, const Value& result);
  // A query or a table.
  void AddSource(const Site& site);
  // A join, or what DuckDB plans as one. It chooses the order of those that are `inner`.
  void AddJoin(const Site& site, bool inner);
  // A list of columns.
  void AddColumns(const Site& site, size_t count);

  size_t sources() const { return sources_; }

 private:
  int height_ = 0;
  int query_depth_ = 0;
  size_t bytes_ = 0;
  size_t operators_ = 0;
  size_t sources_ = 0;
  size_t joins_ = 0;
  size_t inner_joins_ = 0;  // of the innermost query
};

}  // namespace skep::sql
