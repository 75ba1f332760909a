#include "storage/base/environment.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>

namespace skep {

std::string FirstVariable(std::initializer_list<const char*> names) {
  for (const char* name : names) {
    const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): set only at the start
    if (value != nullptr && *value != '\0') return value;
  }
  return "";
}

std::string HostCaFile() {
  if (std::string given = FirstVariable({"SSL_CERT_FILE"}); !given.empty()) return given;
  for (const char* file : {"/etc/ssl/certs/ca-certificates.crt",  // Debian, Ubuntu
                           "/etc/pki/tls/certs/ca-bundle.crt",    // RHEL, Amazon Linux
                           "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // recent Fedora
                           "/etc/ssl/ca-bundle.pem"}) {                          // SLES
    if (::access(file, R_OK) == 0) return file;
  }
  return "";
}

void SetLibraryVariables() {
#ifdef SKEP_PORTABLE
  const auto set_default = [](const char* name, const std::string& value) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): there is one thread yet
    if (!value.empty()) ::setenv(name, value.c_str(), /*replace=*/0);
  };
  set_default("SSL_CERT_FILE", HostCaFile());
  // gRPC's event engine passes each call through a pool of threads, which slows commits by a sixth.
  set_default("GRPC_EXPERIMENTS",
              "-event_engine_client,-event_engine_listener,-event_engine_callback_cq,"
              "-event_engine_for_all_other_endpoints");
  std::error_code error;
  const auto libraries =
      std::filesystem::read_symlink("/proc/self/exe", error).parent_path().parent_path() /
      "lib/skep";
  if (error || !std::filesystem::exists(libraries / "sasl2", error)) return;
  // The empty entry stands for the usual places, which a pager or an editor still needs.
  set_default("TERMINFO_DIRS", libraries / "terminfo:");
  set_default("SASL_PATH", libraries / "sasl2");
  set_default("MARIADB_PLUGIN_DIR", libraries / "mariadb/plugin");
#endif
}

}  // namespace skep
