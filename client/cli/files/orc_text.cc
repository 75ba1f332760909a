#include "client/cli/files/orc_text.h"

#include <algorithm>
#include <vector>

#include "client/cli/output/human.h"
#include "client/cli/output/listing.h"
#include "client/cli/output/text_block.h"
#include "storage/base/counted.h"
#include "storage/base/text.h"
#include "storage/model/quote.h"

namespace skep::cli {
namespace {

// A file need not have every fact. One that is absent reads as empty.
template <class T>
T Field(const Json& object, std::string_view field, T absent) {
  const auto found = object.find(field);
  return found == object.end() || found->is_null() ? absent : found->get<T>();
}
std::string Text(const Json& object, std::string_view field) {
  return Field(object, field, std::string());
}
int64_t Number(const Json& object, std::string_view field) {
  const Json value = Field(object, field, Json(0));
  return value.is_string() ? ParseInt64(value.get<std::string>()).value_or(0)
                           : value.get<int64_t>();
}
bool Flag(const Json& object, std::string_view field) { return Field(object, field, false); }
const Json& Child(const Json& object, std::string_view field, const Json& absent) {
  const auto found = object.find(field);
  return found == object.end() || found->type() != absent.type() ? absent : *found;
}
const Json& Object(const Json& object, std::string_view field) {
  static const Json kNothing = Json::object();
  return Child(object, field, kNothing);
}
const Json& ArrayField(const Json& object, std::string_view field) {
  static const Json kNothing = Json::array();
  return Child(object, field, kNothing);
}

// Bounds and metadata may be as long as anyone likes.
std::string Shortened(const std::string& text) { return Quoted(Printable(text), 40); }

// Text as it stands, everything else as JSON writes it; nothing where it is absent.
std::string Cell(const Json& object, std::string_view field) {
  const auto at = object.find(std::string(field));
  if (at == object.end()) return "";
  return at->is_string() ? Shortened(at->get<std::string>()) : at->dump();
}

std::string Bound(const Json& statistics, std::string_view field) {
  const std::string cell = Cell(statistics, field);
  return Flag(statistics, std::string(field) + "IsCut") ? cell + " (cut)" : cell;
}

// What a column's statistics hold beside bounds.
std::string Else(const Json& statistics) {
  std::vector<std::string> parts;
  const auto add = [&](const char* word, std::string_view field) {
    if (std::string cell = Cell(statistics, field); !cell.empty())
      parts.push_back(std::string(word) + " " + cell);
  };
  add("sum", "sum");
  add("true", "trueValues");
  add("length", "totalLength");
  if (statistics.contains("children")) {
    add("children", "children");
    add("fewest", "fewestChildren");
    add("most", "mostChildren");
  }
  return JoinText(parts, ", ");
}

const std::vector<Listing::Column>& StatisticsColumns() {
  static const auto* const kColumns = new std::vector<Listing::Column>{
      {"VALUES", false, true}, {"NULLS"}, {"MIN"}, {"MAX"}, {"ELSE"}, {"BYTES", false, true}};
  return *kColumns;
}

void AddStatistics(const Json& statistics, std::vector<std::string>* row) {
  row->push_back(Cell(statistics, "values"));
  row->push_back(!statistics.contains("hasNull") ? "" : Flag(statistics, "hasNull") ? "yes" : "no");
  row->push_back(Bound(statistics, "min"));
  row->push_back(Bound(statistics, "max"));
  row->push_back(Else(statistics));
  row->push_back(Cell(statistics, "bytesOnDisk"));
}

std::string Table(const Listing& listing) {
  const absl::StatusOr<std::string> text = Render(listing, GlobalOptions(), Output::kTable);
  return text.ok() ? *text : MessageOf(text.status()) + "\n";
}

std::string Bytes(const Json& object, std::string_view field) {
  return FormatBytes(Number(object, field));
}

std::string KeyText(const Json& key) {
  std::string text =
      "write id " + Cell(key, "writeId") + ", bucket property " + Cell(key, "bucketProperty");
  if (key.contains("bucket"))
    text += " (bucket " + Cell(key, "bucket") + ", statement " + Cell(key, "statement") + ")";
  return text + ", row id " + Cell(key, "rowId");
}

std::string CalendarText(const Json& facts) {
  const std::string stated = Text(facts, "calendar"), read = Text(facts, "readAsCalendar");
  return stated == read ? stated : stated + ", read as " + read;
}

void AddAcid(const Json& facts, TextBlock* block) {
  const Json& acid = Object(facts, "acid");
  block->Add("hive.acid.version", Text(acid, "version"));
  if (const Json& stats = Object(acid, "stats"); !stats.empty()) {
    block->Add("hive.acid.stats",
               Counted(Number(stats, "inserts"), "insert") + ", " +
                   Counted(Number(stats, "updates"), "update") + ", " +
                   Counted(Number(stats, "deletes"), "delete"));
  }
  if (acid.contains("keyIndex")) {
    block->Add("hive.acid.key.index",
               Counted(static_cast<int64_t>(ArrayField(acid, "keyIndex").size()), "entry") +
                   ", shown at the stripes");
  } else if (Object(facts, "metadata").contains("hive.acid.key.index")) {
    block->Add("hive.acid.key.index", "does not fit the stripes: ignored");
  }
  for (const auto& [key, value] : Object(facts, "metadata").items()) {
    const bool shown = key == "hive.acid.key.index" ||
                       (key == "hive.acid.version" && acid.contains("version")) ||
                       (key == "hive.acid.stats" && acid.contains("stats"));
    if (!shown) block->Add("metadata " + Printable(key), Shortened(value.get<std::string>()));
  }
}

// Which columns have streams of a kind in some stripe.
std::string ColumnsWith(const Json& facts, std::string_view prefix) {
  std::vector<std::string> names;
  for (const Json& column : ArrayField(facts, "columns")) {
    const auto id = static_cast<size_t>(Number(column, "id"));
    const auto has = [&](const Json& stripe) {
      if (stripe.contains("error")) return false;
      const Json& streams = ArrayField(ArrayField(stripe, "columns").at(id), "streams");
      return std::any_of(streams.begin(), streams.end(), [&](const Json& stream) {
        return Text(stream, "kind").starts_with(prefix);
      });
    };
    const Json& stripes = ArrayField(facts, "stripes");
    if (std::any_of(stripes.begin(), stripes.end(), has)) names.push_back(Text(column, "name"));
  }
  return JoinText(names, ", ");
}

std::string FileText(const Json& facts) {
  TextBlock block;
  block.Add("file", Text(facts, "path") + ", " + Bytes(facts, "fileLength"));
  if (Number(facts, "length") != Number(facts, "fileLength"))
    block.Add("looked at", "the first " + Cell(facts, "length") + " bytes");
  if (facts.contains("format")) {
    block.Add(
        "format",
        "ORC " + Text(facts, "format") + ", " + Text(facts, "compression") +
            (facts.contains("blockSize") ? " in blocks of " + Bytes(facts, "blockSize") : ""));
  } else if (!facts.contains("error")) {
    block.Add("format", "an empty file: no rows, no schema");
  }
  if (facts.contains("writer")) {
    const std::string software = Text(facts, "softwareVersion");
    block.Add("writer",
              Text(facts, "writerName") + " (code " + Cell(facts, "writer") + "), writer version " +
                  Cell(facts, "writerVersion") +
                  (software.empty() ? "" : ", software " + software));
    block.Add("rows",
              Counted(Number(facts, "rows"), "row") + " in " +
                  Counted(static_cast<int64_t>(ArrayField(facts, "stripes").size()), "stripe"));
    int64_t rows = 0;
    for (const Json& stripe : ArrayField(facts, "stripes")) rows += Number(stripe, "rows");
    if (rows != Number(facts, "rows") && !facts.contains("error"))
      block.Add("but", "its stripes have " + Counted(rows, "row") + ", and those are read");
    block.Add("calendar", CalendarText(facts));
    const int64_t stride = Number(facts, "rowIndexStride");
    block.Add("row index", stride == 0 ? "none" : "every " + Counted(stride, "row"));
    const std::string bloom = ColumnsWith(facts, "bloom_filter");
    block.Add("bloom filters", bloom.empty() ? "none" : bloom);
    AddAcid(facts, &block);
    block.Add("schema", Text(facts, "schema"));
  }
  return block.ToString();
}

std::string OrcColumnsText(const Json& facts) {
  Listing listing;
  listing.columns = {{"ID", false, true}, {"COLUMN"}, {"TYPE"}};
  listing.columns.insert(
      listing.columns.end(), StatisticsColumns().begin(), StatisticsColumns().end());
  for (const Json& column : ArrayField(facts, "columns")) {
    std::vector<std::string> row = {Cell(column, "id"), Cell(column, "name"), Cell(column, "type")};
    AddStatistics(Object(column, "statistics"), &row);
    listing.rows.push_back(std::move(row));
  }
  return listing.rows.empty() ? "" : "\n" + Table(listing);
}

std::string StreamsText(const Json& streams) {
  return JoinText(streams, " ", [](const Json& stream) {
    return Text(stream, "kind") + " " + Cell(stream, "length") + "@" + Cell(stream, "offset");
  });
}

std::string StripeText(const Json& facts, const Json& stripe) {
  TextBlock block;
  const size_t index = static_cast<size_t>(Number(stripe, "index"));
  block.Add("stripe " + Cell(stripe, "index"),
            Counted(Number(stripe, "rows"), "row") + " at byte " + Cell(stripe, "offset") +
                ": index " + Bytes(stripe, "indexLength") + ", data " +
                Bytes(stripe, "dataLength") + ", footer " + Bytes(stripe, "footerLength"));
  block.Add("  writer zone", Text(stripe, "writerZone"));
  const Json& keys = ArrayField(Object(facts, "acid"), "keyIndex");
  if (index < keys.size()) block.Add("  last key", KeyText(keys[index]));
  block.Add("  foreign streams", StreamsText(ArrayField(stripe, "foreignStreams")));
  block.Add("  cannot be read", Text(stripe, "error"));

  Listing listing;
  listing.columns = {{"ID", false, true}, {"COLUMN"}, {"ENCODING"}, {"STREAMS"}};
  listing.columns.insert(
      listing.columns.end(), StatisticsColumns().begin(), StatisticsColumns().end());
  for (const Json& column : ArrayField(stripe, "columns")) {
    const auto id = static_cast<size_t>(Number(column, "id"));
    std::string encoding = Text(column, "encoding");
    if (column.contains("dictionarySize")) encoding += " of " + Cell(column, "dictionarySize");
    std::vector<std::string> row = {Cell(column, "id"),
                                    Cell(ArrayField(facts, "columns").at(id), "name"),
                                    encoding,
                                    StreamsText(ArrayField(column, "streams"))};
    AddStatistics(Object(column, "statistics"), &row);
    listing.rows.push_back(std::move(row));
  }
  return "\n" + block.ToString() + (listing.rows.empty() ? "" : Table(listing));
}

}  // namespace

std::string OrcText(const Json& facts) {
  std::string text = FileText(facts) + OrcColumnsText(facts);
  for (const Json& stripe : ArrayField(facts, "stripes")) text += StripeText(facts, stripe);
  return text;
}

}  // namespace skep::cli
