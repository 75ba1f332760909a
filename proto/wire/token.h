#pragma once

// Bearer tokens. A client sends the token; the server stores only its SHA-256.

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

namespace skep::wire {

inline constexpr char kAuthorizationKey[] = "authorization";

using TokenDigest = std::array<char, 32>;

// 32 random bytes in base64url, after the prefix "skep_".
absl::StatusOr<std::string> NewToken();

TokenDigest DigestOf(std::string_view token);
// Of the token in "Bearer TOKEN". Any other header gives a digest that matches no token.
TokenDigest BearerTokenDigest(std::string_view header);

std::string FormatDigest(const TokenDigest& digest);  // in hexadecimal
std::optional<TokenDigest> ParseDigest(std::string_view hex);

}  // namespace skep::wire
