#pragma once

#include <memory>
#include <string>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "storage/base/clock.h"

namespace grpc {
class ChannelCredentials;
class ServerCredentials;
}  // namespace grpc

namespace skep::wire {

// Paths of PEM files; empty if not used. `ca` verifies the other side.
struct TlsFiles {
  std::string cert;
  std::string key;
  std::string ca;
  bool operator==(const TlsFiles&) const = default;
};

// Checks that the files can be read and that the key belongs to the certificate. gRPC would only
// fail every handshake. Errors: kInvalidRequest, naming the file.
absl::Status CheckTlsFiles(const TlsFiles& files);

// When the first certificate in the file expires.
absl::StatusOr<Timestamp> CertificateExpiry(const std::string& path);

// Both use replaced files for new connections within seconds.
std::shared_ptr<grpc::ServerCredentials> ServerTlsCredentials(const TlsFiles& files,
                                                              bool require_client_certificate);
std::shared_ptr<grpc::ChannelCredentials> ClientTlsCredentials(const TlsFiles& files);

}  // namespace skep::wire
