#pragma once

// Hadoop's compression codecs, as SequenceFile and RCFile use them.

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

namespace skep::format {

// Replaces `plain` by what `stored` holds. Returns false if that is damaged or longer than `limit`.
// Memory grows only with the output. Thread-compatible.
using HadoopCodec = std::function<bool(std::string_view stored, size_t limit, std::string* plain)>;

// Empty for a class that Skep lacks.
HadoopCodec MakeHadoopCodec(std::string_view class_name);

}  // namespace skep::format
