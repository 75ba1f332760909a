#pragma once

// Thrift sends an error by throwing it, so the methods throw and return no status.

#include <string>
#include <utility>

#include <absl/status/statusor.h>

#include "proto/hive/hive_types.h"

namespace skep::thrift {

template <class Exception>
[[noreturn]] void Throw(const std::string& message) {
  Exception exception;
  exception.message = message;
  throw Exception(exception);
}

// Whether the same call would fail again, unlike one that finds the server busy or going away.
bool IsRefusal(const absl::Status& status);
std::string MessageWithReason(const absl::Status& status);

// Throws the Hive exception that matches an error.
void Check(const absl::Status& status);
template <class T>
T Check(absl::StatusOr<T> value) {
  Check(value.status());
  return *std::move(value);
}

[[noreturn]] void Unsupported(const std::string& what, const std::string& advice);

// Is sent as UNKNOWN_METHOD, upon which Hive 2 or 3 evaluates a partition filter itself. It is no
// std::exception, which the generated code would catch.
struct LeftToClient {
  std::string reason;
};

// Closes the connection without a reply, upon which engines try their next metastore.
struct HangUp {};

// For the methods in which Hive reports a missing object, or a name that is taken, as another
// exception.
template <class Exception, class Work>
auto WithMissingAs(const Work& work) {
  try {
    return work();
  } catch (const hive::NoSuchObjectException& missing) {
    Throw<Exception>(missing.message);
  }
}
template <class Work>
void AsAlteration(const Work& work) {
  try {
    WithMissingAs<hive::InvalidOperationException>(work);
  } catch (const hive::AlreadyExistsException& taken) {
    Throw<hive::InvalidOperationException>(taken.message);
  }
}

}  // namespace skep::thrift
