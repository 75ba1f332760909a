#pragma once

// Notifications as the events of Hive's DbNotificationListener.

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "proto/hive/partition_codec.h"
#include "server/state/notifications/notification.h"
#include "server/thrift/client_abilities.h"
#include "server/thrift/events/event_json.h"

namespace skep::thrift {

// Such as ADD_PARTITION. `index` is below Notification::events().
std::string_view EventTypeOf(const state::Notification& notification, size_t index);
// Hive gives none to the events of transactions and compactions.
bool HasCatalog(const state::Notification& notification);

std::string TableJson(const hive::CatalogTable& table,
                      const ClientAbilities& client,
                      bool serve_cloudera);

// Makes the events of one reply.
class EventBuilder {
 public:
  struct Options {
    ClientAbilities client = {};
    std::function<std::string(const std::string& database)> default_location;
    bool gzip = false;
    bool serve_cloudera = false;
  };

  explicit EventBuilder(Options options) : options_(std::move(options)) {}

  // Returns the event's approximate size. Throws MetaException for a damaged notification, which
  // could not be reported once the reply has begun.
  size_t Prepare(const state::Notification& notification, size_t index);
  // A prepared event, without its id.
  hive::NotificationEvent Build(const state::Notification& notification, size_t index);

 private:
  void AddTransaction();
  void AddDatabase();
  void AddTable(size_t index);
  void AddPartitions(size_t index);
  std::string DatabaseJson(std::string_view image) const;
  std::string PartitionJson(const state::PartitionImage& image);

  const Options options_;
  std::string checked_image_;
  const state::Notification* notification_ = nullptr;
  JsonObject message_;
  PartitionWriter partition_writer_;
  // The table of the last event that had one, which the next often shares.
  std::string table_image_;
  hive::CatalogTable table_;
  std::string table_json_;  // as a JSON string
  std::optional<hive::PartitionCodec> codec_;
};

}  // namespace skep::thrift
