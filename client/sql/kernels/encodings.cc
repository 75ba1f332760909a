// Number bases, checksums, ciphers and character sets.

#include <zlib.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <memory>
#include <optional>

#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/evp.h>

#include "client/sql/kernels/kernels.h"
#include "storage/base/charset.h"
#include "storage/base/text.h"
#include "storage/format/value_text.h"

namespace skep::sql::kernels {
namespace {

const unsigned char* Unsigned(const std::string& bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

// ECB with PKCS #5 padding, as in Hive. NULL for a key of another size, or text that does not fit.
Computed Aes(Arguments arguments, bool encrypt, Scalar* result) {
  const std::string& input = arguments[0].text;
  const size_t bits = 8 * arguments[1].text.size();
  if (bits != 128 && bits != 192 && bits != 256) return Computed::kNull;
  if (input.empty() && !encrypt) return Text("", result);
  // Unless they are fetched, OpenSSL looks them up for each use.
  static const EVP_CIPHER* const ciphers[] = {EVP_CIPHER_fetch(nullptr, "AES-128-ECB", nullptr),
                                              EVP_CIPHER_fetch(nullptr, "AES-192-ECB", nullptr),
                                              EVP_CIPHER_fetch(nullptr, "AES-256-ECB", nullptr)};
  const EVP_CIPHER* cipher = ciphers[bits / 64 - 2];
  const std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> context(EVP_CIPHER_CTX_new(),
                                                                           EVP_CIPHER_CTX_free);
  std::string output(input.size() + EVP_MAX_BLOCK_LENGTH, '\0');
  auto* const out = reinterpret_cast<unsigned char*>(output.data());
  int size = 0;
  int last = 0;
  if (EVP_CipherInit(
          context.get(), cipher, Unsigned(arguments[1].text), nullptr, encrypt ? 1 : 0) != 1 ||
      EVP_CipherUpdate(
          context.get(), out, &size, Unsigned(input), static_cast<int>(input.size())) != 1 ||
      EVP_CipherFinal(context.get(), out + size, &last) != 1)
    return Computed::kNull;
  output.resize(size + last);
  return Text(std::move(output), result);
}

// Java's UTF-16 is big-endian unless a mark says otherwise.
Computed Transcode(Arguments arguments, bool encode, Scalar* result) {
  constexpr std::string_view kSets[] = {
      "US-ASCII", "ISO-8859-1", "UTF-8", "UTF-16BE", "UTF-16LE", "UTF-16"};
  std::string set = absl::AsciiStrToUpper(arguments[1].text);
  if (std::ranges::count(kSets, set) == 0)
    return Error(fmt::format("the character set must be one of {}", fmt::join(kSets, ", ")),
                 result);
  std::string input = arguments[0].text;
  if (set == "UTF-8" && IsValidUtf8(input)) return Text(std::move(input), result);
  if (set == "UTF-16") {
    set += !encode && input.starts_with("\xff\xfe") ? "LE" : "BE";
    if (encode && !input.empty()) input.insert(0, "\xef\xbb\xbf");
    if (!encode && (input.starts_with("\xff\xfe") || input.starts_with("\xfe\xff")))
      input.erase(0, 2);
  }
  std::optional<std::string> output = encode
                                          ? ConvertCharset(std::move(input), "UTF-8", set.c_str())
                                          : ConvertCharset(std::move(input), set.c_str(), "UTF-8");
  if (!output) {
    return Error(fmt::format("{} cannot be {} {}",
                             format::QuotedValue(arguments[0].text),
                             encode ? "encoded in" : "decoded from",
                             set),
                 result);
  }
  return Text(*std::move(output), result);
}

}  // namespace

// It reads digits up to the first other character. The result is unsigned unless its base is
// negative.
Computed Conv(Arguments arguments, Scalar* result) {
  const std::string& text = arguments[0].text;
  const Int128 from = arguments[1].integer;
  const bool is_signed = arguments[2].integer < 0;
  const Int128 to = is_signed ? -arguments[2].integer : arguments[2].integer;
  if (text.empty() || std::min(from, to) < 2 || std::max(from, to) > 36) return Computed::kNull;
  bool negative = text.starts_with('-');
  uint64_t value = 0;
  const auto read = std::from_chars(
      text.data() + (negative ? 1 : 0), text.data() + text.size(), value, static_cast<int>(from));
  if (read.ec == std::errc::result_out_of_range) value = UINT64_MAX;
  const bool has_top_bit = value > INT64_MAX;
  if (negative && !is_signed) value = has_top_bit ? UINT64_MAX : -value;
  if (is_signed && has_top_bit) {
    value = -value;
    negative = true;
  }
  std::array<char, 64> digits{};
  char* const end = std::to_chars(digits.begin(), digits.end(), value, static_cast<int>(to)).ptr;
  return Text(
      (negative && is_signed ? "-" : "") + absl::AsciiStrToUpper(std::string(digits.data(), end)),
      result);
}

Computed Crc32(Arguments arguments, Scalar* result) {
  return Integer(crc32_z(0, Unsigned(arguments[0].text), arguments[0].text.size()), result);
}

Computed Sha2(Arguments arguments, Scalar* result) {
  static const std::map<Int128, const EVP_MD*> digests = {
      {0, EVP_MD_fetch(nullptr, "SHA256", nullptr)},
      {224, EVP_MD_fetch(nullptr, "SHA224", nullptr)},
      {256, EVP_MD_fetch(nullptr, "SHA256", nullptr)},
      {384, EVP_MD_fetch(nullptr, "SHA384", nullptr)},
      {512, EVP_MD_fetch(nullptr, "SHA512", nullptr)}};
  const auto digest = digests.find(arguments[1].integer);
  if (digest == digests.end()) return Computed::kNull;
  std::array<char, EVP_MAX_MD_SIZE> bytes{};
  unsigned size = 0;
  const std::string& input = arguments[0].text;
  if (EVP_Digest(input.data(),
                 input.size(),
                 reinterpret_cast<unsigned char*>(bytes.data()),
                 &size,
                 digest->second,
                 nullptr) != 1)
    return Error("OpenSSL has no SHA-2", result);
  return Text(BytesToHex({bytes.data(), size}), result);
}

Computed AesEncrypt(Arguments arguments, Scalar* result) {
  return Aes(arguments, /*encrypt=*/true, result);
}

Computed AesDecrypt(Arguments arguments, Scalar* result) {
  return Aes(arguments, /*encrypt=*/false, result);
}

Computed Encode(Arguments arguments, Scalar* result) {
  return Transcode(arguments, /*encode=*/true, result);
}

Computed Decode(Arguments arguments, Scalar* result) {
  return Transcode(arguments, /*encode=*/false, result);
}

}  // namespace skep::sql::kernels
