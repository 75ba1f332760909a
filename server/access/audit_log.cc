#include "server/access/audit_log.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <google/protobuf/text_format.h>
#include <nlohmann/json.hpp>

#include "storage/base/log.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"

#include "proto/skep/v1/table.pb.h"

namespace skep::access {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

constexpr int64_t kMaxRefusalsPerSecond = 100;
constexpr size_t kMaxTargetBytes = 2000;
constexpr std::string_view kTargetFields[] = {
    "alterations",  "compaction_id", "drop",      "dropped_partitions",
    "first_txn_id", "force",         "from",      "location",
    "lock_id",      "lock_ids",      "min_age",   "move",
    "name",         "new_name",      "partition", "partitions",
    "purge",        "seconds",       "successor", "table",
    "to",           "txn_id",        "txn_ids",   "user",
    "write_set",    "writes",        "operation", "file_changes",
    "kind"};

// `index` is -1 for a field that is not repeated.
std::string FieldText(const Message& message, const FieldDescriptor* field, int index) {
  if (field->name() == "location" || field->name() == "from" || field->name() == "to") {
    return '"' + fs::PrintableLocation(message.GetReflection()->GetString(message, field)) + '"';
  }
  if (field->message_type() == nullptr) {
    std::string text;
    google::protobuf::TextFormat::PrintFieldValueToString(message, field, index, &text);
    return text;
  }
  const auto* const reflection = message.GetReflection();
  const Message& value = index < 0 ? reflection->GetMessage(message, field)
                                   : reflection->GetRepeatedMessage(message, field, index);
  if (field->message_type() != v1::TableName::descriptor()) return "{" + AuditTarget(value) + "}";
  const auto& name = static_cast<const v1::TableName&>(value);
  return name.database() + "." + name.table();
}

std::string OutcomeName(const absl::Status& outcome) {
  if (outcome.ok()) return "OK";
  const ErrorReason reason = ReasonOf(outcome);
  return reason == ErrorReason::kUnspecified ? absl::StatusCodeToString(outcome.code())
                                             : std::string(ReasonName(reason));
}

}  // namespace

std::string AuditTarget(const Message& request) {
  std::vector<const FieldDescriptor*> fields;
  request.GetReflection()->ListFields(request, &fields);
  std::string text;
  for (const FieldDescriptor* field : fields) {
    if (std::ranges::count(kTargetFields, field->name()) == 0) continue;
    text += (text.empty() ? "" : " ") + std::string(field->name()) + "=";
    if (!field->is_repeated()) {
      text += FieldText(request, field, -1);
      continue;
    }
    const int count = request.GetReflection()->FieldSize(request, field);
    for (int i = 0; i < count && text.size() <= kMaxTargetBytes; ++i)
      text += (i == 0 ? "" : ",") + FieldText(request, field, i);
  }
  return text.size() <= kMaxTargetBytes ? text : text.substr(0, kMaxTargetBytes) + "...";
}

absl::StatusOr<AuditLog> AuditLog::Open(const std::string& target) {
  AuditLog log;
  log.target_ = target;
  if (!target.starts_with('/')) return log;
  log.file_ = fs::UniqueFd(::open(target.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640));
  if (log.file_.is_open()) return log;
  return MakeError(ErrorReason::kStorageUnwritable,
                   fmt::format("cannot open the audit log {}: {}; change audit.target",
                               target,
                               std::generic_category().message(errno)),
                   {{"path", target}});
}

void AuditLog::Redirect(AuditLog other) {
  target_ = std::move(other.target_);
  file_ = std::move(other.file_);
}

bool AuditLog::Suppress(const absl::Status& outcome, Timestamp now) {
  if (!absl::IsUnauthenticated(outcome) && !absl::IsPermissionDenied(outcome)) return false;
  const auto second = std::chrono::floor<std::chrono::seconds>(now);
  if (std::exchange(second_, second) != second) refusals_in_second_ = 0;
  if (++refusals_in_second_ <= kMaxRefusalsPerSecond) return false;
  ++suppressed_;
  return true;
}

void AuditLog::Record(const AuditEvent& event, const absl::Status& outcome, Timestamp now) {
  if (target_ == "off" || Suppress(outcome, now)) return;
  const std::string result = OutcomeName(outcome);
  const std::string message = MessageOf(outcome);
  const std::initializer_list<LogField> fields = {
      {"action", event.action},
      {"user", event.user},
      {"role", event.role},
      {"authentication", event.authentication},
      {"peer", event.peer},
      {"target", event.target},
      {"outcome", result},
      {"message", message},
      {"proxy", event.proxy},
      {"refusals_omitted", std::exchange(suppressed_, 0)},
      {"changes", event.changes}};
  if (!file_.is_open()) return Log(LogLevel::kInfo, "audit", fields);
  nlohmann::ordered_json object = {{"time", FormatRfc3339(now)}};
  for (const LogField& field : fields)
    std::visit([&](const auto& value) { object[std::string(field.key)] = value; }, field.value);
  const std::string line =
      object.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n";
  if (::write(file_.get(), line.data(), line.size()) != std::ssize(line))
    Log(LogLevel::kError, "audit.write_failed", fields);
}

}  // namespace skep::access
