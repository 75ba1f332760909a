#pragma once

#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/ingest/row_source.h"
#include "client/kafka/options.h"
#include "client/kafka/payload_decoder.h"

namespace skep::kafka {

// What some messages do to the table.
struct Changes {
  format::BatchPtr rows;       // one for each message with a value; null if there is none
  std::vector<MessageId> ids;  // of the rows
  // Only in a merge. For each message: its key columns, and its row, or -1 for a tombstone.
  format::BatchPtr keys;
  std::vector<int64_t> row_of_key;
};

// Thread-compatible.
class MessageDecoder {
 public:
  // `options` and `registry` must outlive the decoder. Errors: SetupError if the options do not
  // fit the table.
  static absl::StatusOr<std::unique_ptr<MessageDecoder>> Make(const TopicOptions& options,
                                                              const ingest::Target& table,
                                                              SchemaRegistry& registry);

  // Errors: as of PayloadDecoder.
  absl::StatusOr<Changes> Decode(std::span<const Message> messages);

 private:
  enum class Fact { kPartition, kOffset, kTime };

  explicit MessageDecoder(const TopicOptions& options) : options_(options) {}
  absl::Status Bind(const ingest::Target& table, SchemaRegistry& registry);
  absl::Status BindMergeKey(const ingest::Target& table, SchemaRegistry& registry);
  absl::StatusOr<format::BatchPtr> DecodeRows(const std::vector<const Message*>& messages);
  absl::Status AddMergeKeys(std::span<const Message> messages, Changes* changes);
  absl::Status MatchKeys(const arrow::RecordBatch& keys, format::BatchPtr* rows) const;

  const TopicOptions& options_;
  std::unique_ptr<PayloadDecoder> values_;
  std::unique_ptr<PayloadDecoder> key_column_;  // may be null
  std::vector<std::pair<Fact, Column>> facts_;
  std::set<std::string> filled_;  // the columns of those two
  std::vector<Column> merge_columns_;
  std::unique_ptr<PayloadDecoder> merge_keys_;  // null unless keys are read for a merge
};

}  // namespace skep::kafka
