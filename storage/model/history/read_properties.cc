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

bool ReadFilesAlike(const Properties& a, const Properties& b) {
  return ReadPropertiesOf(a) == ReadPropertiesOf(b);
}

}  // namespace skep
