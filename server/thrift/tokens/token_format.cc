#include "server/thrift/tokens/token_format.h"

#include <array>
#include <bit>
#include <cstdint>

#include <absl/strings/escaping.h>
#include <openssl/crypto.h>
#include <openssl/rand.h>

#include "storage/base/check.h"
#include "storage/base/random.h"
#include "storage/base/text.h"

namespace skep::thrift {
namespace {

constexpr std::string_view kTokenKind = "HIVE_DELEGATION_TOKEN";
// In Hadoop's numbers, a first byte below this says by how much how many bytes follow.
constexpr int kLengthMarker = 0x90;

void PutWritableNumber(std::string& out, uint64_t number) {
  if (number < 0x80) return out.push_back(static_cast<char>(number));
  int bytes = (71 - std::countl_zero(number)) / 8;
  out.push_back(static_cast<char>(kLengthMarker - bytes));
  while (bytes-- > 0) out.push_back(static_cast<char>(number >> (8 * bytes)));
}

void PutWritableText(std::string& out, std::string_view text) {
  PutWritableNumber(out, text.size());
  out += text;
}

bool TakeWritableText(std::string_view& in, std::string_view& text) {
  if (in.empty()) return false;
  size_t size = static_cast<uint8_t>(in.front());
  in.remove_prefix(1);
  if (size >= 0x80) {
    const size_t bytes = kLengthMarker - size;
    if (bytes == 0 || bytes > sizeof(int32_t) || bytes > in.size()) return false;
    size = 0;
    for (const char byte : in.substr(0, bytes)) size = size << 8 | static_cast<uint8_t>(byte);
    in.remove_prefix(bytes);
  }
  if (size > in.size()) return false;
  text = in.substr(0, size);
  in.remove_prefix(size);
  return true;
}

}  // namespace

std::string MintToken(state::DelegationToken& token, Timestamp now) {
  // An AbstractDelegationTokenIdentifier of version 0, which Spark and YARN decode. Its sequence
  // number and the id of its key only have to make it unique.
  std::string id(1, '\0');
  for (const std::string* name : {&token.owner, &token.renewer, &token.issued_to})
    PutWritableText(id, *name);
  for (const Timestamp time : {now, token.last_expiry})
    PutWritableNumber(id, time.time_since_epoch().count());
  for (int i = 0; i < 2; ++i) PutWritableNumber(id, SystemRandom().NextUint64() % INT32_MAX);
  const std::string password = SecretBytes(20);
  token.id = Base64Encode(id);
  token.password = Base64Encode(password);
  std::string bytes;
  for (const std::string_view field : std::array<std::string_view, 4>{id, password, kTokenKind, ""})
    PutWritableText(bytes, field);
  return absl::WebSafeBase64Escape(bytes);
}

std::optional<TokenCredentials> ParseToken(std::string_view text) {
  std::string bytes;
  if (!absl::WebSafeBase64Unescape({text.data(), text.size()}, &bytes)) return std::nullopt;
  std::string_view rest = bytes;
  std::array<std::string_view, 4> fields;
  for (std::string_view& field : fields) {
    if (!TakeWritableText(rest, field)) return std::nullopt;
  }
  const auto& [id, password, kind, service] = fields;
  if (kind != kTokenKind || !rest.empty()) return std::nullopt;
  return TokenCredentials{Base64Encode(id), Base64Encode(password)};
}

std::string SecretBytes(size_t count) {
  std::string bytes(count, '\0');
  SKEP_CHECK(RAND_bytes(reinterpret_cast<uint8_t*>(bytes.data()), static_cast<int>(count)) == 1);
  return bytes;
}

bool SecretsAreEqual(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace skep::thrift
