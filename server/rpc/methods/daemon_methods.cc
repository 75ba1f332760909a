// The daemon's workers and settings.

#include "proto/wire/compaction_wire.h"
#include "server/rpc/services.h"
#include "server/rpc/unary.h"
#include "storage/model/errors.h"

#include "proto/skep/v1/admin_service.pb.h"

namespace skep::rpc {
namespace {

absl::Status ListWorkers(const v1::ListWorkersRequest&,
                         Context& context,
                         v1::ListWorkersResponse* response) {
  for (const auto& [name, worker] : context.state.compactions().Workers(context.now)) {
    v1::ListWorkersResponse::Worker& out = *response->add_workers();
    out.set_name(wire::WireText(name));
    out.set_pool(wire::WireText(worker.pool));
    if (worker.seen) wire::ToProto(*worker.seen, out.mutable_last_seen_time());
    for (const CompactionRow& row : worker.claims) wire::ToProto(row, out.add_compactions());
  }
  return absl::OkStatus();
}

void SettingToProto(const SettingFact& setting, v1::Setting* out) {
  out->set_key(setting.key);
  out->set_value(setting.value);
  out->set_source(setting.source);
  out->set_previous_value(setting.previous_value);
  out->set_restart_value(setting.restart_value);
}

absl::Status ListSettings(const Dependencies& d,
                          const v1::ListSettingsRequest&,
                          Context&,
                          v1::ListSettingsResponse* response) {
  for (const SettingFact& one : d.facts.settings) SettingToProto(one, response->add_settings());
  return absl::OkStatus();
}

v1::ReloadSettingsResponse ReloadResponse(const std::vector<SettingFact>& settings) {
  v1::ReloadSettingsResponse response;
  for (const SettingFact& one : settings) {
    if (!one.previous_value.empty() || !one.restart_value.empty())
      SettingToProto(one, response.add_settings());
  }
  return response;
}

absl::Status ReloadSettings(const Dependencies& d,
                            const v1::ReloadSettingsRequest&,
                            Context& context,
                            v1::ReloadSettingsResponse*) {
  if (!d.reload) return MakeError(ErrorReason::kNotSupported, "this server has no configuration");
  d.reload(context.DeferResult(d.port, ReloadResponse));
  return absl::OkStatus();
}

}  // namespace

void AddDaemonMethods(const Dependencies& d, loop::Service& service) {
  const MethodOptions for_operator{.call_class = loop::CallClass::kOperator};
  AddMethod(service, "ListWorkers", ListWorkers, for_operator);
  AddMethod(service, "ListSettings", ListSettings, d, for_operator);
  AddMethod(service, "ReloadSettings", ReloadSettings, d, for_operator);
}

}  // namespace skep::rpc
