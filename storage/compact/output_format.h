#pragma once

// Chooses the output's ORC settings so that as many input bytes as possible can be copied.

#include <cstdint>
#include <map>
#include <memory>
#include <tuple>
#include <utility>

#include <absl/status/statusor.h>

#include "storage/format/orc/write/writer.h"

namespace skep::compact {

// Thread-compatible.
class OutputFormatChooser {
 public:
  explicit OutputFormatChooser(orc::TimeDefaults defaults) : defaults_(std::move(defaults)) {}

  void AddInput(const std::shared_ptr<const orc::Tail>& tail);

  // Table properties win; what they leave open follows the inputs, though the block size only if
  // stripes may be copied. Errors: kInvalidRequest.
  absl::StatusOr<orc::WriterOptions> Choose(const Properties& properties,
                                            bool may_copy = true) const;

 private:
  // Codec, row index stride, and whether decimal bounds are unreliable.
  using Format = std::tuple<orc::Compression, uint32_t, bool>;

  orc::TimeDefaults defaults_;
  std::map<Format, uint64_t> bytes_;
  std::map<orc::Compression, uint64_t> largest_block_;
  // One input for each calendar and for whether it matters.
  std::map<std::pair<orc::Calendar, bool>, std::shared_ptr<const orc::Tail>> calendars_;
};

}  // namespace skep::compact
