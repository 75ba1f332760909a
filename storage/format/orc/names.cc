#include "storage/format/orc/names.h"

#include "storage/format/orc/write/tail_writer.h"

namespace skep::orc {

std::string StreamKindName(StreamKind kind) {
  switch (kind) {
    case StreamKind::kPresent:
      return "present";
    case StreamKind::kData:
      return "data";
    case StreamKind::kLength:
      return "length";
    case StreamKind::kDictionaryData:
      return "dictionary_data";
    case StreamKind::kSecondary:
      return "secondary";
    case StreamKind::kRowIndex:
      return "row_index";
    case StreamKind::kBloomFilter:
      return "bloom_filter";
    case StreamKind::kBloomFilterUtf8:
      return "bloom_filter_utf8";
  }
  return "kind " + std::to_string(static_cast<uint32_t>(kind));
}

std::string_view EncodingName(EncodingKind kind) {
  switch (kind) {
    case EncodingKind::kDirect:
      return "direct";
    case EncodingKind::kDictionary:
      return "dictionary";
    case EncodingKind::kDirectV2:
      return "direct_v2";
    case EncodingKind::kDictionaryV2:
      return "dictionary_v2";
  }
  return "";
}

std::string WriterName(uint32_t writer) {
  switch (writer) {
    case 0:
      return "ORC Java";
    case 1:
      return "ORC C++";
    case 2:
      return "Presto";
    case 3:
      return "Scritchley Go";
    case 4:
      return "Trino";
    case 5:
      return "cuDF";
    case kSkepWriter:
      return "Skep";
    default:
      return "writer " + std::to_string(writer);
  }
}

std::string_view CalendarName(Calendar calendar) {
  switch (calendar) {
    case Calendar::kJulianGregorian:
      return "hybrid";
    case Calendar::kProleptic:
      return "proleptic";
    case Calendar::kUnknown:
      break;
  }
  return "not stated";
}

std::string TypeName(const TypeNode& node) {
  switch (node.type.kind) {
    case TypeKind::kList:
      return "array";
    case TypeKind::kMap:
      return "map";
    case TypeKind::kStruct:
      return "struct";
    case TypeKind::kUnion:
      return "uniontype";
    default:
      return node.type.ToString();
  }
}

std::vector<std::string> ColumnPaths(const std::vector<TypeNode>& types) {
  std::vector<std::string> paths(types.size());
  for (size_t id = 0; id < types.size(); ++id) {
    const TypeNode& node = types[id];
    for (size_t i = 0; i < node.subtypes.size(); ++i) {
      std::string name;
      switch (node.type.kind) {
        case TypeKind::kStruct:
          name = node.field_names[i];
          break;
        case TypeKind::kMap:
          name = i == 0 ? "key" : "value";
          break;
        case TypeKind::kList:
          name = "element";
          break;
        default:
          name = std::to_string(i);
      }
      paths[node.subtypes[i]] = paths[id].empty() ? name : paths[id] + "." + name;
    }
  }
  return paths;
}

}  // namespace skep::orc
