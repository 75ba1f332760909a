#pragma once

// Builds a row of the setting table for each kind of value.

#include <chrono>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/daemon/config/setting_table.h"
#include "server/daemon/config/setting_values.h"
#include "storage/base/text.h"

namespace skep::daemon {

inline bool IsText(const RawValue& value) {
  return value.type == RawValue::Type::kText && value.items.size() == 1;
}

// A key, and the member of Settings that holds its value.
template <class T>
struct Field {
  std::string key;
  std::function<T&(Settings&)> get;
};

// The field whose key is the member's name, as in SKEP_FIELD(txn.timeout).
#define SKEP_FIELD(member) {#member, [](Settings& s) -> auto& { return s.member; }}

// `read(value, member)` stores the value, or returns the rule that it breaks.
template <class T, class Read, class Show>
Setting MakeKey(
    const Field<T>& field, std::string fallback, std::string doc, Read read, Show show) {
  Setting setting{field.key, std::move(fallback), std::move(doc), {}, {}};
  setting.set = [get = field.get, read = std::move(read)](const RawValue& value,
                                                          Settings* settings) {
    return read(value, get(*settings));
  };
  setting.show = [get = field.get, show](const Settings& settings) -> std::string {
    return show(get(const_cast<Settings&>(settings)));
  };
  return setting;
}

inline Setting DurationKey(const Field<std::chrono::milliseconds>& field,
                           const std::string& fallback,
                           std::string doc,
                           std::chrono::milliseconds min,
                           std::chrono::milliseconds max) {
  const auto read = [=](const RawValue& value, std::chrono::milliseconds& member) -> std::string {
    const auto parsed = IsText(value) ? ParseDuration(value.items[0]) : std::nullopt;
    if (!parsed) return "a duration with its unit: \"200ms\", \"30s\", \"5m\", \"12h\", \"7d\"";
    if (*parsed < min || *parsed > max) {
      return fmt::format("between {} and {}", FormatDuration(min), FormatDuration(max));
    }
    member = *parsed;
    return {};
  };
  const auto show = [](std::chrono::milliseconds span) { return Quote(FormatDuration(span)); };
  return MakeKey(field, Quote(fallback), std::move(doc), read, show);
}

inline Setting SizeKey(const Field<int64_t>& field,
                       const std::string& fallback,
                       std::string doc,
                       int64_t min,
                       int64_t max) {
  const auto read = [=](const RawValue& value, int64_t& member) -> std::string {
    const auto parsed = IsText(value) ? ParseSize(value.items[0]) : std::nullopt;
    if (!parsed) return "a size with its unit: \"512KiB\", \"4MiB\"";
    if (*parsed < min || *parsed > max)
      return fmt::format("between {} and {}", FormatSize(min), FormatSize(max));
    member = *parsed;
    return {};
  };
  const auto show = [](int64_t size) { return Quote(FormatSize(size)); };
  return MakeKey(field, Quote(fallback), std::move(doc), read, show);
}

inline Setting IntegerKey(
    const Field<int64_t>& field, std::string fallback, std::string doc, int64_t min, int64_t max) {
  const auto read = [=](const RawValue& value, int64_t& member) -> std::string {
    const bool number =
        value.type == RawValue::Type::kInteger || value.type == RawValue::Type::kText;
    const auto parsed =
        number && value.items.size() == 1 ? ParseInt64(value.items[0]) : std::nullopt;
    if (!parsed || *parsed < min || *parsed > max)
      return fmt::format("a whole number between {} and {}", min, max);
    member = *parsed;
    return {};
  };
  const auto show = [](int64_t number) { return std::to_string(number); };
  return MakeKey(field, std::move(fallback), std::move(doc), read, show);
}

inline Setting RatioKey(
    const Field<double>& field, std::string fallback, std::string doc, double min, double max) {
  const auto read = [=](const RawValue& value, double& member) -> std::string {
    const bool number = value.type != RawValue::Type::kBoolean &&
                        value.type != RawValue::Type::kOther && value.items.size() == 1;
    const auto parsed = number ? ParseDouble(value.items[0]) : std::nullopt;
    if (!parsed || !(*parsed >= min && *parsed <= max))
      return fmt::format("a ratio between {} and {}", min, max);
    member = *parsed;
    return {};
  };
  const auto show = [](double ratio) { return fmt::format("{}", ratio); };
  return MakeKey(field, std::move(fallback), std::move(doc), read, show);
}

inline Setting BooleanKey(const Field<bool>& field, std::string fallback, std::string doc) {
  const auto read = [](const RawValue& value, bool& member) -> std::string {
    const bool readable =
        (value.type == RawValue::Type::kBoolean || value.type == RawValue::Type::kText) &&
        value.items.size() == 1;
    if (!readable || (value.items[0] != "true" && value.items[0] != "false"))
      return "true or false";
    member = value.items[0] == "true";
    return {};
  };
  const auto show = [](bool is_on) { return is_on ? "true" : "false"; };
  return MakeKey(field, std::move(fallback), std::move(doc), read, show);
}

// Text that `check` accepts: it answers the broken rule, or nothing.
template <class Check>
Setting TextKey(const Field<std::string>& field,
                const std::string& fallback,
                std::string doc,
                Check check) {
  const auto read = [check = std::move(check)](const RawValue& value,
                                               std::string& member) -> std::string {
    if (!IsText(value)) return "a quoted string";
    std::string broken = check(value.items[0]);
    if (broken.empty()) member = value.items[0];
    return broken;
  };
  return MakeKey(field, Quote(fallback), std::move(doc), read, Quote);
}

inline std::string ShowList(const std::vector<std::string>& items) {
  return "[" + JoinText(items, ", ", Quote) + "]";
}

// A list of texts. `read` turns an item into what is stored, or answers the broken rule.
struct Item {
  std::string value;
  std::string broken;
};
inline Setting ListKey(const Field<std::vector<std::string>>& field,
                       const std::vector<std::string>& fallback,
                       std::string doc,
                       Item (*read)(const std::string&)) {
  const auto read_all = [=](const RawValue& value,
                            std::vector<std::string>& member) -> std::string {
    if (value.type != RawValue::Type::kText && value.type != RawValue::Type::kList)
      return "a list of strings";
    std::vector<std::string> read_items;
    for (const std::string& given : value.items) {
      Item item = read(given);
      if (!item.broken.empty()) return item.broken;
      read_items.push_back(std::move(item.value));
    }
    member = std::move(read_items);
    return {};
  };
  return MakeKey(field, ShowList(fallback), std::move(doc), read_all, ShowList);
}

}  // namespace skep::daemon
