#include "storage/model/history/read_properties.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "storage/base/text.h"

namespace skep {
namespace {

Properties ReadPropertiesOf(const Properties& properties) {
  constexpr std::string_view kPrefixes[] = {"avro.schema.",
                                            "escapechar",
                                            "file.inputformat",
                                            "hive.lazysimple.",
                                            "orc.force.positional.",
                                            "orc.proleptic.",
                                            "parquet.column.index.",
                                            "quotechar",
                                            "separatorchar",
                                            "serialization.",
                                            "skep.column.matching",
                                            "skep.orc.timezone.",
                                            "skep.timezone.",
                                            "skip.",
                                            "text.null.",
                                            "timestamp.formats"};
  Properties found;
  for (const auto& [key, value] : properties) {
    const std::string name = AsciiLower(key);
    const auto begins = [&](std::string_view prefix) { return name.starts_with(prefix); };
    if (name.ends_with(".delim") || std::ranges::any_of(kPrefixes, begins)) found[name] = value;
  }
  return found;
}

}  // namespace

std::string ChangedReadProperty(const Properties& a, const Properties& b) {
  const Properties of_a = ReadPropertiesOf(a), of_b = ReadPropertiesOf(b);
  const auto [in_a, in_b] = std::ranges::mismatch(of_a, of_b);
  if (in_a == of_a.end()) return in_b == of_b.end() ? "" : in_b->first;
  return in_b == of_b.end() ? in_a->first : std::min(in_a->first, in_b->first);
}

}  // namespace skep
