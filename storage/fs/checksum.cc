#include "storage/fs/checksum.h"

#include <algorithm>
#include <array>
#include <future>
#include <memory>
#include <utility>

#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/fs/location.h"
#include "storage/model/file_record.h"

namespace skep::fs {

absl::Status ReadBlocks(const RandomAccessFile& file,
                        int64_t offset,
                        int64_t length,
                        absl::FunctionRef<absl::Status(std::string_view)> take) {
  // A local block fits the processor's cache. A remote one takes a request, so the next one is
  // fetched at the same time.
  const bool is_remote = IsUri(file.path());
  const int64_t block_bytes = is_remote ? 8 << 20 : 256 << 10;
  std::array<std::unique_ptr<char[]>, 2> buffers;
  const auto count_at = [&](int64_t done) { return std::min(length - done, block_bytes); };
  const auto buffer_at = [&](int64_t done) {
    auto& buffer = buffers[is_remote ? done / block_bytes % 2 : 0];
    if (!buffer) buffer = std::make_unique_for_overwrite<char[]>(count_at(done));
    return buffer.get();
  };
  const auto read = [&](int64_t done) {
    return file.ReadAt(offset + done, count_at(done), buffer_at(done));
  };
  std::future<absl::Status> next;  // after what it uses, because its destructor waits
  for (int64_t done = 0; done < length; done += block_bytes) {
    std::future<absl::Status> current = std::exchange(next, {});
    if (is_remote && done + block_bytes < length) next = std::async(read, done + block_bytes);
    SKEP_RETURN_IF_ERROR(current.valid() ? current.get() : read(done));
    SKEP_RETURN_IF_ERROR(take({buffer_at(done), static_cast<size_t>(count_at(done))}));
  }
  return absl::OkStatus();
}

absl::StatusOr<uint32_t> ChecksumOf(const RandomAccessFile& file, int64_t size, const Poll& poll) {
  uint32_t checksum = 0;
  SKEP_RETURN_IF_ERROR(ReadBlocks(file, 0, size, [&](std::string_view block) {
    checksum = Crc32c(block, checksum);
    return poll ? poll() : absl::OkStatus();
  }));
  return checksum;
}

absl::Status VerifyChecksum(FileSystem& fs,
                            const std::string& path,
                            const ExpectedContents& expected,
                            const Poll& poll) {
  SKEP_ASSIGN_OR_RETURN(const auto file, fs.OpenForRead(path));
  SKEP_ASSIGN_OR_RETURN(const uint32_t checksum, ChecksumOf(*file, expected.size, poll));
  return checksum == expected.checksum ? absl::OkStatus() : ChecksumMismatch(path);
}

absl::StatusOr<uint32_t> CopyPrefix(FileSystem& fs,
                                    const RandomAccessFile& source,
                                    int64_t size,
                                    const std::string& to,
                                    const std::optional<ExpectedContents>& expected,
                                    const Poll& poll) {
  SKEP_ASSIGN_OR_RETURN(const auto copy, fs.Create(to));
  uint32_t checksum = 0;
  const auto append = [&](std::string_view block) {
    if (poll) SKEP_RETURN_IF_ERROR(poll());
    checksum = Crc32c(block, checksum);
    return copy->Append(block);
  };
  const int64_t known = expected ? expected->size : 0;
  SKEP_RETURN_IF_ERROR(ReadBlocks(source, 0, known, append));
  if (expected && checksum != expected->checksum) return ChecksumMismatch(source.path());
  SKEP_RETURN_IF_ERROR(ReadBlocks(source, known, size - known, append));
  SKEP_RETURN_IF_ERROR(copy->Close());
  return checksum;
}

absl::StatusOr<ExpectedContents> CopyAndVerify(FileSystem& fs,
                                               const std::string& from,
                                               const std::string& to,
                                               const std::optional<ExpectedContents>& expected,
                                               const Poll& poll) {
  SKEP_ASSIGN_OR_RETURN(const auto source, fs.OpenForRead(from));
  SKEP_ASSIGN_OR_RETURN(const uint32_t checksum,
                        CopyPrefix(fs, *source, source->size(), to, expected, poll));
  return ExpectedContents{source->size(), checksum};
}

}  // namespace skep::fs
