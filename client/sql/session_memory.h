#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

namespace skep::table {
class ScanCache;
}  // namespace skep::table

namespace skep::sql {

class Engine;

// Divides skep.memory.limit among DuckDB, the cache and a statement's writer. Thread-compatible.
class SessionMemory {
 public:
  // nullopt restores the default. One of them must be called before the accessors. Errors:
  // kInvalidRequest.
  absl::Status SetLimit(Engine& engine, std::optional<std::string_view> size);
  absl::Status SetCacheSize(Engine& engine, std::optional<std::string_view> size);

  void ClearCache();
  // Empties the cache, and gives its share to DuckDB while `run` runs. That must not use the cache.
  absl::Status LendCache(Engine& engine, absl::FunctionRef<absl::Status()> run);

  int64_t limit() const { return limit_; }
  // Null if there is none.
  const std::shared_ptr<table::ScanCache>& cache() const { return cache_; }
  int64_t writer_bytes() const { return writer_bytes_; }

 private:
  static constexpr int64_t kDefaultCacheSize = 1 << 30;

  absl::Status Divide(Engine& engine, bool with_cache = true);

  int64_t limit_ = 0;
  int64_t cache_size_ = kDefaultCacheSize;
  int64_t writer_bytes_ = 0;
  std::shared_ptr<table::ScanCache> cache_;
};

}  // namespace skep::sql
