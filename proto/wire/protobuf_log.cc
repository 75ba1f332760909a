#include "proto/wire/protobuf_log.h"

#include <string>

#if __has_include(<google/protobuf/stubs/logging.h>)
#include <google/protobuf/stubs/logging.h>
#else
#include <absl/log/globals.h>
#include <absl/log/initialize.h>
#include <absl/log/log_sink_registry.h>
#endif

#include "storage/base/log.h"
#include "storage/base/text.h"

namespace skep::wire {

#if __has_include(<google/protobuf/stubs/logging.h>)
void LogWhatProtobufSays() {
  google::protobuf::SetLogHandler(
      [](google::protobuf::LogLevel, const char*, int, const std::string& message) {
        Log(LogLevel::kDebug, "wire.unreadable", {{"message", TrimBlanks(message)}});
      });
}
#else
// Recent versions of both Protobuf and gRPC log through Abseil.
void LogWhatProtobufSays() {
  struct Sink : absl::LogSink {
    Sink() {
      absl::InitializeLog();
      absl::SetStderrThreshold(absl::LogSeverityAtLeast::kFatal);
      absl::AddLogSink(this);
    }
    void Send(const absl::LogEntry& entry) override {
      if (entry.source_filename().find("google/protobuf/") != std::string_view::npos) {
        Log(LogLevel::kDebug, "wire.unreadable", {{"message", TrimBlanks(entry.text_message())}});
      } else if (entry.log_severity() >= absl::LogSeverity::kError) {
        Log(LogLevel::kWarn, "grpc.message", {{"text", entry.text_message()}});
      }
    }
  };
  [[maybe_unused]] static const Sink* const sink = new Sink;
}
#endif

}  // namespace skep::wire
