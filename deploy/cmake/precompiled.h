#pragma once

// The precompiled header of the product. No source includes it, and each must compile without it.
//
// It has the headers that most batches need, and instantiates the templates that most of them use,
// which Clang then need not do for each. Of Skep's own headers it has only the lowest layer's,
// whose change costs a whole build anyway.

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cmath>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <numeric>
#include <optional>
#include <random>
#include <set>
#include <span>
#include <sstream>
#include <string>
#include <string_view>
#include <thread>
#include <unordered_map>
#include <variant>
#include <vector>

#include <absl/container/btree_map.h>
#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>
#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>
#include <absl/synchronization/mutex.h>
#include <arrow/api.h>
#include <arrow/util/decimal.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <google/protobuf/generated_message_reflection.h>
#include <google/protobuf/message.h>
#include <nlohmann/json.hpp>

#include "storage/fs/file_system.h"
#include "storage/model/effect.h"
#include "storage/model/errors.h"
#include "storage/model/rows.h"
#include "storage/model/snapshot.h"

// Nothing calls these functions.
namespace skep::precompiled {

template <class T>
absl::StatusOr<T> UseValue(T value, absl::StatusOr<T> result, std::optional<T> optional) {
  if (!result.ok()) return result.status();
  if (optional) return std::move(*optional);
  optional = value;
  optional = std::optional<T>(optional);
  value = *result;
  value = *std::move(result);
  return value;
}

template <class T>
void UseInVector(T value, std::vector<T> values) {
  values.reserve(1);
  values.push_back(value);
  values.push_back(std::move(value));
  values.insert(values.end(), values.begin(), values.end());
  UseValue<T>(values.back(), values.front(), {}).IgnoreError();
  UseValue(values, absl::StatusOr<std::vector<T>>(values), {}).IgnoreError();
}

template <class Key, class Value>
void UseInMap(const Key& key, std::map<Key, Value> map, std::set<Key> set) {
  map[Key(key)] = map[key];
  map.emplace(key, map.at(key));
  map.erase(map.find(key));
  map.erase(key);
  set.insert(key);
  set.insert(Key(key));
  set = std::set<Key>(set);
  UseValue(map, absl::StatusOr<std::map<Key, Value>>(map), {}).IgnoreError();
}

template <class... T>
void UseInVectors() {
  (UseInVector<T>({}, {}), ...);
}

inline void UseCommonTemplates(const std::string& text, std::vector<std::string> texts) {
  UseInVectors<std::string,
               std::string_view,
               int64_t,
               uint64_t,
               TxnId,
               WriteId,
               TableName,
               Column>();
  UseInVectors<fs::DirEntry,
               Effect,
               TableRow,
               WriteIdSnapshot,
               std::shared_ptr<arrow::RecordBatch>>();
  UseValue<bool>({}, {false}, {}).IgnoreError();
  UseInMap<std::string, std::string>(text, {}, {});
  UseInMap<std::string, int64_t>(text, {}, {});
  UseInMap<int64_t, int64_t>(0, {}, {});
  std::sort(texts.begin(), texts.end());
  std::ranges::sort(texts);
  nlohmann::json json = nlohmann::json::parse(text, nullptr, false);
  json[text] = {{"text", text}, {"number", json.value("number", int64_t{0})}, {"flag", true}};
  for (const auto& item : json.items()) texts.push_back(item.value().get<std::string>());
  texts.push_back(fmt::format("{} {}", json.dump(), fmt::join(texts, text)));
}

}  // namespace skep::precompiled
