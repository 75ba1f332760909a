// The text form of a split.

#include <map>

#include <absl/strings/escaping.h>
#include <nlohmann/json.hpp>

#include "client/session/table_wire.h"
#include "client/table/split.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/table_wire.h"
#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"
#include "storage/model/properties/internal_keys.h"

namespace skep::client {
namespace {

using SplitJson = nlohmann::json;
using DeleteFiles = std::vector<table::SourceFile>;

constexpr int kSplitVersion = 1;

std::string OneLine(const SplitJson& json) {
  return json.dump(-1, ' ', false, SplitJson::error_handler_t::replace);
}

// The server's message for the table in Base64, without what only the planner needs.
std::string EncodeTable(const TableInfo& table) {
  TableRow row = static_cast<const TableRow&>(table);
  std::erase_if(row.properties,
                [](const auto& entry) { return entry.first.starts_with(kInternalPrefix); });
  row.statistics.reset();
  row.view.reset();
  row.adopted_aborted_txns.clear();
  v1::Table message;
  wire::ToProto(row, &message);
  message.set_trino_readers(table.trino.enabled);
  return absl::Base64Escape(message.SerializeAsString());
}

absl::StatusOr<TableInfo> DecodeTable(const std::string& text) {
  std::string bytes;
  v1::Table message;
  if (!absl::Base64Unescape(text, &bytes) || !message.ParseFromString(bytes))
    return wire::BadField("table", "it is damaged");
  return TableInfoFromProto(message);
}

SplitJson EncodeFile(const table::SourceFile& file) {
  SplitJson json = {{"path", file.path}, {"bucket", file.bucket}};
  if (file.dir) json["dir"] = file.dir->name;
  if (file.logical_length) json["length"] = *file.logical_length;
  if (file.first_layout) json["firstLayout"] = true;
  if (const auto& ids = file.synthetic) {
    json["ids"] = {ids->write_id, ids->bucket_property, ids->first_row_id};
  }
  // A file with a tail can be in many splits, each of which would read it whole.
  if (const auto& recorded = file.recorded; recorded != nullptr && file.tail == nullptr)
    json["recorded"] = {
        recorded->expected().size, recorded->expected().checksum, recorded->check()};
  return json;
}

absl::StatusOr<table::SourceFile> DecodeSplitFile(const SplitJson& json) {
  table::SourceFile file{.path = json.at("path"), .bucket = json.at("bucket")};
  if (json.contains("dir")) {
    SKEP_ASSIGN_OR_RETURN(file.dir, acid::ParseDirName(json["dir"].get<std::string>()));
  }
  if (json.contains("length")) file.logical_length = json["length"].get<int64_t>();
  file.first_layout = json.contains("firstLayout");
  if (json.contains("ids")) {
    const SplitJson& ids = json["ids"];
    file.synthetic = table::SourceFile::Synthetic{ids.at(0), ids.at(1), ids.at(2)};
  }
  if (json.contains("recorded")) {
    const SplitJson& recorded = json["recorded"];
    file.recorded = std::make_shared<table::RecordedChecksum>(
        fs::ExpectedContents{recorded.at(0), recorded.at(1)},
        recorded.at(2).get<table::RecordedChecksum::Check>());
  }
  return file;
}

// The pieces of a bucket share one list of delete files, by its index in "deletes".
SplitJson EncodePartition(const Split::Partition& partition) {
  SplitJson json = {{"name", partition.name}, {"deletes", SplitJson::array()}};
  std::map<const DeleteFiles*, size_t> lists;
  for (const table::ScanPiece& piece : partition.pieces) {
    SplitJson one = EncodeFile(piece.file);
    one["inBase"] = piece.in_base;
    if (piece.rows) one["rows"] = {piece.rows->begin, piece.rows->end};
    if (piece.file_size) one["size"] = *piece.file_size;
    if (piece.deletes != nullptr) {
      const auto [list, is_new] = lists.try_emplace(piece.deletes.get(), lists.size());
      one["deletes"] = list->second;
      if (is_new) {
        SplitJson& files = json["deletes"].emplace_back(SplitJson::array());
        for (const table::SourceFile& file : *piece.deletes) files.push_back(EncodeFile(file));
      }
    }
    json["pieces"].push_back(std::move(one));
  }
  return json;
}

absl::StatusOr<Split::Partition> DecodePartition(const SplitJson& json, TableKind kind) {
  std::vector<std::shared_ptr<const DeleteFiles>> lists;
  for (const SplitJson& list : json.at("deletes")) {
    DeleteFiles files;
    for (const SplitJson& file : list) {
      SKEP_ASSIGN_OR_RETURN(files.emplace_back(), DecodeSplitFile(file));
    }
    lists.push_back(std::make_shared<const DeleteFiles>(std::move(files)));
  }
  Split::Partition partition{.name = json.at("name")};
  for (const SplitJson& one : json.at("pieces")) {
    table::ScanPiece& piece = partition.pieces.emplace_back();
    SKEP_ASSIGN_OR_RETURN(piece.file, DecodeSplitFile(one));
    piece.in_base = one.at("inBase");
    if (one.contains("rows")) piece.rows = orc::RowRange{one["rows"].at(0), one["rows"].at(1)};
    if (one.contains("size")) piece.file_size = one["size"].get<int64_t>();
    if (kind == TableKind::kFullAcid) piece.deletes = lists.at(one.at("deletes").get<size_t>());
  }
  return partition;
}

absl::StatusOr<Split> DecodeBody(const SplitJson& json) {
  Split split;
  SKEP_ASSIGN_OR_RETURN(split.table, DecodeTable(json.at("table")));
  split.numbering = json.at("numbering");
  split.write_ids.ids.high = json.at("high");
  json.at("open").get_to(split.write_ids.ids.open);
  json.at("own").get_to(split.write_ids.own);
  for (const SplitJson& range : json.at("aborted")) {
    split.write_ids.ids.aborted.AddRange(range.at(0), range.at(1));
  }
  split.is_past = json.at("isPast");
  json.at("columns").get_to(split.columns);
  for (const SplitJson& one : json.at("where")) {
    split.where.push_back({one.at(0), one.at(1), one.at(2)});
  }
  for (const SplitJson& partition : json.at("partitions")) {
    SKEP_ASSIGN_OR_RETURN(split.partitions.emplace_back(),
                          DecodePartition(partition, split.table.kind));
  }
  return split;
}

}  // namespace

std::string EncodeSplit(const Split& split) {
  SplitJson json = {{"table", EncodeTable(split.table)},
                    {"numbering", split.numbering},
                    {"high", split.write_ids.ids.high},
                    {"open", split.write_ids.ids.open},
                    {"own", split.write_ids.own},
                    {"isPast", split.is_past},
                    {"columns", split.columns}};
  json["aborted"] = json["where"] = json["partitions"] = SplitJson::array();
  for (const auto& [first, last] : split.write_ids.ids.aborted.intervals()) {
    json["aborted"].push_back({first, last});
  }
  for (const Condition& one : split.where) {
    json["where"].push_back(SplitJson::array({one.column, one.comparison, one.values}));
  }
  for (const Split::Partition& partition : split.partitions) {
    json["partitions"].push_back(EncodePartition(partition));
  }
  return OneLine({{"skepSplit", kSplitVersion}, {"crc32c", Crc32c(OneLine(json))}, {"body", json}});
}

absl::StatusOr<Split> DecodeSplit(std::string_view text) {
  std::string problem = "it was changed, or planned by another version of Skep";
  try {
    const SplitJson json = SplitJson::parse(text);
    const SplitJson& body = json.at("body");
    if (json.at("skepSplit") == kSplitVersion && json.at("crc32c") == Crc32c(OneLine(body)))
      return DecodeBody(body);
  } catch (const std::exception&) {
    problem = "it is cut short or is some other text";
  }
  return MakeError(ErrorReason::kInvalidRequest,
                   "not a valid split (" + problem + "); plan the splits again",
                   {{"field", "split"}});
}

}  // namespace skep::client
