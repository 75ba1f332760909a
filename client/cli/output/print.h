#pragma once

#include <functional>
#include <string_view>

#include <absl/status/status.h>

#include "client/cli/context.h"
#include "client/cli/output/listing.h"
#include "client/cli/output/reply.h"

namespace skep::cli {

struct ListPrinter {
  std::string_view items;  // the field of the reply that -o jsonl prints
  std::function<Listing(const TimeCells& times)> make;
  std::function<std::string()> hive;  // header line and rows
  std::string nothing;  // said to people where there are no rows: "no open transactions"
};
// Prints a list in the output that was asked for. Errors: kInvalidRequest for -o hive without
// `hive`.
absl::Status PrintList(Run& run, const Json& reply, const ListPrinter& printer);
absl::Status PrintList(Run& run,
                       const google::protobuf::Message& reply,
                       const ListPrinter& printer);

// Prints one reply: JSON where asked for, `text` otherwise. Errors: kInvalidRequest for other
// outputs.
absl::Status PrintReply(Run& run, const Json& reply, const std::string& text);
absl::Status PrintReply(Run& run, const google::protobuf::Message& reply, const std::string& text);
// The error that PrintReply would return, for commands to check before they change anything.
absl::Status CheckReplyOutput(Run& run);

TimeCells TimesOf(Run& run);
Zone ZoneOf(const Run& run);

}  // namespace skep::cli
