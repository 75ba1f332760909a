#pragma once

// The names of struct fields. They keep their spelling in definitions and files, because Hive finds
// a field in a file only by its exact spelling. Skep and its users find fields in any case.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/model/hive_type.h"

namespace skep {

// Returns the index of `name` in `names`. An exact match wins over one that differs in case.
std::optional<size_t> FindFieldName(const std::vector<std::string>& names, std::string_view name);

// True if the lists differ at most in case.
bool SameFieldNames(const std::vector<std::string>& a, const std::vector<std::string>& b);

// True if the types differ at most in the case of field names.
bool SameTypeIgnoreCase(const HiveType& a, const HiveType& b);

// Returns `type` with each field, at any depth, spelled like its namesake in `model`.
HiveType SpelledLike(HiveType type, const HiveType& model);

// Like SpelledLike, but changes only names that are all in lower case. Earlier releases lower-cased
// field names, so a spelling with capitals is the original one.
HiveType WithCapitalsOf(HiveType type, const HiveType& model);

}  // namespace skep
