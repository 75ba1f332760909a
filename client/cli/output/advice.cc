#include "client/cli/output/advice.h"

#include <utility>

#include <absl/strings/str_replace.h>

#include "storage/model/remedy.h"

namespace skep::cli {

std::string ForSameServer(const GlobalOptions& global, const std::string& advice) {
  if (global.endpoint.empty()) return advice;
  std::string program = "`skepctl ";
  for (const auto& [flag, value] : {std::pair("-e ", global.endpoint),
                                    std::pair("--tls-ca ", global.credentials.tls_ca),
                                    std::pair("--tls-cert ", global.credentials.tls_cert),
                                    std::pair("--tls-key ", global.credentials.tls_key),
                                    std::pair("--token-file ", global.credentials.token_file)}) {
    if (!value.empty()) program += flag + ShellWord(value) + " ";
  }
  return absl::StrReplaceAll("`" + advice, {{"`skepctl ", program}}).substr(1);
}

}  // namespace skep::cli
