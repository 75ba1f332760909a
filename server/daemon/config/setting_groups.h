#pragma once

// The parts of the setting table, and the checks that they share.

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "server/daemon/config/setting_kinds.h"

namespace skep::daemon {

using std::chrono::milliseconds;

inline constexpr milliseconds kSecond{1000};
inline constexpr milliseconds kDay{86'400'000};

void AddServerKeys(std::vector<Setting>* table);
void AddStoreKeys(std::vector<Setting>* table);
void AddThriftKeys(std::vector<Setting>* table);
void AddSecurityKeys(std::vector<Setting>* table);
void AddTxnKeys(std::vector<Setting>* table);
void AddEventKeys(std::vector<Setting>* table);
void AddCompactionKeys(std::vector<Setting>* table);
void AddCleanerKeys(std::vector<Setting>* table);
void AddLogKeys(std::vector<Setting>* table);

// A check returns the rule that the value breaks, or nothing.
std::string CheckPath(const std::string& path);
std::string CheckPool(const std::string& text);
Item ReadTrusted(const std::string& entry);
Item ReadEndpoint(const std::string& endpoint);

inline auto OneOf(std::vector<std::string> allowed) {
  return [allowed = std::move(allowed)](const std::string& text) -> std::string {
    if (std::find(allowed.begin(), allowed.end(), text) != allowed.end()) return {};
    return "one of " + JoinText(allowed, ", ");
  };
}

}  // namespace skep::daemon
