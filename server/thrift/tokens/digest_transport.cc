#include "server/thrift/tokens/digest_transport.h"

#include <array>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include <arpa/inet.h>
#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "client/hive/sasl_transport.h"
#include "server/thrift/tokens/token_format.h"
#include "storage/base/text.h"

namespace skep::thrift {
namespace {

using apache::thrift::transport::TTransport;
using apache::thrift::transport::TTransportException;

constexpr size_t kMd5Bytes = 16;
constexpr size_t kMacBytes = 10;
constexpr size_t kTrailerBytes = 6;  // a version and a sequence number
constexpr size_t kDesBlockBytes = 8;

void RequireOfDigest(bool condition, const char* otherwise) {
  if (!condition) throw TTransportException(std::string("DIGEST-MD5: ") + otherwise);
}

uint8_t* BytesOf(std::string& text) { return reinterpret_cast<uint8_t*>(text.data()); }

std::string Md5(std::string_view text) {
  std::string hash(kMd5Bytes, '\0');
  RequireOfDigest(
      EVP_Digest(text.data(), text.size(), BytesOf(hash), nullptr, EVP_md5(), nullptr) == 1,
      "this host's OpenSSL has no MD5");
  return hash;
}

// Such as `nc=00000001,realm="default"`.
std::map<std::string, std::string> ParseDirectives(std::string_view text) {
  constexpr size_t kLongestResponse = 4096;
  RequireOfDigest(text.size() <= kLongestResponse, "the response is too long");
  std::map<std::string, std::string> directives;
  std::string directive;
  bool quoted = false;
  for (size_t i = 0; i <= text.size(); ++i) {
    if (i == text.size() || (text[i] == ',' && !quoted)) {
      const std::string whole(TrimBlanks(std::exchange(directive, {})));
      if (whole.empty()) continue;
      const size_t equals = whole.find('=');
      RequireOfDigest(!quoted && equals != whole.npos, "the response is malformed");
      RequireOfDigest(
          directives.emplace(AsciiLower(whole.substr(0, equals)), whole.substr(equals + 1)).second,
          "the response repeats a directive");
    } else if (text[i] == '"') {
      quoted = !quoted;
    } else {
      if (quoted && text[i] == '\\' && i + 1 < text.size()) ++i;
      directive += text[i];
    }
  }
  return directives;
}

// Signs, and perhaps encrypts, the messages that go one way.
class DigestDirection {
 public:
  DigestDirection(const std::string& secret, bool outgoing, bool encrypted) {
    const std::string way = outgoing ? "server-to-client" : "client-to-server";
    signing_key_ = Md5(secret + "Digest session key to " + way + " signing key magic constant");
    if (!encrypted) return;
    std::string sealing = Md5(secret + "Digest H(A1) to " + way + " sealing key magic constant");
    // Two keys of DES, which takes seven bits from each byte.
    std::array<uint8_t, 2 * kDesBlockBytes> key{};
    for (size_t i = 0; i < key.size(); ++i) {
      const uint8_t* const pair = BytesOf(sealing) + 7 * i / 8;
      key[i] = static_cast<uint8_t>((pair[0] << 8 | pair[1]) >> (8 - 7 * i % 8));
    }
    cipher_.reset(EVP_CIPHER_CTX_new());
    const uint8_t* const iv = BytesOf(sealing) + kDesBlockBytes;
    RequireOfDigest(
        EVP_CipherInit(cipher_.get(), EVP_des_ede_cbc(), key.data(), iv, outgoing ? 1 : 0) == 1,
        "this host's OpenSSL has no 3DES");
    EVP_CIPHER_CTX_set_padding(cipher_.get(), 0);
  }

  std::string Protect(std::string message) {
    const std::string trailer = NextTrailer();
    const std::string mac = MacOf(trailer, message);
    if (cipher_ != nullptr) {
      const size_t padding = kDesBlockBytes - (message.size() + kMacBytes) % kDesBlockBytes;
      message.append(padding, static_cast<char>(padding));
    }
    Crypt(message += mac);
    return message += trailer;
  }

  std::string Unprotect(std::string frame) {
    constexpr char kAltered[] = "a message was altered or repeated";
    const std::string trailer = NextTrailer();
    RequireOfDigest(frame.size() > kMacBytes + kTrailerBytes && frame.ends_with(trailer), kAltered);
    frame.resize(frame.size() - kTrailerBytes);
    Crypt(frame);
    const std::string mac = frame.substr(frame.size() - kMacBytes);
    frame.resize(frame.size() - kMacBytes);
    const size_t padding = cipher_ == nullptr ? 0 : static_cast<uint8_t>(frame.back());
    const bool padded = frame.ends_with(std::string(padding, frame.back()));
    if (padded) frame.resize(frame.size() - padding);
    RequireOfDigest(SecretsAreEqual(mac, MacOf(trailer, frame)) && padded, kAltered);
    return frame;
  }

