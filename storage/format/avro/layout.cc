#include "storage/format/avro/layout.h"

#include <algorithm>
#include <utility>

namespace skep::format {
namespace {

std::vector<avro_schema_t> ChildSchemas(avro_schema_t schema) {
  if (schema->type == AVRO_ARRAY) return {avro_schema_array_items(schema)};
  if (schema->type == AVRO_MAP) return {avro_schema_map_values(schema)};
  std::vector<avro_schema_t> children;
  for (int i = 0; schema->type == AVRO_RECORD && std::cmp_less(i, avro_schema_record_size(schema));
       ++i)
    children.push_back(avro_schema_record_field_get_by_index(schema, i));
  for (int i = 0; schema->type == AVRO_UNION && std::cmp_less(i, avro_schema_union_size(schema));
       ++i)
    children.push_back(avro_schema_union_branch(schema, i));
  return children;
}

int64_t SizeOfSchema(avro_schema_t schema) {
  switch (schema->type) {
    case AVRO_BOOLEAN:
      return 1;
    case AVRO_FLOAT:
      return 4;
    case AVRO_DOUBLE:
      return 8;
    case AVRO_FIXED:
      return avro_schema_fixed_size(schema);
    case AVRO_ENUM:
      return avro_schema_enum_number_of_symbols(schema);
    default:
      return 0;
  }
}

// `memory_left` is what libavro may still reserve for one record.
bool FillLayout(avro_schema_t schema, int depth, int64_t* memory_left, AvroLayout* layout) {
  constexpr int kMaxDepth = 128;
  constexpr int64_t kBytesPerNode = 64;
  if (schema->type == AVRO_LINK) schema = avro_schema_link_target(schema);
  layout->type = schema->type;
  layout->size = SizeOfSchema(schema);
  if (depth > kMaxDepth || layout->size < 0 || layout->size > *memory_left) return false;
  *memory_left -= layout->size + kBytesPerNode;
  return std::ranges::all_of(ChildSchemas(schema), [&](avro_schema_t child) {
    return FillLayout(child, depth + 1, memory_left, &layout->children.emplace_back());
  });
}

class BlockWalker {
 public:
  explicit BlockWalker(std::string_view bytes) : rest_(bytes) {}

  bool at_end() const { return rest_.empty(); }

  bool SkipValues(const AvroLayout& layout, uint64_t count, bool has_keys) {
    for (; count > 0; --count) {
      const size_t before = rest_.size();
      if ((has_keys && !SkipString()) || !SkipValue(layout)) return false;
      if (rest_.size() == before && --empty_values_left_ < 0) return false;
    }
    return true;
  }

 private:
  bool SkipValue(const AvroLayout& layout) {
    int64_t number = 0;
    switch (layout.type) {
      case AVRO_INT32:
      case AVRO_INT64:
        return ReadLong(&number);
      case AVRO_STRING:
      case AVRO_BYTES:
        return SkipString();
      case AVRO_ENUM:
        return ReadLong(&number) && number >= 0 && number < layout.size;
      case AVRO_UNION:
        return ReadLong(&number) && number >= 0 && number < std::ssize(layout.children) &&
               SkipValue(layout.children[number]);
      case AVRO_RECORD:
        return std::ranges::all_of(layout.children,
                                   [this](const AvroLayout& field) { return SkipValue(field); });
      case AVRO_ARRAY:
      case AVRO_MAP:
        return SkipElements(layout);
      default:
        return SkipBytes(layout.size);
    }
  }

  // Runs of elements, up to one of none. A negative count is followed by the run's size in bytes.
  bool SkipElements(const AvroLayout& layout) {
    for (int64_t count = 0, bytes = 0; ReadLong(&count);) {
      if (count == 0) return true;
      if (count < 0 && !ReadLong(&bytes)) break;
      const uint64_t elements = count < 0 ? -static_cast<uint64_t>(count) : count;
      if (!SkipValues(layout.children[0], elements, layout.type == AVRO_MAP)) break;
    }
    return false;
  }

  bool SkipString() {
    int64_t length = 0;
    return ReadLong(&length) && SkipBytes(length);
  }

  bool SkipBytes(int64_t count) {
    if (count < 0 || count > std::ssize(rest_)) return false;
    rest_.remove_prefix(count);
    return true;
  }

  bool ReadLong(int64_t* value) {
    uint64_t zigzag = 0;
    for (int shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
      const auto byte = static_cast<uint8_t>(rest_.front());
      rest_.remove_prefix(1);
      zigzag |= uint64_t{byte & 0x7FU} << shift;
      if (byte >= 0x80) continue;
      *value = static_cast<int64_t>(zigzag >> 1 ^ -(zigzag & 1));
      return true;
    }
    return false;
  }

  std::string_view rest_;
  int64_t empty_values_left_ = 1 << 20;
};

}  // namespace

std::optional<AvroLayout> AvroLayout::Of(avro_schema_t schema) {
  int64_t memory_left = 128 << 20;
  AvroLayout layout;
  return FillLayout(schema, 0, &memory_left, &layout) ? std::optional(std::move(layout))
                                                      : std::nullopt;
}

bool AvroLayout::Matches(std::string_view bytes, int64_t count) const {
  BlockWalker walker(bytes);
  return walker.SkipValues(*this, count, /*has_keys=*/false) && walker.at_end();
}

}  // namespace skep::format
