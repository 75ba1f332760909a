#pragma once

#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "storage/format/text/json_value.h"

namespace skep::kafka {

// What Debezium writes for a large value that an update did not change. Each type has its own form
// of it, as in Debezium's UnchangedToastedPlaceholder. Immutable.
class Placeholder {
 public:
  Placeholder() : Placeholder("__debezium_unavailable_value") {}
  // From a value of `unavailable.value.placeholder`, which may begin with "hex:".
  static absl::StatusOr<Placeholder> FromSetting(const std::string& setting);

  bool Matches(const format::JsonValue& value) const {
    // Most values are shorter than any form of it.
    return (value.text.size() >= bytes_.size() || !value.children.empty()) && MatchesForm(value);
  }

 private:
  explicit Placeholder(std::string bytes);
  bool MatchesForm(const format::JsonValue& value) const;
  bool MatchesText(std::string_view text) const;

  std::string bytes_;
  std::string base64_;
  std::string hex_;
  std::string hstore_;
  std::string uuid_;
};

}  // namespace skep::kafka
