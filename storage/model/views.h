#pragma once

// A materialized view is a full-ACID table with its query in a property. The transaction that
// builds it also stores the versions of its sources and of the view itself, and no other may write
// to it.

#include <string>
#include <string_view>

#include "storage/model/names.h"
#include "storage/model/table.h"

namespace skep {

inline constexpr char kViewQueryProperty[] = "skep.view.query";
inline constexpr char kViewDatabaseProperty[] = "skep.view.database";  // for names in the query
inline constexpr char kViewRewriteProperty[] = "skep.view.rewrite";    // "false" disables it
// Followed by the name of a source, or of the view.
inline constexpr std::string_view kViewVersionPrefix = "_meta.view.version.";
// On the first source, followed by the view's name, so that a query finds its candidates without
// listing all tables.
inline constexpr std::string_view kViewReaderPrefix = "_meta.view.reader.";

inline bool IsView(const Properties& properties) { return properties.contains(kViewQueryProperty); }

inline std::string ViewVersionKey(const TableName& table) {
  return std::string(kViewVersionPrefix) + table.ToString();
}

}  // namespace skep
