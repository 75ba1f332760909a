#pragma once

// The bytes of a text file. As in Hadoop, the suffix of its name chooses the codec.

#include <functional>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "storage/format/orc/tail.h"
#include "storage/fs/file_system.h"

namespace skep::format {

// Returns the next part of the text, which is empty only at the end. Errors: kCorruptFile.
using TextBlocks = std::function<absl::StatusOr<std::string>()>;

// Errors: NOT_FOUND; kNotSupported for lzop's files.
absl::StatusOr<TextBlocks> OpenTextBlocks(fs::FileSystem& fs, const std::string& path);

bool HasCodecSuffix(const std::string& path);

// Decompresses one chunk of a block in Hadoop's framing. Returns false if it is damaged, empty or
// longer than `limit`.
bool AppendHadoopChunk(orc::Compression codec,
                       std::string_view chunk,
                       size_t limit,
                       std::string* out);

}  // namespace skep::format
