#pragma once

// The keys or values of messages as rows.

#include <memory>
#include <span>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/kafka/message.h"
#include "client/kafka/schema_registry.h"
#include "skep/ingest.h"
#include "storage/format/data_format.h"

namespace skep::kafka {

struct PayloadTarget {
  std::string place;  // "value" or "key", for errors
  std::vector<Column> columns;
  std::vector<int> defaulted = {};  // those with a DEFAULT, ascending
  bool scalar = false;              // a payload may also be just the value of the only column
  bool merging = false;             // the key may have the columns that a payload lacks
};

// Confluent's serializers put a zero byte and a schema's id before the data.
inline constexpr size_t kFrameBytes = 5;
inline bool IsFramed(std::string_view payload) {
  return payload.size() >= kFrameBytes && payload[0] == '\0';
}

// Thread-compatible.
class PayloadDecoder {
 public:
  virtual ~PayloadDecoder() = default;

  // One row for each, of nulls for an unset one. A defaulted column that the payloads lack is left
  // out. After an IsBadData error, which need not say which payload is bad, try fewer.
  virtual absl::StatusOr<format::BatchPtr> Decode(std::span<const Payload> payloads) = 0;
};

// `options` and `registry` must outlive the decoders.
std::unique_ptr<PayloadDecoder> MakeJsonDecoder(PayloadTarget target,
                                                const ingest::InputOptions& options);
// The fields are in the order of the columns.
std::unique_ptr<PayloadDecoder> MakeCsvDecoder(PayloadTarget target,
                                               const ingest::InputOptions& options);
// The whole payload is the value of the only column.
std::unique_ptr<PayloadDecoder> MakeTextDecoder(PayloadTarget target,
                                                const ingest::InputOptions& options);
// The same for a big-endian integer, as Java's serializers write one.
std::unique_ptr<PayloadDecoder> MakeIntegerDecoder(PayloadTarget target,
                                                   const ingest::InputOptions& options);
std::unique_ptr<PayloadDecoder> MakeAvroDecoder(PayloadTarget target,
                                                const ingest::InputOptions& options,
                                                SchemaRegistry& registry);

}  // namespace skep::kafka
