#include "server/rpc/database_methods.h"

#include <string>
#include <vector>

#include "proto/wire/base_wire.h"
#include "proto/wire/page_token.h"
#include "proto/wire/table_wire.h"
#include "server/rpc/unary.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

#include "proto/skep/v1/table_service.pb.h"

namespace skep::rpc {
namespace {

absl::StatusOr<std::string> ReadDatabaseName(const std::string& text) {
  absl::StatusOr<std::string> name = MakeDatabaseName(text);
  if (!name.ok()) return wire::BadField("name", MessageOf(name.status()));
  return name;
}

absl::Status CreateDatabase(const v1::CreateDatabaseRequest& request,
                            Context& context,
                            v1::CreateDatabaseResponse* response) {
  SKEP_ASSIGN_OR_RETURN(const std::string name, ReadDatabaseName(request.name()));
  SKEP_RETURN_IF_ERROR(wire::CheckText("comment", request.comment(), wire::kMaxCommentBytes));
  response->set_created(context.state.CreateDatabase({name, request.comment()}, context.unit));
  return absl::OkStatus();
}

absl::Status DropDatabase(const v1::DropDatabaseRequest& request,
                          Context& context,
                          v1::DropDatabaseResponse* response) {
  SKEP_ASSIGN_OR_RETURN(const std::string name, ReadDatabaseName(request.name()));
  SKEP_ASSIGN_OR_RETURN(const bool dropped, context.state.DropDatabase(name, context.unit));
  response->set_dropped(dropped);
  return absl::OkStatus();
}

absl::Status ListDatabases(const v1::ListDatabasesRequest& request,
                           Context& context,
                           v1::ListDatabasesResponse* response) {
  SKEP_ASSIGN_OR_RETURN(const int64_t page, wire::PageSizeFromProto(request.page_size()));
  SKEP_ASSIGN_OR_RETURN(const std::string after,
                        wire::ReadPageToken(wire::FilterOf(request), request.page_token()));
  std::vector<state::DatabaseInfo> found = context.state.Databases(after, page + 1);
  if (std::ssize(found) > page) {
    found.resize(page);
    response->set_next_page_token(
        wire::MakePageToken(wire::FilterOf(request), found.back().row.name));
  }
  for (const state::DatabaseInfo& info : found) {
    auto* database = response->add_databases();
    database->set_name(info.row.name);
    database->set_comment(info.row.comment);
    database->set_table_count(info.tables);
  }
  return absl::OkStatus();
}

}  // namespace

void AddDatabaseMethods(loop::Service* service) {
  const std::string prefix = "/" + service->name + "/";
  service->methods.push_back(MakeMethod<v1::CreateDatabaseRequest, v1::CreateDatabaseResponse>(
      prefix + "CreateDatabase", {.makes = true}, CreateDatabase));
  service->methods.push_back(MakeMethod<v1::DropDatabaseRequest, v1::DropDatabaseResponse>(
      prefix + "DropDatabase", {}, DropDatabase));
  service->methods.push_back(MakeMethod<v1::ListDatabasesRequest, v1::ListDatabasesResponse>(
      prefix + "ListDatabases", {}, ListDatabases));
}

}  // namespace skep::rpc
