#include "proto/hive/library.h"

#include <mutex>

#include <thrift/transport/TSSLSocket.h>

#include "storage/base/log.h"

namespace skep::hive {

void InitializeThrift() {
  static std::once_flag initialized;
  std::call_once(initialized, [] {
    // Otherwise the last factory would shut OpenSSL down for the whole process.
    apache::thrift::transport::TSSLSocketFactory::setManualOpenSSLInitialization(true);
    apache::thrift::GlobalOutput.setOutputFunction(
        [](const char* text) { Log(LogLevel::kDebug, "thrift.message", {{"text", text}}); });
  });
}

}  // namespace skep::hive
