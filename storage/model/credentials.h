#pragma once

#include <string>

namespace skep {

// The files with which a client secures its connection and proves who it is. An empty path is
// taken from the environment variable named beside it. Changed files are picked up within seconds.
struct Credentials {
  std::string tls_ca = {};      // SKEP_TLS_CA: verifies the server, and turns TLS on for TCP
  std::string tls_cert = {};    // SKEP_TLS_CERT: the client's certificate, for mutual TLS
  std::string tls_key = {};     // SKEP_TLS_KEY: its private key
  std::string token_file = {};  // SKEP_TOKEN_FILE: holds a token from `skepctl token create`
};

}  // namespace skep
