#include "client/sql/session_memory.h"

#include <algorithm>

#include <fmt/format.h>

#include "client/sql/engine/engine.h"
#include "client/table/statement.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::sql {
namespace {

absl::Status NotASize() {
  return MakeError(ErrorReason::kInvalidRequest, "expected a size such as 4GB, without quotes");
}

}  // namespace

absl::Status SessionMemory::SetLimit(Engine& engine, std::optional<std::string_view> size) {
  // DuckDB knows the memory of the machine or container, and takes "50%" too.
  if (!engine.FirstRow({size ? "SET memory_limit = " + StringSql(*size) : "RESET memory_limit"})
           .ok())
    return NotASize();
  std::optional<int64_t> limit = ParseByteSize(size.value_or(""));
  if (!limit) {
    SKEP_ASSIGN_OR_RETURN(const auto row,
                          engine.FirstRow({"SELECT current_setting('memory_limit')", {{}}}));
    limit = ParseByteSize(row[0].value_or(Scalar()).text);
  }
  limit_ = limit.value_or(INT64_MAX);
  return Divide(engine);
}

absl::Status SessionMemory::SetCacheSize(Engine& engine, std::optional<std::string_view> size) {
  const std::optional<int64_t> bytes = size ? ParseByteSize(*size) : kDefaultCacheSize;
  if (!bytes) return NotASize();
  cache_size_ = *bytes;
  return Divide(engine);
}

void SessionMemory::ClearCache() {
  if (cache_ != nullptr) cache_->Clear();
}

absl::Status SessionMemory::LendCache(Engine& engine, absl::FunctionRef<absl::Status()> run) {
  ClearCache();
  absl::Status status = Divide(engine, /*with_cache=*/false);
  if (status.ok()) status = run();
  status.Update(Divide(engine));
  return status;
}

absl::Status SessionMemory::Divide(Engine& engine, bool with_cache) {
  using Writer = client::StatementOptions;
  constexpr int64_t kOnlyForTheEngine = 256 << 20;  // below it, many queries cannot run at all
  const int64_t share = std::max<int64_t>(limit_ - kOnlyForTheEngine, 0) / 3;
  const int64_t cache_bytes = with_cache ? std::min(cache_size_, share) : 0;
  writer_bytes_ = std::clamp(share, Writer::kLeastMemory, Writer::kDefaultMemory);
  if (cache_bytes == 0) {
    cache_.reset();
  } else if (cache_ == nullptr || cache_->capacity() != cache_bytes) {
    cache_ =
        std::make_shared<table::ScanCache>(cache_bytes, table::ScanCache::Admission::kRepeated);
  }
  const int64_t rest = limit_ - cache_bytes - std::min(writer_bytes_, share);
  const auto set = [&engine](std::string_view name, int64_t bytes) {
    return engine.FirstRow({fmt::format("SET {} = '{} bytes'", name, bytes)}).status();
  };
  // These are outside its limit.
  SKEP_RETURN_IF_ERROR(
      set("allocator_flush_threshold", std::clamp<int64_t>(rest / 64, 1 << 20, 128 << 20)));
  SKEP_RETURN_IF_ERROR(
      set("allocator_bulk_deallocation_flush_threshold", std::min<int64_t>(rest / 64, 512 << 20)));
  return set("memory_limit", rest);
}

}  // namespace skep::sql
