// Answers clients that write into directories, or remove them.

#include <algorithm>
#include <string>
#include <vector>

#include "proto/wire/base_wire.h"
#include "server/rpc/services.h"
#include "server/rpc/table_location.h"
#include "server/rpc/unary.h"
#include "server/state/locations/locations.h"
#include "storage/base/status_macros.h"
#include "storage/model/place.h"

#include "proto/skep/v1/table_service.pb.h"

namespace skep::rpc {
namespace {

using PlacesRequest = v1::CheckPlacesRequest;
using state::Claim;

bool IsLocal(const std::string& location) { return location.starts_with('/'); }

bool IsKnown(const PlacesRequest& request, const Claim& claim) {
  return request.known_databases().empty() ||
         std::ranges::count(request.known_databases(), claim.table.database) > 0;
}

// What the server itself keeps on storage, which no client may remove.
std::vector<std::string> OwnPlaces(const Dependencies& d) {
  std::vector<std::string> places = d.facts.warehouse_roots;
  if (IsLocal(d.facts.store_path)) places.push_back(d.facts.store_path);
  if (d.archive != nullptr) places.push_back(d.archive->status().directory);
  return places;
}

class PlaceJudge {
 public:
  PlaceJudge(const Dependencies& d,
             const PlacesRequest& request,
             const state::State& state,
             TableId own)
      : roots_(OwnPlaces(d)), request_(request), locations_(state.locations()), own_(own) {
    for (const PlacesRequest::Place& link : request.links()) {
      for (Claim& claim : ClaimsOn(link.location())) {
        if (claim.directory != link.location()) continue;
        claim.directory = link.real();
        linked_.push_back(std::move(claim));
      }
    }
  }

  state::Verdict Judge(const std::string& location) const {
    const Place place = locations_.PlaceOf(location);
    std::vector<Claim> claims = ClaimsOn(place);
    claims.insert(claims.end(), linked_.begin(), linked_.end());
    return state::JudgeUse(claims, place, static_cast<PlaceUse>(request_.use()));
  }

 private:
  std::vector<Claim> ClaimsOn(const Place& place) const {
    std::vector<Claim> claims = locations_.ClaimsOn(place, {own_});
    for (Claim& claim : claims) {
      if (!IsKnown(request_, claim)) claim.table = {};
    }
    for (const std::string& root : roots_) claims.push_back({Claim::Kind::kRoot, root});
    return claims;
  }

  const std::vector<std::string> roots_;
  const PlacesRequest& request_;
  const state::Locations& locations_;
  const TableId own_;
  std::vector<Claim> linked_;  // where they are on the caller's host
};

absl::StatusOr<std::string> ProposeLocation(const Dependencies& d,
                                            const PlacesRequest& request,
                                            const state::State& state) {
  SKEP_ASSIGN_OR_RETURN(const TableName name, wire::FromProto(request.new_table(), "new_table"));
  const std::string parent =
      state.catalog().FindDatabase(name.database).value_or(DatabaseRow()).location;
  const std::vector<std::string>& roots = d.facts.warehouse_roots;
  SKEP_ASSIGN_OR_RETURN(const std::string usual,
                        DefaultLocation(roots, name, IsInRoots(parent, roots) ? parent : ""));
  std::string location = state.locations().FreeLocation(
      usual, [&](const std::string& one) { return std::ranges::count(request.taken(), one) == 0; });
  SKEP_RETURN_IF_ERROR(state.locations().CheckUse(location, PlaceUse::kTransactionalTable));
  return location;
}

absl::Status CheckPlaces(const Dependencies& d,
                         const PlacesRequest& request,
                         Context& context,
                         v1::CheckPlacesResponse* response) {
  const state::State& state = context.state;
  if (request.has_new_table()) {
    SKEP_ASSIGN_OR_RETURN(*response->mutable_default_location(),
                          ProposeLocation(d, request, state));
  }
  if (request.places().empty()) return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(wire::CheckCount("use", request.use(), 1, PlacesRequest::Use_MAX));
  const TableRow* own = nullptr;
  if (request.has_own_table()) {
    SKEP_ASSIGN_OR_RETURN(const TableName name, wire::FromProto(request.own_table(), "own_table"));
    own = state.catalog().FindTable(name);
  }
  const PlaceJudge judge(d, request, state, own != nullptr ? own->id : TableId());
  for (const PlacesRequest::Place& place : request.places()) {
    state::Verdict verdict = judge.Judge(place.location());
    if (verdict.refusal.empty() && !place.real().empty()) verdict = judge.Judge(place.real());
    v1::CheckPlacesResponse::Verdict& answer = *response->add_verdicts();
    answer.set_refusal(wire::WireText(verdict.refusal));
    for (const TableName& reader : verdict.readers)
      answer.add_readers(reader.table.empty() ? "another table" : reader.ToString());
  }
  if (!request.links().empty() ||
      std::ranges::none_of(request.places(), IsLocal, &PlacesRequest::Place::location))
    return absl::OkStatus();
  for (const Claim& claim : state.locations().ClaimsIf(IsLocal)) {
    if (IsKnown(request, claim)) response->add_local_locations(claim.directory);
  }
  for (const std::string& root : OwnPlaces(d)) {
    if (IsLocal(root)) response->add_local_locations(root);
  }
  return absl::OkStatus();
}

}  // namespace

void AddPlaceMethods(const Dependencies& d, loop::Service& service) {
  AddMethod(service, "CheckPlaces", CheckPlaces, d);
}

}  // namespace skep::rpc
