#include "server/daemon/config/config_check.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include <fmt/format.h>

#include "storage/fs/file_system.h"
#include "storage/fs/location.h"
#include "storage/fs/unique_fd.h"

namespace skep::daemon {
namespace {

void CheckDirectory(const std::string& key, const std::string& dir, Config* config) {
  const auto report = [&](const std::string& what) {
    config->problems.push_back(
        fmt::format("{}: {}: {} {}", config->origin.at(key), key, dir, what));
  };
  struct stat info {};
  if (::stat(dir.c_str(), &info) != 0)
    return report(fmt::format("cannot be used: {}", std::strerror(errno)));
  if (!S_ISDIR(info.st_mode)) return report("is not a directory");
  if (::access(dir.c_str(), W_OK | X_OK) == 0) return;
  const bool read_only = errno == EROFS;
  report(
      fmt::format("cannot be written: {}{}",
                  std::strerror(errno),
                  read_only ? "; under systemd add ReadWritePaths=" + dir + " to the unit" : ""));
}

// The file and its directories are created when it is opened.
void CheckLogFile(const std::string& path, Config* config) {
  // Without O_CREAT, so that a check by root leaves no file that the daemon could not write.
  const fs::UniqueFd file(::open(path.c_str(), O_WRONLY | O_APPEND | O_NONBLOCK | O_CLOEXEC));
  if (file.get() >= 0 || errno == ENOENT) return;
  config->problems.push_back(fmt::format("{}: log.target: {} cannot be written: {}",
                                         config->origin.at("log.target"),
                                         path,
                                         std::strerror(errno)));
}

}  // namespace

void CheckFiles(Config* config) {
  for (const std::string& root : config->settings.warehouse.roots) {
    if (!fs::IsUri(root)) CheckDirectory("warehouse.roots", root, config);
  }
  CheckDirectory("store.path", fs::ParentPath(config->settings.store.path), config);
  if (const std::string& audit = config->settings.audit.target; audit.starts_with('/'))
    CheckDirectory("audit.target", fs::ParentPath(audit), config);
  if (const std::string& log = config->settings.log.target; log.starts_with('/'))
    CheckLogFile(log, config);
}

}  // namespace skep::daemon
