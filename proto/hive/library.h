#pragma once

namespace skep::hive {

// Call before using Thrift's sockets. Thread-safe and idempotent.
void InitializeThrift();

}  // namespace skep::hive
