#pragma once

// A table's position in a topic, as its properties hold it:
//
//   _meta.ingest.SOURCE     kafka CLUSTER TOPIC [PARTITION OFFSET CHECKSUM]
//   _meta.ingest.SOURCE#0   the next offset of each of the partitions 0 to 199
//   _meta.ingest.SOURCE#1   of 200 to 399, and so on
//
// The first names the last message that was read. So it changes with every commit of rows, and it
// tells the topic from a later one of the same name.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/kafka/message.h"
#include "skep/transaction.h"
#include "storage/model/table.h"

namespace skep::kafka {

// A commit takes 100 properties of 4,000 bytes.
inline constexpr size_t kOffsetsPerProperty = 200;
inline constexpr size_t kMaxPartitions = 99 * kOffsetsPerProperty;

struct TopicPosition {
  struct Fingerprint {
    MessageId id;
    uint32_t checksum = 0;

    static Fingerprint Of(const Message& message);
    friend bool operator==(const Fingerprint&, const Fingerprint&) = default;
  };

  std::string cluster;
  std::string topic;             // empty if the table has no position
  std::vector<int64_t> offsets;  // the next to read, by partition
  std::optional<Fingerprint> last;

  static absl::StatusOr<TopicPosition> FromProperties(const Properties& properties,
                                                      const std::string& source);
  Properties ToProperties(const std::string& source) const;
  // Makes the commit store this position, and fail unless the table then has `expected`.
  absl::Status StoreAtCommit(client::Transaction& transaction,
                             const TableName& table,
                             const std::string& source,
                             const TopicPosition& expected) const;

  friend bool operator==(const TopicPosition&, const TopicPosition&) = default;
};

}  // namespace skep::kafka
