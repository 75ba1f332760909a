#include "storage/format/avro/resolution.h"

#include <algorithm>

#include "storage/base/text.h"
#include "storage/format/value_text.h"
#include "storage/model/hive/field_names.h"

namespace skep::format {
namespace {

// Whether the values can be decoded straight into the type, whatever their logical type is.
bool IsPromotable(const AvroType& stored, TypeKind to) {
  switch (stored.kind) {
    case AvroKind::kNull:
      return true;
    case AvroKind::kInt:
      return (to >= TypeKind::kInt && to <= TypeKind::kDouble) || to == TypeKind::kDate;
    case AvroKind::kLong:
      return (to >= TypeKind::kBigint && to <= TypeKind::kDouble) || to == TypeKind::kTimestamp;
    case AvroKind::kFloat:
      return to == TypeKind::kDouble;
    default:
      return stored.plain.kind == TypeKind::kBinary && to == TypeKind::kBinary;
  }
}

bool IsReadThroughText(const AvroType& stored, const HiveType* wanted) {
  if (stored.text == AvroText::kNone) return false;
  if (wanted == nullptr || IsCharacterType(*wanted)) return true;
  return stored.text >= AvroText::kWideDecimal &&
         (wanted->kind == TypeKind::kDecimal ||
          (wanted->kind >= TypeKind::kTinyint && wanted->kind <= TypeKind::kDouble));
}

const AvroType* Counterpart(const AvroType& stored, const AvroType* declared) {
  if (declared == nullptr) return nullptr;
  const AvroType* found = nullptr;
  for (const AvroType* one : declared->Alternatives()) {
    if (one->kind == stored.kind && (found == nullptr || one->name == stored.name)) found = one;
  }
  return found;
}

const AvroType::Field* DeclaredField(const AvroType& declared, const std::string& name) {
  for (const AvroType::Field& field : declared.fields) {
    if (std::ranges::count(field.aliases, name) > 0) return &field;
  }
  const auto same = std::ranges::find(declared.fields, name, &AvroType::Field::name);
  return same == declared.fields.end() ? nullptr : &*same;
}

// The member of the union `wanted` for the `position`th alternative of a stored union.
std::optional<size_t> TagOf(const AvroType& stored,
                            size_t position,
                            const AvroType* declared,
                            const HiveType& wanted) {
  const std::vector<HiveType>& members = wanted.children;
  if (declared != nullptr) {
    const std::vector<const AvroType*> all = declared->Alternatives();
    position = std::ranges::find(all, Counterpart(stored, declared)) - all.begin();
  }
  const auto is_same = [&](const HiveType& one) {
    return one.kind == stored.logical.kind || one.kind == stored.plain.kind;
  };
  if (position < members.size() && is_same(members[position])) return position;
  auto found = std::ranges::find_if(members, is_same);
  if (found == members.end() && position < members.size() &&
      IsReadThroughText(stored, &members[position]))
    return position;
  if (found == members.end())
    found = std::ranges::find_if(
        members, [&](const HiveType& one) { return IsPromotable(stored, one.kind); });
  return found == members.end() ? std::nullopt : std::optional<size_t>(found - members.begin());
}

// `wanted` is the table's type at each place, or nullptr.
class AvroResolver {
 public:
  AvroReading Resolve(const AvroType& stored, const AvroType* declared, const HiveType* wanted) {
    AvroReading reading{
        .stored = &stored, .declared = Counterpart(stored, declared), .type = stored.logical};
    // A recursive type is followed as far as the table declares it.
    if (wanted == nullptr && (--nodes_left_ < 0 || std::ssize(path_) > kMaxAvroDepth ||
                              std::ranges::count(path_, &stored) > 0))
      return {.stored = &stored, .readable = false};
    path_.push_back(&stored);
    const HiveType* const alike =
        wanted != nullptr && wanted->kind == stored.plain.kind ? wanted : nullptr;
    if (stored.kind == AvroKind::kUnion ||
        (wanted != nullptr && wanted->kind == TypeKind::kUnion)) {
      ResolveUnion(declared, wanted, reading);
    } else if (stored.kind == AvroKind::kRecord) {
      ResolveFields(alike, reading);
    } else if (!stored.children.empty()) {
      ResolveElement(alike, reading);
    } else if (wanted != nullptr && IsPromotable(stored, wanted->kind)) {
      reading.type = *wanted;
    } else if (IsReadThroughText(stored, wanted)) {
      reading.type = wanted == nullptr || IsCharacterType(*wanted) ? HiveType() : *wanted;
    } else if (IsCharacterType(reading.type)) {
      reading.type = stored.plain;  // writers do not keep to maxLength
    }
    path_.pop_back();
    return reading;
  }

 private:
  void ResolveElement(const HiveType* wanted, AvroReading& reading) {
    reading.children.push_back(
        Resolve(*reading.stored->children[0],
                reading.declared != nullptr ? reading.declared->children[0] : nullptr,
                wanted != nullptr ? &wanted->children.back() : nullptr));
    if (reading.type.kind == TypeKind::kMap)
      reading.type.children.push_back({.kind = TypeKind::kString});
    reading.type.children.push_back(reading.children[0].type);
  }