 private:
  std::string NextTrailer() {
    const uint32_t number = htonl(sequence_++);
    return std::string{0, 1}.append(reinterpret_cast<const char*>(&number), sizeof(number));
  }

  std::string MacOf(const std::string& trailer, const std::string& message) const {
    std::string text = trailer.substr(2) + message;
    std::string mac(kMd5Bytes, '\0');
    const uint8_t* const done = HMAC(EVP_md5(),
                                     signing_key_.data(),
                                     kMd5Bytes,
                                     BytesOf(text),
                                     text.size(),
                                     BytesOf(mac),
                                     nullptr);
    RequireOfDigest(done != nullptr, "a message cannot be signed");
    return mac.substr(0, kMacBytes);
  }

  // The blocks are chained from one message to the next.
  void Crypt(std::string& bytes) {
    if (cipher_ == nullptr) return;
    int size = static_cast<int>(bytes.size());
    RequireOfDigest(
        bytes.size() % kDesBlockBytes == 0 &&
            EVP_CipherUpdate(cipher_.get(), BytesOf(bytes), &size, BytesOf(bytes), size) == 1,
        "a message is not encrypted");
  }

  std::string signing_key_;
  std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> cipher_{nullptr,
                                                                          EVP_CIPHER_CTX_free};
  uint32_t sequence_ = 0;
};

class DigestTransport final : public hive::SaslTransport {
 public:
  using SaslTransport::SaslTransport;

  void Accept(const std::string& nonce,
              const std::function<std::string(const std::string&)>& password_of) {
    Receive(hive::SaslStatus::kOk);  // empty, because the server begins
    Send(hive::SaslStatus::kOk,
         fmt::format(R"(realm="default",nonce="{}",qop="auth,auth-int,auth-conf",cipher="3des",)"
                     "maxbuf=16777215,charset=utf-8,algorithm=md5-sess",
                     nonce));
    auto given = ParseDirectives(Receive(hive::SaslStatus::kComplete));
    const std::string qop = given.try_emplace("qop", "auth").first->second;
    const bool encrypted = qop == "auth-conf" && given["cipher"] == "3des";
    RequireOfDigest(qop == "auth" || qop == "auth-int" || encrypted,
                    "that protection was not offered");
    const std::string& user = given["username"];
    const bool names_itself = given.contains("authzid");
    RequireOfDigest(!names_itself || given["authzid"] == user, "a token is only for its owner");
    // The hash covers our nonce and its first use, whatever the client says that they are.
    const std::string secret =
        Md5(Md5(user + ":" + given["realm"] + ":" + password_of(user)) + ":" + nonce + ":" +
            given["cnonce"] + (names_itself ? ":" + user : ""));
    const auto proof = [&](const std::string& method) {
      const std::string request = method + ":" + given["digest-uri"] +
                                  (qop == "auth" ? "" : ":" + std::string(2 * kMd5Bytes, '0'));
      return BytesToHex(Md5(fmt::format("{}:{}:00000001:{}:{}:{}",
                                        BytesToHex(secret),
                                        nonce,
                                        given["cnonce"],
                                        qop,
                                        BytesToHex(Md5(request)))));
    };
    RequireOfDigest(SecretsAreEqual(given["response"], proof("AUTHENTICATE")),
                    "the token's password is wrong");
    if (qop != "auth") {
      incoming_.emplace(secret, /*outgoing=*/false, encrypted);
      outgoing_.emplace(secret, /*outgoing=*/true, encrypted);
    }
    Send(hive::SaslStatus::kComplete, "rspauth=" + proof(""));
  }

 private:
  std::string Protect(std::string message) override {
    return outgoing_ ? outgoing_->Protect(std::move(message)) : std::move(message);
  }
  std::string Unprotect(std::string frame) override {
    return incoming_ ? incoming_->Unprotect(std::move(frame)) : std::move(frame);
  }

  std::optional<DigestDirection> incoming_;
  std::optional<DigestDirection> outgoing_;
};

}  // namespace

std::shared_ptr<TTransport> AcceptDigest(
    std::shared_ptr<TTransport> inner,
    uint32_t max_message,
    const std::string& nonce,
    const std::function<std::string(const std::string& user)>& password_of) {
  auto transport = std::make_shared<DigestTransport>(std::move(inner), max_message);
  transport->Accept(nonce, password_of);
  return transport;
}

}  // namespace skep::thrift
