#pragma once

// Checksums of whole files, as the record of files keeps them.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "storage/fs/file_system.h"

namespace skep::fs {

// Called between blocks, if set. An error from it ends the work.
using Poll = std::function<absl::Status()>;

// Passes `length` bytes from `offset` to `take`, a block at a time. Blocks stay in the processor's
// cache, and remote files turn them into requests of several megabytes.
absl::Status ReadBlocks(const RandomAccessFile& file,
                        int64_t offset,
                        int64_t length,
                        absl::FunctionRef<absl::Status(std::string_view)> take);

// The CRC-32C of the first `size` bytes. Errors: kCorruptFile if the file is shorter.
absl::StatusOr<uint32_t> ChecksumOf(const RandomAccessFile& file,
                                    int64_t size,
                                    const Poll& poll = nullptr);

// What is known of a file. It may be longer if a stream has appended to it since.
struct ExpectedContents {
  int64_t size = 0;
  uint32_t checksum = 0;  // of the first `size` bytes
};

// Errors: kCorruptFile naming the file; NOT_FOUND.
absl::Status VerifyChecksum(FileSystem& fs,
                            const std::string& path,
                            const ExpectedContents& expected,
                            const Poll& poll = nullptr);

// Copies `from` to the new file `to` and syncs it, but not its directory. Returns the size and
// checksum of what it wrote, which VerifyChecksum can compare with the copy. Errors: kCorruptFile
// if the source is not as `expected`. After an error there is no copy.
absl::StatusOr<ExpectedContents> CopyAndVerify(FileSystem& fs,
                                               const std::string& from,
                                               const std::string& to,
                                               const std::optional<ExpectedContents>& expected,
                                               const Poll& poll = nullptr);
// The same for the first `size` bytes of an open file. Returns their checksum.
absl::StatusOr<uint32_t> CopyPrefix(FileSystem& fs,
                                    const RandomAccessFile& source,
                                    int64_t size,
                                    const std::string& to,
                                    const std::optional<ExpectedContents>& expected = {},
                                    const Poll& poll = nullptr);

}  // namespace skep::fs
