#include "tests/storage/format/counted_memory.h"

#include <errno.h>
#include <malloc.h>
#include <stdlib.h>

#include <atomic>
#include <cstddef>

// glibc's own allocator below the names that this file takes.
extern "C" {
void* __libc_malloc(size_t size);
void* __libc_calloc(size_t count, size_t size);
void* __libc_realloc(void* block, size_t size);
void* __libc_memalign(size_t alignment, size_t size);
void __libc_free(void* block);
}

namespace skep::testing {
namespace {

std::atomic<int64_t> now{0}, peak{0};

void Add(int64_t bytes) {
  const int64_t held = now.fetch_add(bytes, std::memory_order_relaxed) + bytes;
  int64_t most = peak.load(std::memory_order_relaxed);
  while (held > most && !peak.compare_exchange_weak(most, held, std::memory_order_relaxed)) {
  }
}

int64_t SizeOf(void* block) {
  return block == nullptr ? 0 : static_cast<int64_t>(malloc_usable_size(block));
}

void* Counted(void* block) {
  Add(SizeOf(block));
  return block;
}

}  // namespace

int64_t MemoryNow() { return now.load(); }
int64_t MemoryPeak() { return peak.load(); }
void ResetPeak() { peak.store(now.load()); }
void CountArrowsBuffers() { setenv("ARROW_DEFAULT_MEMORY_POOL", "system", /*overwrite=*/1); }

}  // namespace skep::testing

// Visible, so that the libraries' calls come here too.
#pragma GCC visibility push(default)
extern "C" {

void* malloc(size_t size) { return skep::testing::Counted(__libc_malloc(size)); }
void* calloc(size_t count, size_t size) {
  return skep::testing::Counted(__libc_calloc(count, size));
}
void* realloc(void* block, size_t size) {
  const int64_t before = skep::testing::SizeOf(block);
  void* const moved = __libc_realloc(block, size);
  if (moved == nullptr && size != 0) return nullptr;  // the block is still there
  skep::testing::Add(skep::testing::SizeOf(moved));   // where it moved, both were held
  skep::testing::Add(-before);
  return moved;
}
void* memalign(size_t alignment, size_t size) {
  return skep::testing::Counted(__libc_memalign(alignment, size));
}
void* aligned_alloc(size_t alignment, size_t size) {
  return skep::testing::Counted(__libc_memalign(alignment, size));
}
int posix_memalign(void** block, size_t alignment, size_t size) {
  void* const made = __libc_memalign(alignment, size);
  if (made == nullptr) return ENOMEM;
  *block = skep::testing::Counted(made);
  return 0;
}
void free(void* block) {
  skep::testing::Add(-skep::testing::SizeOf(block));
  __libc_free(block);
}

}  // extern "C"
#pragma GCC visibility pop