  void ResolveUnion(const AvroType* declared, const HiveType* wanted, AvroReading& reading) {
    const AvroType& stored = *reading.stored;
    const bool tagged =
        wanted != nullptr ? wanted->kind == TypeKind::kUnion : stored.Alternatives().size() > 1;
    if (wanted != nullptr) reading.type = *wanted;
    if (tagged) reading.type.kind = TypeKind::kUnion;
    size_t position = 0;
    for (const AvroType* branch :
         stored.kind == AvroKind::kUnion ? stored.children : std::vector{&stored}) {
      AvroReading& child = reading.children.emplace_back(AvroReading{.stored = branch});
      if (branch->kind == AvroKind::kNull) continue;
      if (tagged) {
        ResolveMember(position, declared, wanted, reading);
      } else {
        child = Resolve(*branch, declared, wanted);
        if (position == 0 || (wanted != nullptr && child.type.kind == wanted->kind))
          reading.type = child.type;
      }
      ++position;
    }
    // Where several branches share a place, those of another type fail if they occur.
    for (AvroReading& child : reading.children)
      child.readable &=
          child.type == (child.tag ? reading.type.children[*child.tag] : reading.type);
  }

  // Resolves the last child of a reading that gives a union.
  void ResolveMember(size_t position,
                     const AvroType* declared,
                     const HiveType* wanted,
                     AvroReading& reading) {
    AvroReading& child = reading.children.back();
    const std::optional<size_t> tag =
        wanted != nullptr ? TagOf(*child.stored, position, declared, *wanted) : position;
    if (!tag || *tag > INT8_MAX) return;
    child = Resolve(*child.stored, declared, wanted != nullptr ? &wanted->children[*tag] : nullptr);
    child.tag = tag;
    if (wanted == nullptr) reading.type.children.emplace_back();
    reading.type.children[*tag] = child.type;
  }

  void ResolveFields(const HiveType* wanted, AvroReading& reading) {
    const AvroType* const declared = reading.declared;
    for (const AvroType::Field& field : reading.stored->fields) {
      const AvroType::Field* const own =
          declared != nullptr ? DeclaredField(*declared, field.name) : nullptr;
      ResolveField(own != nullptr ? own->name : field.name,
                   *field.type,
                   own != nullptr ? own->type : nullptr,
                   wanted,
                   reading);
    }
    if (declared == nullptr) return;
    for (const AvroType::Field& field : declared->fields) {
      if (!field.default_value || FindFieldName(reading.type.field_names, field.name)) continue;
      ResolveField(field.name, *field.type, nullptr, wanted, reading);
      reading.children.back().default_value = &*field.default_value;
    }
  }

  void ResolveField(const std::string& name,
                    const AvroType& stored,
                    const AvroType* declared,
                    const HiveType* wanted,
                    AvroReading& reading) {
    const std::optional<size_t> place =
        wanted != nullptr ? FindFieldName(wanted->field_names, name) : std::nullopt;
    AvroReading& child = reading.children.emplace_back(AvroReading{.stored = &stored});
    const bool is_column = path_.size() == 1;
    if (wanted != nullptr && !place && !is_column) return;
    child = Resolve(stored, declared, place ? &wanted->children[*place] : nullptr);
    child.field = reading.type.children.size();
    reading.type.children.push_back(child.type);
    reading.type.field_names.push_back(name);
  }

  std::vector<const AvroType*> path_;
  int nodes_left_ = kMaxAvroNodes;
};

}  // namespace

AvroReading ResolveAvroRecord(const AvroType& stored,
                              const AvroType* declared,
                              const std::vector<Column>& columns) {
  const HiveType row = StructOfColumns(columns);
  return AvroResolver().Resolve(stored, declared, &row);
}

std::optional<HiveType> AvroTypeForInput(const HiveType& own, const HiveType& target) {
  const bool may_count = own.kind == TypeKind::kString || own.kind == TypeKind::kTimestamp;
  const bool is_integer = target.kind == TypeKind::kInt || target.kind == TypeKind::kBigint;
  if (IsPrimitive(own) && (target.kind == TypeKind::kBinary || (may_count && is_integer)))
    return target;
  if (own.kind != target.kind || own.kind == TypeKind::kUnion) return std::nullopt;
  HiveType declared = own;
  for (size_t i = 0; i < own.children.size(); ++i) {
    const std::optional<size_t> place =
        own.kind == TypeKind::kStruct ? FindFieldName(target.field_names, own.field_names[i]) : i;
    if (!place) continue;
    declared.children[i] =
        AvroTypeForInput(own.children[i], target.children[*place]).value_or(own.children[i]);
  }
  return declared == own ? std::nullopt : std::optional(declared);
}

}  // namespace skep::format
