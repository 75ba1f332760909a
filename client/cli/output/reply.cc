#include "client/cli/output/reply.h"

#include "client/session/message_json.h"
#include "storage/base/status_macros.h"
#include "storage/model/names.h"

namespace skep::cli {

absl::StatusOr<Json> JsonOf(const google::protobuf::Message& message) {
  SKEP_ASSIGN_OR_RETURN(const std::string text, client::MessageToJson(message));
  return Json::parse(text);
}

std::string TableOf(const v1::TableName& name) {
  return name.table().empty() ? name.database() : name.database() + "." + name.table();
}

std::string ResourceOf(const v1::LockResource& resource) {
  if (resource.table().empty()) return resource.database();
  return ObjectName({resource.database(), resource.table()}, resource.partition());
}

std::string IdOrNothing(int64_t id) { return id == 0 ? "" : std::to_string(id); }

std::string TimeCells::Show(Timestamp time) const {
  return output_ == Output::kTable ? FormatAge(time, now_) : Full(time);
}

std::string TimeCells::Show(const google::protobuf::Timestamp& time) const {
  return TimeOf(time) ? Show(*TimeOf(time)) : "";
}

std::string TimeCells::ShowDue(const google::protobuf::Timestamp& time) const {
  const std::optional<Timestamp> due = TimeOf(time);
  if (!due) return "";
  return output_ == Output::kTable ? FormatDue(*due, now_) : Full(*due);
}

std::string TimeCells::ShowBytes(int64_t bytes) const {
  return for_programs() ? std::to_string(bytes) : FormatBytes(bytes);
}

std::string TimeCells::Full(Timestamp time) const {
  return for_programs() ? FormatRfc3339(time) : FormatTime(time, zone_);
}

}  // namespace skep::cli
