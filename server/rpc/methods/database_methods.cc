#include <algorithm>
#include <string>
#include <vector>

#include "proto/wire/base_wire.h"
#include "proto/wire/catalog_wire.h"
#include "proto/wire/page_token.h"
#include "proto/wire/table_wire.h"
#include "server/rpc/services.h"
#include "server/rpc/unary.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/hive/compaction_properties.h"
#include "storage/model/properties/known_properties.h"

#include "proto/skep/v1/table_service.pb.h"

namespace skep::rpc {
namespace {

absl::StatusOr<DatabaseRow> ReadDatabase(std::string name, const v1::CreateDatabaseRequest& from) {
  SKEP_RETURN_IF_ERROR(
      wire::CheckCount("comment", std::ssize(from.comment()), 0, wire::kMaxCommentBytes));
  SKEP_RETURN_IF_ERROR(wire::CheckText("location", from.location(), wire::kMaxLocationBytes));
  SKEP_RETURN_IF_ERROR(wire::CheckText("owner", from.owner(), wire::kMaxUserBytes));
  DatabaseRow row{.name = std::move(name), .comment = from.comment(), .owner = from.owner()};
  if (!from.location().empty()) {
    SKEP_ASSIGN_OR_RETURN(row.location, fs::NormalizeExternalLocation(from.location()));
  }
  SKEP_ASSIGN_OR_RETURN(row.properties, wire::FromProto(from.properties(), "properties"));
  SKEP_RETURN_IF_ERROR(CheckPropertiesSize(row.properties));
  const std::string off = PropertyIgnoreCase(row.properties, kNoAutoCompactionProperty);
  if (!off.empty() && AsciiLower(off) != "true" && AsciiLower(off) != "false") {
    return wire::BadField(
        kNoAutoCompactionProperty,
        "is \"" + Printable(off) + "\" for " + row.name + "; it takes true or false");
  }
  for (const auto& [key, value] : row.properties) {
    if (AsciiEqualsIgnoreCase(key, kNoAutoCompactionProperty) && !AsciiEqualsIgnoreCase(value, off))
      return wire::BadField(
          key, "has another value in other letter case for " + row.name + "; give both the same");
  }
  return row;
}

// A role on a database reaches its directory, so its holder must not choose that freely.
absl::Status CheckLocation(const Dependencies& d, Context& context, const std::string& location) {
  const bool in_warehouse =
      !location.empty() &&
      std::ranges::any_of(d.facts.warehouse_roots,
                          [&](const std::string& root) { return Place(root).Overlaps(location); });
  if (!in_warehouse) return absl::OkStatus();
  return d.reach_of(context.call.call.peer(), context.state)
      .CheckFiles(location, "put a database at");
}

absl::Status CreateDatabase(const Dependencies& d,
                            const v1::CreateDatabaseRequest& request,
                            Context& context,
                            v1::CreateDatabaseResponse* response) {
  SKEP_ASSIGN_OR_RETURN(const std::string name, wire::DatabaseFromProto(request.name(), "name"));
  SKEP_ASSIGN_OR_RETURN(const DatabaseRow row, ReadDatabase(name, request));
  SKEP_RETURN_IF_ERROR(CheckLocation(d, context, row.location));
  SKEP_ASSIGN_OR_RETURN(const Attachments attachments,
                        wire::FromProto(request.attachments(), wire::AttachedTo::kOwner));
  response->set_created(context.state.catalog().CreateDatabase(row, context.unit, attachments));
  return absl::OkStatus();
}

absl::Status UpdateDatabase(const Dependencies& d,
                            const v1::UpdateDatabaseRequest& request,
                            Context& context,
                            v1::UpdateDatabaseResponse* /*response*/) {
  SKEP_ASSIGN_OR_RETURN(const std::string name, wire::DatabaseFromProto(request.name(), "name"));
  std::optional<DatabaseRow> row = context.state.catalog().FindDatabase(name);
  if (!row)
    return MakeError(
        ErrorReason::kNoSuchDatabase, "there is no database " + name, {{"database", name}});
  if (request.has_definition()) {
    const std::string former = row->location;
    SKEP_ASSIGN_OR_RETURN(row, ReadDatabase(name, request.definition()));
    if (row->location != former) SKEP_RETURN_IF_ERROR(CheckLocation(d, context, row->location));
  }
  SKEP_ASSIGN_OR_RETURN(const Attachments attachments,
                        wire::FromProto(request.attachments(), wire::AttachedTo::kOwner));
  context.state.catalog().UpdateDatabase(*row, attachments, context.unit);
  return absl::OkStatus();
}

absl::Status DropDatabase(const v1::DropDatabaseRequest& request,
                          Context& context,
                          v1::DropDatabaseResponse* response) {
  SKEP_ASSIGN_OR_RETURN(const std::string name, wire::DatabaseFromProto(request.name(), "name"));
  SKEP_ASSIGN_OR_RETURN(const bool dropped,
                        context.state.catalog().DropDatabase(name, context.unit));
  response->set_dropped(dropped);
  return absl::OkStatus();
}

absl::Status ListDatabases(const v1::ListDatabasesRequest& request,
                           Context& context,
                           v1::ListDatabasesResponse* response) {
  SKEP_ASSIGN_OR_RETURN(const int64_t page, wire::PageSizeFromProto(request.page_size()));
  SKEP_ASSIGN_OR_RETURN(const std::string after,
                        wire::ReadPageToken(wire::FilterOf(request), request.page_token()));
  std::vector<state::DatabaseInfo> found;
  if (request.name().empty()) {
    found = context.state.catalog().Databases(after, page + 1);
  } else if (auto row = context.state.catalog().FindDatabase(AsciiLower(request.name()))) {
    found.push_back({*std::move(row)});
  }
  wire::PageBytes bytes;
  for (const state::DatabaseInfo& info : found) {
    auto* database = response->add_databases();
    database->set_name(info.row.name);
    database->set_comment(info.row.comment);
    database->set_table_count(info.tables);
    database->set_location(info.row.location);
    database->set_owner(info.row.owner);
    wire::ToProto(info.row.properties, database->mutable_properties());
    const bool full = bytes.IsFullWith(*database) || response->databases_size() == page;
    if (!full || &info == &found.back()) continue;
    response->set_next_page_token(wire::MakePageToken(wire::FilterOf(request), info.row.name));
    break;
  }
  return absl::OkStatus();
}

}  // namespace

void AddDatabaseMethods(const Dependencies& d, loop::Service& service) {
  AddMethod(service, "CreateDatabase", CreateDatabase, d, {.makes = true});
  AddMethod(service, "UpdateDatabase", UpdateDatabase, d, {.makes = true});
  AddMethod(service, "DropDatabase", DropDatabase);
  AddMethod(service, "ListDatabases", ListDatabases);
}

}  // namespace skep::rpc
