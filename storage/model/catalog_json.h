#pragma once

// The stored form of the types in catalog.h. An absent or empty value is the empty string.

#include <concepts>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/model/catalog.h"

namespace skep {

template <class Value>
concept CatalogValue = std::same_as<Value, std::optional<ViewDefinition>> ||
                       std::same_as<Value, std::optional<TableStatistics>> ||
                       std::same_as<Value, std::optional<TableVersion>> ||
                       std::same_as<Value, std::vector<TableConstraint>>;

template <CatalogValue Value>
std::string EncodeCatalogValue(const Value& value);

// Returns false, and leaves `value` as it was, if `text` does not hold one.
template <CatalogValue Value>
bool DecodeCatalogValue(std::string_view text, Value& value);

// "PRIMARY KEY", "NOT NULL" and so on.
std::string_view ConstraintKindName(TableConstraint::Kind kind);

}  // namespace skep
