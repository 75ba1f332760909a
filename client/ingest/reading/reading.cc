#include "client/ingest/reading/reading.h"

#include <algorithm>

#include <fmt/format.h>

#include "client/ingest/input_errors.h"
#include "storage/base/text.h"
#include "storage/format/value_text.h"

namespace skep::ingest {

constexpr size_t kShownFields = 8;

std::string TextSample::Place(size_t offset) const {
  const std::string_view before = text.substr(0, text.find_first_not_of("\r\n", offset));
  const char newline = before.find('\n') == std::string_view::npos ? '\r' : '\n';
  return fmt::format("{}, line {}", name, line + std::ranges::count(before, newline));
}

std::string QuotedFields(const std::vector<std::string>& fields) {
  const std::span<const std::string> shown(fields.data(), std::min(fields.size(), kShownFields));
  return fmt::format("[{}{}]",
                     JoinText(shown, ", ", format::QuotedValue),
                     fields.size() > kShownFields ? ", ..." : "");
}

absl::Status SeveralReadings(const std::string& place, const std::vector<Alternative>& readings) {
  // Of a wide row, the first fields are left out as far as all readings agree.
  const std::vector<std::string>& first = readings[0].fields;
  ptrdiff_t same = first.size() > kShownFields ? std::ssize(first) - 1 : 0;
  for (const Alternative& other : readings)
    same = std::min(same, std::ranges::mismatch(first, other.fields).in1 - first.begin());
  const auto describe = [&](const Alternative& one) {
    return fmt::format("{}{} with {}",
                       same > 0 ? "..." : "",
                       QuotedFields({one.fields.begin() + same, one.fields.end()}),
                       one.options);
  };
  return InputError(place,
                    "reads as " + JoinText(readings, ", or as ", describe) + "; give one of them");
}

}  // namespace skep::ingest
