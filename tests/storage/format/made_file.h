#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "storage/format/orc/encoding/rle.h"
#include "storage/format/orc/orc.pb.h"
#include "storage/format/orc/read/stripe.h"
#include "storage/format/orc/tail.h"

namespace skep::testing {

// An ORC file of one stripe whose streams somebody wrote by hand: what no writer makes, and what
// the format's description spells out.
struct MadeFile {
  struct Stream {
    uint32_t column = 0;
    orc::StreamKind kind = orc::StreamKind::kData;
    std::string bytes;  // as they lie in the file
  };

  HiveType root;
  uint64_t rows = 0;
  std::vector<Stream> streams;           // in the order of the file
  std::vector<orc::Encoding> encodings;  // by column id; those that are missing are DIRECT_V2
  std::string zone = "UTC";              // the writer's; "" = none written
  orc::Compression compression = orc::Compression::kNone;
  uint32_t row_index_stride = 0;
  uint32_t writer = 0;  // ORC Java
  uint32_t writer_version = 9;
  orc::Calendar calendar = orc::Calendar::kProleptic;
  // What else is to stand in the sections, or not.
  std::function<void(orc::proto::StripeFooter*)> edit_stripe_footer;
  std::function<void(orc::proto::Footer*)> edit_footer;
  orc::proto::Metadata metadata;
  std::function<void(orc::proto::PostScript*)> edit_postscript;
};

std::string BytesOf(const MadeFile& file);

// What stands behind a file's body: both sections, uncompressed, and a postscript that fits them.
std::string TailOf(const std::string& metadata, const std::string& footer);

// A section or a stream as it lies in a file of that compression.
std::string Stored(orc::Compression compression, const std::string& bytes);

// The values as a stream of integer runs of version 2, without compression.
std::string IntegersOf(const std::vector<int64_t>& values, orc::Signedness signedness);

}  // namespace skep::testing
