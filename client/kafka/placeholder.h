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

  enum class Form {
    kNone,
    kPlain,  // its text, or a form that no value has by chance
    // A real value may look like one of these, because the placeholder is short.
    kBytes,    // in base64 or hexadecimal
    kNumbers,  // an array with one for each byte
  };

  Form FormOf(const format::JsonValue& value) const {
    // Most values are shorter than any form of it.
    if (value.text.size() < bytes_.size() && value.children.empty()) return Form::kNone;
    constexpr size_t kUnmistakableBytes = 8;
    const Form form = FindForm(value);
    return form != Form::kNone && bytes_.size() >= kUnmistakableBytes ? Form::kPlain : form;
  }

 private:
  explicit Placeholder(std::string bytes);
  Form FindForm(const format::JsonValue& value) const;
  Form FormOfText(const format::JsonValue& value) const;

  std::string bytes_;
  std::string base64_;
  std::string hstore_;
  std::string uuid_;
};

}  // namespace skep::kafka
