#pragma once

// Builds a row of the setting table for each kind of value. `get` returns the member of Settings.

#include <chrono>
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

template <class Get>
Setting DurationKey(std::string key,
                    const std::string& fallback,
                    std::string doc,
                    Get get,
                    std::chrono::milliseconds min,
                    std::chrono::milliseconds max) {
  Setting setting{std::move(key), Quote(fallback), std::move(doc), {}, {}};
  setting.set = [=](const RawValue& value, Settings* settings) -> std::string {
    const auto parsed = IsText(value) ? ParseDuration(value.items[0]) : std::nullopt;
    if (!parsed) return "a duration with its unit: \"200ms\", \"30s\", \"5m\", \"12h\", \"7d\"";
    if (*parsed < min || *parsed > max) {
      return fmt::format("between {} and {}", FormatDuration(min), FormatDuration(max));
    }
    get(*settings) = *parsed;
    return {};
  };
  setting.show = [=](const Settings& settings) {
    return Quote(FormatDuration(get(const_cast<Settings&>(settings))));
  };
  return setting;
}

template <class Get>
Setting SizeKey(std::string key,
                const std::string& fallback,
                std::string doc,
                Get get,
                int64_t min,
                int64_t max) {
  Setting setting{std::move(key), Quote(fallback), std::move(doc), {}, {}};
  setting.set = [=](const RawValue& value, Settings* settings) -> std::string {
    const auto parsed = IsText(value) ? ParseSize(value.items[0]) : std::nullopt;
    if (!parsed) return "a size with its unit: \"512KiB\", \"4MiB\"";
    if (*parsed < min || *parsed > max)
      return fmt::format("between {} and {}", FormatSize(min), FormatSize(max));
    get(*settings) = *parsed;
    return {};
  };
  setting.show = [=](const Settings& settings) {
    return Quote(FormatSize(get(const_cast<Settings&>(settings))));
  };
  return setting;
}

template <class Get>
Setting IntegerKey(
    std::string key, std::string fallback, std::string doc, Get get, int64_t min, int64_t max) {
  Setting setting{std::move(key), std::move(fallback), std::move(doc), {}, {}};
  setting.set = [=](const RawValue& value, Settings* settings) -> std::string {
    const bool number =
        value.type == RawValue::Type::kInteger || value.type == RawValue::Type::kText;
    const auto parsed =
        number && value.items.size() == 1 ? ParseInt64(value.items[0]) : std::nullopt;
    if (!parsed || *parsed < min || *parsed > max)
      return fmt::format("a whole number between {} and {}", min, max);
    get(*settings) = *parsed;
    return {};
  };
  setting.show = [=](const Settings& settings) {
    return std::to_string(get(const_cast<Settings&>(settings)));
  };
  return setting;
}

template <class Get>
Setting RatioKey(
    std::string key, std::string fallback, std::string doc, Get get, double min, double max) {
  Setting setting{std::move(key), std::move(fallback), std::move(doc), {}, {}};
  setting.set = [=](const RawValue& value, Settings* settings) -> std::string {
    const bool number = value.type != RawValue::Type::kBoolean &&
                        value.type != RawValue::Type::kOther && value.items.size() == 1;
    const auto parsed = number ? ParseDouble(value.items[0]) : std::nullopt;
    if (!parsed || !(*parsed >= min && *parsed <= max))
      return fmt::format("a ratio between {} and {}", min, max);
    get(*settings) = *parsed;
    return {};
  };
  setting.show = [=](const Settings& settings) {
    return fmt::format("{}", get(const_cast<Settings&>(settings)));
  };
  return setting;
}

template <class Get>
Setting BooleanKey(std::string key, std::string fallback, std::string doc, Get get) {
  Setting setting{std::move(key), std::move(fallback), std::move(doc), {}, {}};
  setting.set = [=](const RawValue& value, Settings* settings) -> std::string {
    const bool readable =
        (value.type == RawValue::Type::kBoolean || value.type == RawValue::Type::kText) &&
        value.items.size() == 1;
    if (!readable || (value.items[0] != "true" && value.items[0] != "false"))
      return "true or false";
    get(*settings) = value.items[0] == "true";
    return {};
  };
  setting.show = [=](const Settings& settings) -> std::string {
    return get(const_cast<Settings&>(settings)) ? "true" : "false";
  };
  return setting;
}

// Text that `check` accepts: it answers the broken rule, or nothing.
template <class Get, class Check>
Setting TextKey(
    std::string key, const std::string& fallback, std::string doc, Get get, Check check) {
  Setting setting{std::move(key), Quote(fallback), std::move(doc), {}, {}};
  setting.set = [get, check = std::move(check)](const RawValue& value,
                                                Settings* settings) -> std::string {
    if (!IsText(value)) return "a quoted string";
    std::string broken = check(value.items[0]);
    if (broken.empty()) get(*settings) = value.items[0];
    return broken;
  };
  setting.show = [=](const Settings& settings) {
    return Quote(get(const_cast<Settings&>(settings)));
  };
  return setting;
}

inline std::string ShowList(const std::vector<std::string>& items) {
  return "[" + JoinText(items, ", ", Quote) + "]";
}

// A list of texts. `read` turns an item into what is stored, or answers the broken rule.
struct Item {
  std::string value;
  std::string broken;
};
template <class Get, class Read>
Setting ListKey(std::string key,
                const std::vector<std::string>& fallback,
                std::string doc,
                Get get,
                Read read) {
  Setting setting{std::move(key), ShowList(fallback), std::move(doc), {}, {}};
  setting.set = [=](const RawValue& value, Settings* settings) -> std::string {
    if (value.type != RawValue::Type::kText && value.type != RawValue::Type::kList)
      return "a list of strings";
    std::vector<std::string> read_items;
    for (const std::string& given : value.items) {
      Item item = read(given);
      if (!item.broken.empty()) return item.broken;
      read_items.push_back(std::move(item.value));
    }
    get(*settings) = std::move(read_items);
    return {};
  };
  setting.show = [=](const Settings& settings) {
    return ShowList(get(const_cast<Settings&>(settings)));
  };
  return setting;
}

}  // namespace skep::daemon
