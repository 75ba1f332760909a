#include "server/daemon/security.h"

#include <grp.h>

#include <cerrno>
#include <utility>

#include "server/access/token_file.h"
#include "server/daemon/unix_socket.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::daemon {
namespace {

bool GroupExists(const std::string& name) {
  group entry{};
  group* found = nullptr;
  std::string buffer(64 << 10, '\0');
  const int error = ::getgrnam_r(name.c_str(), &entry, buffer.data(), buffer.size(), &found);
  return found != nullptr || error == ERANGE;
}

}  // namespace

wire::TlsFiles TlsFilesOf(const Settings& settings) {
  return {settings.tls.cert_file, settings.tls.key_file, settings.tls.client_ca_file};
}

absl::StatusOr<access::Policy> LoadSecurity(const Settings& settings) {
  SKEP_RETURN_IF_ERROR(Annotate(wire::CheckTlsFiles(TlsFilesOf(settings)), "[tls]"));
  const Settings::Auth& auth = settings.auth;
  std::optional<access::Trust> clients;
  if (!auth.enabled) {
    clients.emplace(auth.trusted);
    for (const std::string& path : SocketPaths(settings.server.listen))
      clients->AddUsersOfSocket(path);
  }
  access::Policy policy(std::move(clients), access::Trust(settings.monitor.trusted));
  if (auth.read_only) policy.MakeReadOnly();
  for (const auto& [members, role] : {std::pair(&auth.readers, access::Role::kReader),
                                      std::pair(&auth.writers, access::Role::kWriter),
                                      std::pair(&auth.workers, access::Role::kWorker),
                                      std::pair(&auth.operators, access::Role::kOperator)}) {
    for (const std::string& member : *members) {
      // Only a warning, because the directory service may be down.
      if (member.starts_with('@') && !GroupExists(member.substr(1)))
        Log(LogLevel::kWarn, "auth.unknown_group", {{"group", member.substr(1)}});
      policy.Grant(member, role);
    }
  }
  for (const std::string& text : auth.grants) {
    if (const auto grant = access::ParseGrant(text))
      policy.Grant(grant->member, grant->role, grant->database);
  }
  if (!auth.token_file.empty()) {
    SKEP_RETURN_IF_ERROR(
        Annotate(access::LoadTokenFile(auth.token_file, &policy), "auth.token_file"));
  }
  return policy;
}

}  // namespace skep::daemon
