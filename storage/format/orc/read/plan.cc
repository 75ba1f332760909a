#include "storage/format/orc/read/plan.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/format/orc/acid/acid_schema.h"
#include "storage/format/orc/errors.h"
#include "storage/model/errors.h"
#include "storage/model/hive/field_names.h"

namespace skep::orc {

namespace {

// Each column keeps its own copy of what stands above it: of long names the end is enough.
std::string ChildName(const TypeNode& node, const std::string& name, size_t child) {
  constexpr size_t kMostAbove = 200;
  const std::string above =
      name.size() <= kMostAbove ? name : "…" + name.substr(name.size() - kMostAbove);
  switch (node.type.kind) {
    case TypeKind::kStruct:
      return above + "." + node.field_names[child];
    case TypeKind::kMap:
      return above + (child == 0 ? ".key" : ".value");
    case TypeKind::kUnion:
      return above + ".f" + std::to_string(child);
    default:
      return above + ".element";
  }
}

PlanNode NodeOf(const Tail& tail, uint32_t column, std::string name) {
  const TypeNode& node = tail.types[column];
  PlanNode out;
  out.column = column;
  out.type = node.type;
  for (size_t i = 0; i < node.subtypes.size(); ++i) {
    out.children.push_back(NodeOf(tail, node.subtypes[i], ChildName(node, name, i)));
    out.type.children.push_back(out.children.back().type);
    if (node.type.kind == TypeKind::kStruct) out.type.field_names.push_back(node.field_names[i]);
  }
  out.name = std::move(name);
  return out;
}

// The way from a column of the table down through structs to one of its parts: which of the
// columns, then which field of each. Empty: there is none.
using Route = std::vector<size_t>;

Route Before(size_t step, Route rest) {
  if (!rest.empty()) rest.insert(rest.begin(), step);
  return rest;
}

// Names may hold points: a whole name goes before a path.
Route RouteTo(const PlanNode& parent, std::string_view path) {
  const std::vector<std::string>& fields = parent.type.field_names;
  if (const std::optional<size_t> whole = FindFieldName(fields, path)) return {*whole};
  for (size_t i = 0; i < fields.size(); ++i) {
    const std::string prefix = fields[i] + ".";
    if (!AsciiEqualsIgnoreCase(path.substr(0, prefix.size()), prefix)) continue;
    Route rest = RouteTo(parent.children[i], path.substr(prefix.size()));
    if (!rest.empty()) return Before(i, std::move(rest));
  }
  return {};
}

Route RouteTo(const PlanNode& parent, uint32_t id) {
  // FA-9: what lies below a field is numbered before the next field.
  for (size_t i = parent.type.field_names.size(); i-- > 0;) {
    const PlanNode& field = parent.children[i];
    if (field.column == id) return {i};
    if (field.column < id) return Before(i, RouteTo(field, id));
  }
  return {};
}

void AddField(std::string name, PlanNode field, PlanNode* parent) {
  parent->type.field_names.push_back(std::move(name));
  parent->type.children.push_back(field.type);
  parent->children.push_back(std::move(field));
}

// Adds the part of `node` at the end of `route` to `out`, which is the same struct, cut down.
void AddPart(const PlanNode& node, std::span<const size_t> route, PlanNode* out) {
  if (route.empty()) {
    *out = node;
    return;
  }
  const PlanNode& field = node.children[route[0]];
  const auto at = static_cast<size_t>(
      std::ranges::find(out->children, field.column, &PlanNode::column) - out->children.begin());
  if (at == out->children.size())
    AddField(node.type.field_names[route[0]], field.WithoutChildren(), out);
  AddPart(field, route.subspan(1), &out->children[at]);
  out->type.children[at] = out->children[at].type;
}

template <class Key>
absl::StatusOr<std::vector<PlanNode>> Select(const std::vector<PlanNode>& columns,
                                             const std::vector<Key>& keys,
                                             const std::string& path) {
  const PlanNode all = StructOf(columns);
  PlanNode selected = all.WithoutChildren();
  for (const Key& key : keys) {
    const Route route = RouteTo(all, key);
    if (route.empty()) {
      return MakeError(ErrorReason::kInvalidRequest,
                       fmt::format("{}: no column \"{}\"", path, key),
                       {{"path", path}, {"column", fmt::to_string(key)}});
    }
    if (route.size() == 1) {  // as often as it is asked for
      AddField(columns[route[0]].name, columns[route[0]], &selected);
    } else {
      AddPart(all, route, &selected);
    }
  }
  return std::move(selected.children);
}

absl::Status CheckAcidTypes(const Tail& tail, const std::string& path) {
  for (size_t i = 0; i < kAcidFields.size(); ++i) {
    const HiveType& type = tail.types[tail.types[0].subtypes[i]].type;
    if (type.kind != kAcidFields[i].kind) {
      return CorruptFile(
          path,
          "the ACID field " + std::string(kAcidFields[i].name) + " has type " + type.ToString(),
          tail.file_length);
    }
  }
  return absl::OkStatus();
}

}  // namespace

PlanNode PlanNode::WithoutChildren() const {
  PlanNode out;
  out.column = column;
  out.type = type;
  out.name = name;
  if (type.kind == TypeKind::kStruct) {
    out.type.children.clear();
    out.type.field_names.clear();
  } else {
    out.children = children;
  }
  return out;
}

absl::StatusOr<std::vector<PlanNode>> SelectColumns(const std::vector<PlanNode>& columns,
                                                    const std::vector<std::string>& names,
                                                    const std::string& path) {
  return Select(columns, names, path);
}

absl::StatusOr<std::vector<PlanNode>> SelectColumns(const std::vector<PlanNode>& columns,
                                                    const std::vector<uint32_t>& ids,
                                                    const std::string& path) {
  return Select(columns, ids, path);
}

PlanNode StructOf(const std::vector<PlanNode>& columns) {
  PlanNode node;
  node.type.kind = TypeKind::kStruct;
  for (const PlanNode& column : columns) AddField(column.name, column, &node);
  return node;
}

absl::StatusOr<std::vector<PlanNode>> ColumnsOf(const Tail& tail, const std::string& path) {
  std::vector<PlanNode> columns;
  if (tail.types.empty()) return columns;
  uint32_t parent = 0;
  if (HasAcidSchema(tail)) {
    if (absl::Status status = CheckAcidTypes(tail, path); !status.ok()) return status;
    parent = tail.types[0].subtypes[kRowField];
  } else if (tail.types[0].type.kind != TypeKind::kStruct) {
    columns.push_back(NodeOf(tail, 0, "value"));
    return columns;
  }
  const TypeNode& node = tail.types[parent];
  for (size_t i = 0; i < node.subtypes.size(); ++i) {
    columns.push_back(NodeOf(tail, node.subtypes[i], AsciiLower(node.field_names[i])));
  }
  return columns;
}

}  // namespace skep::orc
