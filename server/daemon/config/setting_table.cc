#include "server/daemon/config/setting_table.h"

#include <algorithm>

#include "server/daemon/config/setting_groups.h"
#include "storage/fs/file_system.h"

namespace skep::daemon {
namespace {

std::string Replace(std::string text, char from, char to) {
  std::replace(text.begin(), text.end(), from, to);
  return text;
}

}  // namespace

std::string CheckPath(const std::string& path) {
  if (!fs::NormalizePath(path).ok() || path == "/") return "an absolute path without \"..\"";
  return {};
}

Item ReadEndpoint(const std::string& endpoint) {
  constexpr std::string_view kUnix = "unix:";
  constexpr size_t kMaxUnixPath = 107;  // sockaddr_un
  if (endpoint.starts_with(kUnix)) {
    const std::string path = endpoint.substr(kUnix.size());
    if (!CheckPath(path).empty()) return {"", "unix:/absolute/path or HOST:PORT"};
    if (path.size() > kMaxUnixPath) return {"", "a socket's path has 107 bytes at most"};
    return {endpoint, ""};
  }
  const size_t colon = endpoint.rfind(':');
  const auto port = colon == std::string::npos || colon == 0
                        ? std::nullopt
                        : ParseInt64(endpoint.substr(colon + 1));
  if (!port || *port < 0 || *port > 65535) return {"", "unix:/absolute/path or HOST:PORT"};
  return {endpoint, ""};
}

std::string CheckPool(const std::string& text) {
  return text.size() <= 256 && Printable(text) == text ? "" : "at most 256 printable characters";
}

std::string Setting::FlagName() const { return "--" + Replace(key, '_', '-'); }

std::string Setting::VariableName() const {
  std::string name = "SKEP_" + Replace(key, '.', '_');
  std::transform(name.begin(), name.end(), name.begin(), [](char c) {
    return c >= 'a' && c <= 'z' ? c - 32 : c;
  });
  return name;
}

const std::vector<Setting>& SettingTable() {
  static const std::vector<Setting>* const table = [] {
    auto* made = new std::vector<Setting>();  // lives as long as the process
    AddServerKeys(made);
    AddStoreKeys(made);
    AddThriftKeys(made);
    AddSecurityKeys(made);
    AddTxnKeys(made);
    AddEventKeys(made);
    AddCompactionKeys(made);
    AddCleanerKeys(made);
    AddLogKeys(made);
    return made;
  }();
  return *table;
}

std::string ThriftAddress(const std::string& listen) {
  return listen.find(':') == std::string::npos ? "127.0.0.1:" + listen : listen;
}

std::string CheckEndpoint(const std::string& endpoint) { return ReadEndpoint(endpoint).broken; }

std::string Quote(const std::string& text) {
  std::string quoted = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') quoted += '\\';
    quoted += c;
  }
  return quoted + "\"";
}

}  // namespace skep::daemon
