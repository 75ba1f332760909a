#pragma once

#include <cstdint>
#include <functional>
#include <ostream>
#include <utility>

#include "proto/hive/hive_types.h"

namespace skep::hive {

// An event that is built when Thrift writes it. The client then decodes the start of a reply while
// the server builds the rest, and no reply is in memory whole.
class DeferredEvent {
 public:
  explicit DeferredEvent(std::function<NotificationEvent()> build) : build_(std::move(build)) {}

  // The rest is for generated code.
  DeferredEvent(const NotificationEvent& event)  // NOLINT(google-explicit-constructor)
      : build_([event] { return event; }) {}
  // NOLINTNEXTLINE(readability-identifier-naming)
  uint32_t write(apache::thrift::protocol::TProtocol* out) const { return build_().write(out); }
  bool operator==(const DeferredEvent& other) const { return build_() == other.build_(); }
  friend std::ostream& operator<<(std::ostream& out, const DeferredEvent& event) {
    return out << event.build_();
  }

 private:
  std::function<NotificationEvent()> build_;
};

}  // namespace skep::hive
