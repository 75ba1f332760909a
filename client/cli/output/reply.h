#pragma once

// The parts of the server's replies as text, and whole replies as JSON.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "client/cli/options.h"
#include "client/cli/output/human.h"
#include "proto/wire/reply_text.h"
#include "storage/base/clock.h"
#include "storage/model/quote.h"

#include "proto/skep/v1/lock.pb.h"
#include "proto/skep/v1/table.pb.h"

namespace skep::cli {

using Json = nlohmann::ordered_json;
using wire::EnumWord;
using wire::LowerWords;
using wire::SpanOf;
using wire::TimeOf;

// In protobuf's JSON mapping, with all fields.
absl::StatusOr<Json> JsonOf(const google::protobuf::Message& message);
// The same for each of `messages`, as an array.
template <class Messages>
absl::StatusOr<Json> JsonArrayOf(const Messages& messages) {
  Json array = Json::array();
  for (const auto& message : messages) {
    absl::StatusOr<Json> json = JsonOf(message);
    if (!json.ok()) return json;
    array.push_back(*std::move(json));
  }
  return array;
}

// "db.t"; empty if unset.
std::string TableOf(const v1::TableName& name);
// "db.t/p=1".
std::string ResourceOf(const v1::LockResource& resource);
// "ann@host1 (query 5)".
template <class Owner>
std::string OwnerOf(const Owner& owner) {
  const std::string agent = owner.agent().empty() ? "" : " (" + owner.agent() + ")";
  return OwnerText(owner.user(), owner.host()) + agent;
}
// "17, 18".
template <class Items>
std::string Joined(const Items& items, std::string_view separator = ", ") {
  return fmt::to_string(fmt::join(items, separator));
}
// "17", or empty for 0.
std::string IdOrNothing(int64_t id);

// How the cells of one listing show times: ages in a table, full times with -o wide, RFC 3339 for
// programs. And sizes. A time that is not set is empty.
class TimeCells {
 public:
  TimeCells(Output output, Zone zone, Timestamp now) : output_(output), zone_(zone), now_(now) {}
  std::string Show(Timestamp time) const;
  std::string Show(const google::protobuf::Timestamp& time) const;
  // A time to come: "in 29s" in a table.
  std::string ShowDue(const google::protobuf::Timestamp& time) const;
  // "1.5 KB" for people, bytes for programs.
  std::string ShowBytes(int64_t bytes) const;

 private:
  std::string Full(Timestamp time) const;
  bool for_programs() const { return output_ == Output::kCsv || output_ == Output::kTsv; }

  Output output_;
  Zone zone_;
  Timestamp now_;
};

}  // namespace skep::cli
