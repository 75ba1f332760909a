#include "proto/wire/token.h"

#include <algorithm>

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include "storage/base/check.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::wire {

absl::StatusOr<std::string> NewToken() {
  std::array<char, 32> bytes{};
  if (RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size()) != 1)
    return MakeError(ErrorReason::kInternal, "OpenSSL could not generate random bytes");
  return "skep_" + absl::WebSafeBase64Escape({bytes.data(), bytes.size()});
}

TokenDigest DigestOf(std::string_view token) {
  // Fetching the algorithm takes longer than hashing a token.
  static const EVP_MD* const sha256 = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  TokenDigest digest{};
  auto* const out = reinterpret_cast<unsigned char*>(digest.data());
  const int done = EVP_Digest(token.data(), token.size(), out, nullptr, sha256, nullptr);
  SKEP_CHECK(done == 1);
  return digest;
}

TokenDigest BearerTokenDigest(std::string_view header) {
  constexpr std::string_view kScheme = "Bearer ";
  const bool bearer = AsciiEqualsIgnoreCase(header.substr(0, kScheme.size()), kScheme);
  return DigestOf(bearer ? header.substr(kScheme.size()) : "");
}

std::string FormatDigest(const TokenDigest& digest) {
  return BytesToHex({digest.data(), digest.size()});
}

std::optional<TokenDigest> ParseDigest(std::string_view hex) {
  TokenDigest digest{};
  if (hex.size() != 2 * digest.size() || !std::ranges::all_of(hex, absl::ascii_isxdigit))
    return std::nullopt;
  std::ranges::copy(absl::HexStringToBytes({hex.data(), hex.size()}), digest.begin());
  // The digest of nothing would let in every malformed header.
  if (digest == DigestOf("")) return std::nullopt;
  return digest;
}

}  // namespace skep::wire
