#pragma once

// Reads a data file whole to learn whether it is intact.

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include <absl/status/statusor.h>

#include "storage/format/orc/read/reader.h"
#include "storage/fs/checksum.h"
#include "storage/model/file_record.h"
#include "storage/model/table.h"

namespace skep::table {

struct FileToVerify {
  std::string path;
  int64_t size = 0;  // a stream's file may be longer by now
  std::optional<uint32_t> checksum = {};
  bool is_orc = false;
  bool may_grow = false;  // its writer may not have written a tail at `size`

  // The entry `relative` of the record of `dir`, which must exist.
  static FileToVerify OfRecord(const std::string& dir,
                               const FileRecord& record,
                               const std::string& relative,
                               TableKind kind,
                               FileFormat format);
};

// Compares a file with the given checksum, or else with the one in the tail of Skep's own ORC and
// Parquet files. An ORC file with neither is decoded, because a checksum of damaged bytes would
// vouch for them. So are the stripes that a compaction has copied from such a file, unless a
// checksum is given. Any other file is taken as it is. Thread-compatible.
class FileVerifier {
 public:
  // Errors here and in Step: kCorruptFile naming the file; NOT_FOUND; those of reading.
  static absl::StatusOr<FileVerifier> Open(fs::FileSystem& fs, const FileToVerify& file);

  // Reads about a megabyte, and returns how much.
  absl::StatusOr<int64_t> Step();
  bool done() const { return undecoded_.empty() && position_ == size_; }
  // Once it is done.
  uint32_t checksum() const { return checksum_; }

 private:
  absl::Status OpenOrc(fs::FileSystem& fs, const FileToVerify& file);

  std::unique_ptr<fs::RandomAccessFile> file_;
  std::unique_ptr<orc::Reader> reader_;
  std::deque<size_t> undecoded_;  // stripes; a refused value ends the decoding of only one
  std::unique_ptr<orc::BatchStream> rows_;  // of the first of those
  double bytes_per_row_ = 0;
  int64_t size_ = 0;
  int64_t position_ = 0;
  std::optional<uint32_t> expected_;
  uint32_t checksum_ = 0;
};

// Runs a FileVerifier to its end, and returns the file's checksum.
absl::StatusOr<uint32_t> VerifyFile(fs::FileSystem& fs,
                                    const FileToVerify& file,
                                    const fs::Poll& poll = nullptr);

// What the tail of one of Skep's own ORC files says of the whole. Unset for any other file.
std::optional<fs::ExpectedContents> OwnContents(const orc::Tail& tail);
// The same for a file's first `size` bytes, by default for all. Errors: those of orc::ReadTail.
absl::StatusOr<std::optional<fs::ExpectedContents>> ReadOwnContents(
    fs::FileSystem& fs, const std::string& path, std::optional<int64_t> size = {});
// The same for the first `size` bytes of a file in any format, which gives a result for Skep's own
// ORC and Parquet. Errors: kCorruptFile if its tail contradicts itself; those of reading.
absl::StatusOr<std::optional<fs::ExpectedContents>> FindOwnContents(
    const fs::RandomAccessFile& file, int64_t size);
// Compares `found`, which is what has been read of the file, with FindOwnContents.
absl::Status CompareWithOwnContents(fs::FileSystem& fs,
                                    const std::string& path,
                                    const fs::ExpectedContents& found);

// `path`, which was joined to `dir`, as the record of `dir` spells it.
std::string PathBelow(const std::string& dir, const std::string& path);
// Whether the record has a checksum for as many bytes as `found` covers, and it is another one.
bool ContradictsRecord(const FileRecord& record,
                       const std::string& relative,
                       const fs::ExpectedContents& found);
// Unset if the record lacks the file or its checksum.
std::optional<fs::ExpectedContents> RecordedContents(const FileRecord& record,
                                                     const std::string& relative);

}  // namespace skep::table
