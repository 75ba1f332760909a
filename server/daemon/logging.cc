#include "server/daemon/logging.h"

#include <grpc/support/log.h>

#include "proto/wire/protobuf_log.h"
#include "storage/base/log.h"
#include "storage/model/errors.h"

namespace skep::daemon {

absl::Status ConfigureLog(const Settings::Log& log) {
  LogOptions options;
  const char* const names[] = {"trace", "debug", "info", "warn", "error", "critical"};
  for (int i = 0; i < 6; ++i) {
    if (log.level == names[i]) options.level = static_cast<LogLevel>(i);
  }
  options.format = log.format == "json" ? LogOptions::Format::kJson : LogOptions::Format::kText;
  if (log.target.starts_with('/')) options.file = log.target;
#ifdef GPR_ASSERT  // gRPC dropped it together with its own log
  // What gRPC says is of use when something is wrong only.
  gpr_set_log_verbosity(GPR_LOG_SEVERITY_ERROR);
  gpr_set_log_function([](gpr_log_func_args* args) {
    Log(LogLevel::kWarn, "grpc.message", {{"text", args->message}});
  });
#else
  wire::LogWhatProtobufSays();
#endif
  return Annotate(ConfigureLogging(options), "log.target");
}

}  // namespace skep::daemon
