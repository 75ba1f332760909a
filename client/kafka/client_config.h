#pragma once

#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "client/kafka/options.h"

namespace skep::kafka {

inline constexpr char kBrokersSetting[] = "bootstrap.servers";
inline constexpr char kRegistrySetting[] = "schema.registry.url";
inline constexpr char kRegistryUserSetting[] = "basic.auth.user.info";
inline constexpr char kRegistryCaSetting[] = "schema.registry.ssl.ca.location";

// Whether librdkafka is not to see the setting.
bool IsRegistrySetting(std::string_view name);

// Lines of NAME=VALUE, as kcat reads them. Errors name `path` and the line, never a value.
absl::StatusOr<ClientConfig> ParseClientConfig(const std::string& path, std::string_view text);

}  // namespace skep::kafka
