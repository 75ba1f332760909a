#include "tests/bench/orc/our_codec.h"

#include <memory>

#include "storage/format/orc/write/writer.h"
#include "tests/bench/orc/event_batches.h"

namespace skep::bench {

int64_t ReadByUs(const std::string& bytes, const orc::ReadOptions& options) {
  const auto reader = orc::OpenReader(std::make_unique<MemoryFile>(bytes), {});
  SKEP_CHECK(reader.ok());
  const auto stream = (*reader)->Read(options);
  SKEP_CHECK(stream.ok());
  static orc::Batch batch;
  int64_t rows = 0;
  while (true) {
    const absl::StatusOr<bool> more = (*stream)->Next(&batch);
    SKEP_CHECK(more.ok());
    if (!*more) return rows;
    rows += batch.length;
  }
}

void WriteByUs(const std::vector<orc::Batch>& batches, orc::Compression codec, CountingFs* fs) {
  orc::WriterOptions options;
  options.compression = codec;
  options.block_size = kBlock;
  const auto writer = orc::CreateAcidWriter(*fs, "/f", EventColumns(), options);
  SKEP_CHECK(writer.ok());
  for (const orc::Batch& batch : batches) SKEP_CHECK((*writer)->Append(batch).ok());
  SKEP_CHECK((*writer)->Close().ok());
}

}  // namespace skep::bench
