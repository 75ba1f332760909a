#pragma once

// What this process holds from malloc, counted: operator new, the codecs' contexts and Arrow's
// buffers alike. Of the one binary that links counted_memory.cc.

#include <cstdint>

namespace skep::testing {

// Bytes now, and the most since the last ResetPeak. Of all threads.
int64_t MemoryNow();
int64_t MemoryPeak();
void ResetPeak();

// Makes Arrow take its buffers from malloc; to be called before its first use.
void CountArrowsBuffers();

// The most that was held since this was made, beyond what was held then.
class MemorySince {
 public:
  MemorySince() : before_(MemoryNow()) { ResetPeak(); }
  int64_t Most() const { return MemoryPeak() - before_; }

 private:
  const int64_t before_;
};

}  // namespace skep::testing
