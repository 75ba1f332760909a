#pragma once

// Delegation tokens as Hadoop's Token.encodeToUrlString writes them.

#include <optional>
#include <string>
#include <string_view>

#include "server/state/hive/delegation_tokens.h"

namespace skep::thrift {

// Gives `token` a new id and password, and returns it in that form. Both are in base64, as a
// client uses them to log in.
std::string MintToken(state::DelegationToken& token, Timestamp now);

struct TokenCredentials {
  std::string id;
  std::string password;
};
// Unset unless it is a token of a Hive metastore.
std::optional<TokenCredentials> ParseToken(std::string_view text);

std::string SecretBytes(size_t count);
// In a time that does not depend on the contents.
bool SecretsAreEqual(std::string_view a, std::string_view b);

}  // namespace skep::thrift
