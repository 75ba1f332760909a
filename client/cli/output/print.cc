#include "client/cli/output/print.h"

#include "client/cli/arguments/usage.h"
#include "storage/base/status_macros.h"

namespace skep::cli {
namespace {

absl::Status NoSuchOutput(std::string_view output, const Run& run, std::string_view there_are) {
  return UsageError("-o " + std::string(output) + " does not exist for " + run.words() +
                        "; there are " + std::string(there_are),
                    {{"field", "output"}});
}

}  // namespace

Zone ZoneOf(const Run& run) { return run.global().local_time ? Zone::kLocal : Zone::kUtc; }

TimeCells TimesOf(Run& run) {
  return {run.global().OutputOr(Output::kTable), ZoneOf(run), run.io().clock.Now()};
}

absl::Status PrintList(Run& run, const Json& reply, const ListPrinter& printer) {
  const Output output = run.global().OutputOr(Output::kTable);
  std::ostream& out = run.io().out;
  switch (output) {
    case Output::kJson:
      out << reply.dump(2) << "\n";
      return absl::OkStatus();
    case Output::kJsonl:
      for (const Json& item : reply.at(std::string(printer.items))) out << item.dump() << "\n";
      return absl::OkStatus();
    case Output::kHive: {
      if (!printer.hive)
        return NoSuchOutput("hive", run, "table, wide, json, jsonl, csv, tsv, name");
      std::string text = printer.hive();
      if (run.global().no_headers) text.erase(0, text.find('\n') + 1);
      out << text;
      return absl::OkStatus();
    }
    default:
      break;
  }
  Listing listing = printer.make(TimesOf(run));
  if (!run.global().sort.empty()) {
    listing.sort_keys = printer.make({Output::kTsv, ZoneOf(run), run.io().clock.Now()}).rows;
  }
  SKEP_ASSIGN_OR_RETURN(std::string text, Render(listing, run.global(), output));
  out << text;
  const bool for_people = output == Output::kTable || output == Output::kWide;
  if (listing.rows.empty() && for_people) run.Say(printer.nothing);
  if (!reply.value("nextPageToken", "").empty() && for_people)
    run.Say("(there are more rows; the list was cut by --limit)");
  return absl::OkStatus();
}

absl::Status PrintList(Run& run,
                       const google::protobuf::Message& reply,
                       const ListPrinter& printer) {
  SKEP_ASSIGN_OR_RETURN(const Json json, JsonOf(reply));
  return PrintList(run, json, printer);
}

absl::Status PrintReply(Run& run, const google::protobuf::Message& reply, const std::string& text) {
  SKEP_ASSIGN_OR_RETURN(const Json json, JsonOf(reply));
  return PrintReply(run, json, text);
}

absl::Status PrintReply(Run& run, const Json& reply, const std::string& text) {
  switch (run.global().OutputOr(Output::kTable)) {
    case Output::kJson:
      run.io().out << reply.dump(2) << "\n";
      return absl::OkStatus();
    case Output::kJsonl:
      run.io().out << reply.dump() << "\n";
      return absl::OkStatus();
    case Output::kTable:
    case Output::kWide:
      run.io().out << text;
      return absl::OkStatus();
    case Output::kCsv:
      return NoSuchOutput("csv", run, "table, json, jsonl");
    case Output::kTsv:
      return NoSuchOutput("tsv", run, "table, json, jsonl");
    case Output::kHive:
      return NoSuchOutput("hive", run, "table, json, jsonl");
    case Output::kName:
    case Output::kParquet:  // refused with the command line
      break;
  }
  return NoSuchOutput("name", run, "table, json, jsonl");
}

absl::Status CheckReplyOutput(Run& run) {
  const Output output = run.global().OutputOr(Output::kTable);
  if (output == Output::kJson || output == Output::kJsonl) return absl::OkStatus();
  return PrintReply(run, Json(), "");
}

}  // namespace skep::cli
