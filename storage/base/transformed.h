#pragma once

#include <functional>
#include <iterator>
#include <type_traits>
#include <vector>

namespace skep {

// What `function`, which may be a pointer to a member, gives for each of `items`, in their order.
template <class Items, class Function>
auto Transformed(const Items& items, Function function) {
  std::vector<std::decay_t<decltype(std::invoke(function, *std::begin(items)))>> results;
  results.reserve(std::size(items));
  for (const auto& item : items) results.push_back(std::invoke(function, item));
  return results;
}

}  // namespace skep
