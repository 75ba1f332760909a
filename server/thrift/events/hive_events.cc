#include "server/thrift/events/hive_events.h"

#include <zlib.h>

#include <iterator>
#include <set>
#include <span>
#include <utility>

#include "proto/hive/attachments.h"
#include "proto/hive/cloudera.h"
#include "proto/hive/table_conversion.h"
#include "server/state/notifications/encoding.h"
#include "server/thrift/exceptions.h"
#include "storage/base/check.h"
#include "storage/base/text.h"

namespace skep::thrift {
namespace {

using EventType = state::Notification::Type;

static_assert(std::string_view(state::kFieldsAttachment) == hive::kFieldsKey);

template <class Image>
Image Intact(std::optional<Image> image) {
  if (image) return *std::move(image);
  Throw<hive::MetaException>(
      "CORRUPT_STORE: an event is damaged; read the catalog again, and continue from the current "
      "event id");
}

// Any writer can store an attachment that cannot be read, and must not block the log with it.
template <class Fields>
Fields FieldsOrNone(std::string_view bytes) {
  return hive::Decode<Fields>(bytes).value_or(Fields());
}

hive::CatalogTable TableOfImage(std::string_view bytes) {
  state::TableImage image = Intact(state::DecodeTableImage(bytes));
  return {std::move(image.row), FieldsOrNone<hive::TableFields>(image.fields)};
}

std::string KeyValuesOf(const std::string& partition, const TableRow& table) {
  const std::vector<std::string> values = Check(hive::PartitionValuesOf(partition));
  const std::vector<Column>& keys = table.schema.partition_columns;
  std::string json = "{";
  for (size_t i = 0; i < std::min(keys.size(), values.size()); ++i)
    json += (i == 0 ? "" : ",") + JsonString(keys[i].name) + ":" + JsonString(values[i]);
  return json + "}";
}

const char* FlagText(bool value) { return value ? "true" : "false"; }

bool IsOfDatabase(EventType type) {
  return type == EventType::kCreateDatabase || type == EventType::kAlterDatabase ||
         type == EventType::kDropDatabase;
}

std::string Gzip(std::string text) {
  constexpr int kWindowWithGzipHeader = 15 + 16;
  z_stream stream{};
  SKEP_CHECK(deflateInit2(
                 &stream, Z_BEST_SPEED, Z_DEFLATED, kWindowWithGzipHeader, 8, Z_DEFAULT_STRATEGY) ==
             Z_OK);
  std::string bytes(deflateBound(&stream, text.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(text.data());
  stream.avail_in = text.size();
  stream.next_out = reinterpret_cast<Bytef*>(bytes.data());
  stream.avail_out = bytes.size();
  SKEP_CHECK(deflate(&stream, Z_FINISH) == Z_STREAM_END);
  bytes.resize(stream.total_out);
  deflateEnd(&stream);
  return bytes;
}

}  // namespace

std::string_view EventTypeOf(const state::Notification& notification, size_t index) {
  static constexpr std::string_view kNames[] = {"OPEN_TXN",
                                                "COMMIT_TXN",
                                                "ABORT_TXN",
                                                "ALLOC_WRITE_ID_EVENT",
                                                "COMMIT_COMPACTION_EVENT",
                                                "CREATE_DATABASE",
                                                "ALTER_DATABASE",
                                                "DROP_DATABASE",
                                                "CREATE_TABLE",
                                                "ALTER_TABLE",
                                                "DROP_TABLE",
                                                "ADD_PARTITION",
                                                "DROP_PARTITION",
                                                "ALTER_PARTITION",
                                                "INSERT",
                                                "INSERT",
                                                "ALTER_PARTITION",
                                                "RELOAD",
                                                "RELOAD"};
  static_assert(std::size(kNames) == static_cast<size_t>(EventType::kInvalidate) + 1);
  const bool empties_table = notification.type == EventType::kTruncate &&
                             notification.partitions[index].image.name.empty();
  return kNames[static_cast<size_t>(empties_table ? EventType::kAlterTable : notification.type)];
}

bool HasCatalog(const state::Notification& notification) {
  return notification.type > EventType::kCommitCompaction;
}

std::string TableJson(const hive::CatalogTable& table,
                      const ClientAbilities& client,
                      bool serve_cloudera) {
  hive::Table result = hive::FromCatalog(table);
  if (!client.MayLocate(table.row.kind)) hive::WithholdLocation(table.row.name, result.sd);
  if (serve_cloudera) hive::AddClouderaFields(result);
  return ThriftJson(result);
}

size_t EventBuilder::Prepare(const state::Notification& notification, size_t index) {
  // Of JSON over the stored form: the class names of a descriptor, and the quoting of each field.
  constexpr size_t kFixedBytes = 250;
  constexpr size_t kExpansion = 4;
  const state::Notification& one = notification;
  if (!HasCatalog(one)) return kFixedBytes * (1 + one.txns.size() / 8 + one.writes.size());
  if (IsOfDatabase(one.type)) {
    Intact(state::DecodeDatabaseImage(one.image));
  } else if (one.image.empty() || one.image != checked_image_) {
    Intact(state::DecodeTableImage(one.image));
    checked_image_ = one.image;
  }
  if (one.type == EventType::kAlterDatabase) Intact(state::DecodeDatabaseImage(one.former_image));
  if (one.type == EventType::kAlterTable) Intact(state::DecodeTableImage(one.former_image));
  size_t descriptor = one.image.size();
  for (const auto& [key, value] : one.attachments) descriptor = std::max(descriptor, value.size());
  size_t bytes = kFixedBytes + one.image.size() + one.former_image.size();
  const std::span all(one.partitions);
  for (const auto& partition : one.events() == 1 ? all : all.subspan(index, 1)) {
    for (const state::PartitionImage* image : {&partition.image, &partition.former}) {
      if (image->name.empty()) continue;
      Check(hive::PartitionValuesOf(image->name));
      bytes += kFixedBytes + descriptor + image->name.size() + image->fields.size();
    }
    for (const std::string& file : partition.files) bytes += file.size();
    for (const auto& [key, value] : partition.parameters) bytes += key.size() + value.size();
  }
  return kExpansion * bytes;
}

hive::NotificationEvent EventBuilder::Build(const state::Notification& notification, size_t index) {
  notification_ = &notification;
  hive::NotificationEvent event;
  event.eventTime = hive::SecondsOf(notification.time);
  event.eventType = EventTypeOf(notification, index);
  if (HasCatalog(notification)) event.__set_catName("hive");
  if (!notification.name.database.empty()) event.__set_dbName(notification.name.database);
  if (!notification.name.table.empty()) event.__set_tableName(notification.name.table);
  message_.Add("server", "");
  message_.Add("servicePrincipal", "");
  message_.Add("timestamp", event.eventTime);
  if (!HasCatalog(notification)) {
    AddTransaction();
  } else if (IsOfDatabase(notification.type)) {
    AddDatabase();
  } else {
    AddTable(index);
  }
  event.message = message_.Finish();
  if (options_.gzip) event.message = Base64Encode(Gzip(std::move(event.message)));
  event.__set_messageFormat(options_.gzip ? "gzip(json-2.0)" : "json-0.2");
  return event;
}

void EventBuilder::AddTransaction() {
  const state::Notification& one = *notification_;
  const auto number = [](auto id) { return id.ToString(); };
  if (one.type == EventType::kOpenTxn) {
    message_.AddJson("txnIds", "null");
    message_.Add("fromTxnId", one.txns.front().value());
    message_.Add("toTxnId", one.txns.back().value());
    return;
  }
  if (one.type == EventType::kAllocateWriteIds) {
    message_.Add("dbName", one.name.database);
    message_.Add("tableName", one.name.table);
    message_.AddList("txnIdList", one.txns, number);
    message_.AddList("writeIdList", one.write_ids, number);
    return;
  }
  message_.Add("txnid", one.txns.front().value());
  if (one.type == EventType::kAbortTxn) {
    std::set<std::string> databases;
    for (const state::Notification::Write& write : one.writes)
      databases.insert(write.name.database);
    message_.AddList("dbsUpdated", databases, JsonString);
  } else if (one.type == EventType::kCommitCompaction) {
    message_.Add("compactionId", one.compaction.value());
    message_.Add("type", CompactionTypeName(one.compaction_type));
    message_.Add("dbname", one.name.database);
    message_.Add("tableName", one.name.table);
    const std::string partition = one.partitions.empty() ? "" : one.partitions[0].image.name;
    message_.AddJson("partName", partition.empty() ? "null" : JsonString(partition));
  }
}

std::string EventBuilder::DatabaseJson(std::string_view image) const {
  auto [row, fields] = Intact(state::DecodeDatabaseImage(image));
  if (row.location.empty()) row.location = options_.default_location(row.name);
  return ThriftJson(
      hive::FromCatalog(hive::CatalogDatabase{row, FieldsOrNone<hive::Database>(fields)}));
}

void EventBuilder::AddDatabase() {
  const state::Notification& one = *notification_;
  const bool alters = one.type == EventType::kAlterDatabase;
  message_.Add("db", one.name.database);
  if (alters) message_.Add("dbObjBeforeJson", DatabaseJson(one.former_image));
  message_.Add(alters ? "dbObjAfterJson" : "dbJson", DatabaseJson(one.image));
}

void EventBuilder::AddTable(size_t index) {
  const state::Notification& one = *notification_;
  if (table_json_.empty() || one.image != table_image_) {
    codec_.reset();
    table_ = TableOfImage(one.image);
    table_json_ = JsonString(TableJson(table_, options_.client, options_.serve_cloudera));
    table_image_ = one.image;
  }
  std::optional<hive::CatalogTable> former;
  if (one.type == EventType::kAlterTable) former = TableOfImage(one.former_image);
  const hive::CatalogTable& named = former ? *former : table_;
  message_.Add("db", named.row.name.database);
  message_.Add("table", named.row.name.table);
  message_.Add("tableType", hive::TableTypeOf(named.row));
  const std::string_view type = EventTypeOf(one, index);
  if (type.starts_with("ALTER")) {
    message_.Add("isTruncateOp", FlagText(one.type == EventType::kTruncate));
    message_.Add("writeId", -1);
  }
  if (type == "ALTER_TABLE") {
    message_.Add("tableObjBeforeJson", TableJson(named, options_.client, options_.serve_cloudera));
    message_.AddJson("tableObjAfterJson", table_json_);
    return;
  }
  if (one.type < EventType::kRefresh) message_.AddJson("tableObjJson", table_json_);
  if (one.type == EventType::kCreateTable) message_.AddJson("files", "[]");
  if (one.type >= EventType::kAddPartitions) AddPartitions(index);
}

std::string EventBuilder::PartitionJson(const state::PartitionImage& image) {
  if (!codec_) {
    codec_.emplace(
        table_,
        [this](const std::string& key) {
          const auto found = notification_->attachments.find(key);
          return found == notification_->attachments.end() ? "" : found->second;
        },
        options_.client.MayLocate(table_.row.kind));
  }
  auto partition = codec_->FromCatalog({image.name, image.storage}, image.fields);
  if (!partition.ok()) partition = codec_->FromCatalog({image.name, image.storage}, "");
  return partition_writer_.JsonStringOf(Check(std::move(partition)));
}

void EventBuilder::AddPartitions(size_t index) {
  const state::Notification& one = *notification_;
  if (one.type <= EventType::kDropPartitions) {
    message_.AddList("partitions", one.partitions, [&](const auto& each) {
      return KeyValuesOf(each.image.name, table_.row);
    });
    if (one.type == EventType::kDropPartitions) return;
    message_.AddList("partitionListJson", one.partitions, [&](const auto& each) {
      return PartitionJson(each.image);
    });
    message_.AddJson("partitionFiles", "[]");
    return;
  }
  const auto& [image, former, files, parameters] = one.partitions[index];
  if (one.type == EventType::kAlterPartition || one.type == EventType::kTruncate) {
    message_.AddJson("keyValues", KeyValuesOf(image.name, table_.row));
    message_.AddJson("partitionObjBeforeJson", PartitionJson(former.name.empty() ? image : former));
    message_.AddJson("partitionObjAfterJson", PartitionJson(image));
    return;
  }
  message_.AddJson("ptnObjJson", image.name.empty() ? "null" : PartitionJson(image));
  if (one.type <= EventType::kOverwrite) {
    message_.Add("replace", FlagText(one.type == EventType::kOverwrite));
    // The checksum, the directory of recycled files and the subdirectory are empty.
    message_.AddList("files", files, [](const std::string& file) {
      return JsonString(hive::LocationUri(file) + "###");
    });
    return;
  }
  message_.Add("refreshEvent", FlagText(one.type == EventType::kRefresh));
  hive::CatalogTable marked = table_;
  for (const auto& [key, value] : parameters) marked.row.properties[key] = value;
  message_.Add("tableObjJson", TableJson(marked, options_.client, options_.serve_cloudera));
}

}  // namespace skep::thrift
