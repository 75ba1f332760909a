#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "client/ingest/change_envelopes.h"
#include "client/ingest/column_names.h"
#include "client/ingest/json_columns.h"
#include "client/ingest/parallel_source.h"
#include "client/ingest/value_parser.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/value_text.h"
#include "storage/model/errors.h"

namespace skep::ingest {
namespace {

using format::JsonValue;

// Of --create. The first is what a table may have.
constexpr size_t kMaxKeysOfObject = 10'000;
constexpr size_t kMaxKeys = 100'000;
constexpr int64_t kMaxFieldsInArraysOfLine = 50'000'000;

// The fields of the widest struct that is the element of an array.
int64_t WidestElement(const HiveType& type) {
  const bool has_structs =
      type.kind == TypeKind::kList && type.children[0].kind == TypeKind::kStruct;
  int64_t widest = has_structs ? CountFields(type.children[0]) : 0;
  for (const HiveType& child : type.children) widest = std::max(widest, WidestElement(child));
  return widest;
}

// The objects and nulls in arrays, at all levels.
int64_t CountElements(const JsonValue& value) {
  using enum JsonValue::Kind;
  int64_t count = 0;
  for (const JsonValue& child : value.children) {
    if (value.kind == kArray && (child.kind == kObject || child.kind == kNull)) ++count;
    count += CountElements(child);
  }
  return count;
}

bool IsNonFinite(std::string_view text) {
  return text == "NaN" || text == "Infinity" || text == "-Infinity";
}

// DuckDB and Python write NaN and the infinities without quotes, which JSON does not allow.
std::string QuoteNonFinite(std::string_view json) {
  std::string quoted;
  bool in_string = false;
  for (size_t at = 0; at < json.size();) {
    size_t length = json[at] == '\\' ? 2 : 1;
    if (json[at] == '"') in_string = !in_string;
    const bool is_word = !in_string && (json[at] == 'N' || json[at] == 'I' || json[at] == '-');
    if (is_word) length = std::min(json.find_first_of(",]} \t\r\"", at), json.size()) - at;
    const std::string_view part = json.substr(at, length);
    const std::string_view quote = is_word && IsNonFinite(part) ? "\"" : "";
    quoted.append(quote).append(part).append(quote);
    at += length;
  }
  return quoted;
}

const JsonValue* MemberOfKind(const JsonValue& object, std::string_view key, JsonValue::Kind kind) {
  const auto found = std::ranges::find(object.children, key, &JsonValue::key);
  return found != object.children.end() && found->kind == kind ? &*found : nullptr;
}

bool HasRowNumbers(const JsonValue& object) {
  return std::ranges::all_of(object.children,
                             [](const JsonValue& row) { return ParseInt64(row.key).has_value(); });
}

// pandas' orients `columns`, which is its default, and `index` give an object of like objects.
// Unless the rows are numbered, that may also be one row of structs, or one with a map.
bool MayBePandasFrame(const JsonValue& object) {
  const auto& outer = object.children;
  const auto& inner = outer[0].children;
  const auto is_alike = [&](const JsonValue& member) {
    return member.kind == JsonValue::Kind::kObject &&
           std::ranges::equal(member.children, inner, {}, &JsonValue::key, &JsonValue::key);
  };
  return !inner.empty() && (outer.size() > 1 || inner.size() > 1 || inner[0].key == "0") &&
         std::ranges::all_of(outer, is_alike);
}

// The orient with which pandas has written a whole frame or series as this object, if one has.
std::optional<std::string_view> PandasOrientOf(const JsonValue& object) {
  using Kind = JsonValue::Kind;
  const auto& members = object.children;
  if (const JsonValue* const data = MemberOfKind(object, "data", Kind::kArray)) {
    const JsonValue* const schema = MemberOfKind(object, "schema", Kind::kObject);
    if (members.size() == 2 && schema != nullptr && MemberOfKind(*schema, "fields", Kind::kArray))
      return "table";
    const JsonValue* const columns = MemberOfKind(object, "columns", Kind::kArray);
    const JsonValue* const index = MemberOfKind(object, "index", Kind::kArray);
    const auto is_row = [&](const JsonValue& row) {
      return row.kind == Kind::kArray && row.children.size() == columns->children.size();
    };
    const bool indexed = index != nullptr && index->children.size() == data->children.size();
    const bool is_split = columns != nullptr ? std::ranges::all_of(data->children, is_row)
                                             : indexed && members[0].key == "name";
    if (is_split && members.size() == (indexed ? 3 : 2)) return "split";
  }
  if (MayBePandasFrame(object) && HasRowNumbers(members[0]) &&
      (members.size() > 1 || members[0].children[0].key == "0"))
    return "columns";
  if (HasRowNumbers(object) && (members[0].key == "0" || MayBePandasFrame(object))) return "index";
  return std::nullopt;
}

class JsonSource final : public TextSource {
 public:
  JsonSource(std::unique_ptr<TextInput> input, const SourceOptions& options)
      : input_(std::move(input)), options_(options), values_(options) {
    values_.SetBinaryEncoding(options.binary, input_->name());
  }

  absl::Status Start(const Target& target) override {
    if (survey_) return StartSurvey();
    columns_ = target.columns;
    for (const Column& column : columns_)
      widest_element_ = std::max(widest_element_, WidestElement(column.type));
    merging_ = target.merging;
    if (!merging_) defaulted_ = target.defaulted;
    rows_.emplace(columns_);
    members_.emplace(columns_, options_.ignore_extra_columns);
    SKEP_RETURN_IF_ERROR(input_->FillSample(kConventionSampleBytes, 1));
    std::vector<ValueEvidence> strings(columns_.size());
    std::vector<std::string> names;  // one per column; unknown keys are reported with their line
    for (const JsonValue& object : ParseSample()) {
      for (const JsonValue& member : object.children) {
        const std::optional<size_t> index = members_->Find(member.key);
        if (!index) continue;
        const Column& column = columns_[*index];
        if (sampled_.insert(static_cast<int>(*index)).second) names.push_back(column.name);
        if (member.kind == JsonValue::Kind::kString && !IsTextType(column.type) &&
            !IsWordForNull(member.text))
          strings[*index].Add(member.text);
      }
    }
    values_.Start(*options_.load, strings);
    if (names.empty()) return absl::OkStatus();
    // A key that the first rows lack may still come, so only partition columns are insisted on.
    SourceOptions quiet = options_;
    quiet.warn = {};
    return MatchColumns(input_->name(), names, target, quiet).status();
  }

  absl::StatusOr<format::BatchPtr> Next(int64_t max_rows) override {
    lines_.clear();
    for (int64_t fields = 0; std::ssize(lines_) < max_rows && fields < kMaxBatchFields;) {
      const std::string_view text = input_->text();
      const size_t end = text.find('\n');
      if (end == std::string_view::npos) {
        if (!lines_.empty()) break;
        if (input_->at_end()) return nullptr;
        SKEP_ASSIGN_OR_RETURN(const bool arrived, FillLine());
        if (!arrived) break;
        continue;
      }
      if (!TrimBlanks(text.substr(0, end)).empty()) {
        SKEP_ASSIGN_OR_RETURN(const JsonValue object, ParseLine(text.substr(0, end), line_ + 1));
        if (!JoinsBatch(object)) break;
        ++line_;
        const int64_t in_arrays = widest_element_ > 0 ? widest_element_ * CountElements(object) : 0;
        if (in_arrays > kMaxFieldsInArraysOfLine) {
          return InputError(Line(line_),
                            fmt::format("the structs in its arrays have more than {} fields, with "
                                        "those that are left out; use a map for keys that vary",
                                        kMaxFieldsInArraysOfLine));
        }
        fields += in_arrays;
        SKEP_RETURN_IF_ERROR(AppendObject(object));
      } else {
        ++line_;
      }
      input_->Consume(end + 1);
    }
    return rows_->Finish(std::ssize(lines_));
  }

  RowPlaces Places() const override { return {input_->name() + ", line ", lines_}; }
  std::vector<int> GivenColumns() const override { return given_; }
  bool HasColumn(int column) const override { return sampled_.contains(column); }
  int64_t bytes_read() const override { return input_->bytes_read(); }

  TextInput& input() override { return *input_; }
  int64_t lines() const override { return line_; }
  bool Absorb(const TextSource& fork, size_t bytes) override {
    line_ += fork.lines();
    input_->Consume(bytes);
    return true;
  }

  std::unique_ptr<TextSource> Fork(std::unique_ptr<TextInput> input,
                                   const SourceOptions& options) const override {
    auto fork = std::make_unique<JsonSource>(std::move(input), options);
    fork->values_.ContinueFrom(values_);
    fork->columns_ = columns_;
    fork->members_ = members_;
    fork->widest_element_ = widest_element_;
    fork->merging_ = merging_;
    fork->defaulted_ = defaulted_;
    fork->given_ = given_;
    fork->survey_ = survey_;
    fork->rows_.emplace(columns_);
    return fork;
  }

  // Rows that differ in their defaults can make a batch each, which are too many to hold.
  bool AgreesWith(const TextSource& fork) const override {
    const auto& other = static_cast<const JsonSource&>(fork);
    return values_.AgreesWith(other.values_) && given_ == other.given_;
  }

 private:
  absl::Status StartSurvey() {
    rows_.emplace(columns_);
    SKEP_RETURN_IF_ERROR(FillFirstObject());
    SKEP_RETURN_IF_ERROR(input_->FillSample(input_->text().find('\n') + kConventionSampleBytes, 1));
    const std::vector<JsonValue> sample = ParseSample();
    for (const JsonValue& object : sample) {
      if (const std::optional<std::string> event = DescribeKeptEvent(object))
        options_.warn(input_->name() + " " + *event);
    }
    const bool is_alone = sample.size() == 1 && input_->at_end() && !sample[0].children.empty();
    return is_alone ? CheckIsRow(sample[0]) : absl::OkStatus();
  }

  std::string Line(int64_t line) const { return fmt::format("{}, line {}", input_->name(), line); }

  absl::Status CheckIsRow(const JsonValue& object) const {
    constexpr std::string_view kAdvice = R"(write it with orient="records", lines=True)";
    if (const auto orient = PandasOrientOf(object)) {
      return InputError(
          input_->name(),
          fmt::format(R"(holds a whole table, as pandas' orient="{}" does; {}. If it )"
                      "is meant as one row, create the table first",
                      *orient,
                      kAdvice));
    }
    if (MayBePandasFrame(object)) {
      options_.warn(fmt::format("{} is read as one row, but may hold a whole table of pandas; {}",
                                input_->name(),
                                kAdvice));
    }
    return absl::OkStatus();
  }

  // It may be longer than the sample.
  absl::Status FillFirstObject() {
    while (!(input_->at_end() && input_->text().empty())) {
      const std::string_view text = input_->text();
      const size_t end = text.find('\n');
      if (end == std::string_view::npos) {
        SKEP_RETURN_IF_ERROR(FillLine().status());
      } else if (TrimBlanks(text.substr(0, end)).empty()) {
        input_->Consume(end + 1);
        ++line_;
      } else {
        return ParseLine(text.substr(0, end), line_ + 1).status();
      }
    }
    return absl::OkStatus();
  }

  // Reads more of a line that is not complete.
  absl::StatusOr<bool> FillLine() {
    if (!input_->full()) return input_->Fill();
    return InputError(Line(line_ + 1),
                      fmt::format("the line is longer than the limit of {} MiB; each line must "
                                  "hold one object (`jq -c '.[]'` converts an array)",
                                  kMaxRowBytes >> 20));
  }

  absl::StatusOr<JsonValue> ParseLine(std::string_view text, int64_t line) const {
    absl::StatusOr<JsonValue> value = format::ParseJson(text, kMaxJsonValues);
    if (!value.ok()) {
      auto extended = format::ParseJson(QuoteNonFinite(text), kMaxJsonValues);
      if (extended.ok()) value = std::move(extended);
    }
    if (value.ok() && value->kind == JsonValue::Kind::kObject) return value;
    if (!IsValidUtf8(text)) {
      return InputError(Line(line), "not valid UTF-8; give --encoding, for example windows-1252");
    }
    if (ReasonOf(value.status()) == ErrorReason::kNotSupported)
      return InputError(Line(line), MessageOf(value.status()));
    return InputError(
        Line(line),
        (value.ok() ? "not a JSON object" : MessageOf(value.status())) +
            "; each line must hold one object, whole (`jq -c '.[]'` converts an array, "
            "and `jq -c .` indented objects)");
  }

  // The objects that have been read so far, up to the first bad line, without consuming them.
  std::vector<JsonValue> ParseSample() const {
    std::vector<JsonValue> objects;
    const std::string_view text = input_->text();
    for (const std::string_view line : SplitText(text.substr(0, text.rfind('\n') + 1), '\n')) {
      if (TrimBlanks(line).empty()) continue;
      absl::StatusOr<JsonValue> object = ParseLine(line, 0);
      if (!object.ok()) break;
      objects.push_back(*std::move(object));
    }
    return objects;
  }

  absl::Status Observe(const JsonValue& value, FieldEvidence& field) {
    if (value.kind == JsonValue::Kind::kNull) return absl::OkStatus();
    field.json_kinds |= 1 << static_cast<int>(value.kind);
    if (!value.is_nested()) field.values.Add(value);
    for (const JsonValue& child : value.children) {
      const bool is_column = &field == &*survey_;
      const std::string key = is_column ? NormalizeColumnName(child.key) : AsciiLower(child.key);
      if (is_column && key.empty())
        return InputError(
            input_->name(),
            fmt::format("the key {} has no letter or digit to name a column by; rename "
                        "it, or create the table first and give --ignore-extra-columns",
                        format::QuotedValue(child.key)));
      const size_t known = field.fields.size();
      FieldEvidence& member = field.Field(key,
                                          is_column                               ? key
                                          : value.kind == JsonValue::Kind::kArray ? field.name
                                                                                  : child.key);
      if (field.fields.size() > known && (known >= kMaxKeysOfObject || ++keys_ > kMaxKeys)) {
        return InputError(
            input_->name(),
            fmt::format("has more than {} different keys in one place, or {} in all, such as {}; "
                        "create the table first, with a map for keys that vary",
                        kMaxKeysOfObject,
                        kMaxKeys,
                        format::QuotedValue(child.key)));
      }
      if (field.fields.size() > known) member.spelling = child.key;
      if (member.spelling != child.key && !member.spelling.empty()) {
        return InputError(input_->name(),
                          fmt::format("the keys {} and {} would both be named `{}`; rename one, "
                                      "or create the table first if they mean the same",
                                      format::QuotedValue(member.spelling),
                                      format::QuotedValue(child.key),
                                      key));
      }
      SKEP_RETURN_IF_ERROR(Observe(child, member));
    }
    return absl::OkStatus();
  }

  // A missing key could mean null or unchanged.
  absl::Status CheckSameKeys() {
    std::vector<int> given;
    for (size_t i = 0; i < columns_.size(); ++i) {
      if (rows_->column(i).length() > std::ssize(lines_)) given.push_back(static_cast<int>(i));
    }
    if (given_.empty()) given_ = given;
    if (!given.empty() && given == given_) return absl::OkStatus();
    return InputError(Line(line_),
                      "its keys differ from those of the first object; in a merge, every object "
                      "needs the same keys, with null where there is no value");
  }

  // The objects of a batch have keys for the same columns with a DEFAULT.
  bool JoinsBatch(const JsonValue& object) {
    if (defaulted_.empty()) return true;
    std::vector<int> given = defaulted_;
    std::erase_if(given, [&](int column) {
      return std::ranges::none_of(object.children, [&](const JsonValue& member) {
        return members_->Find(member.key) == static_cast<size_t>(column);
      });
    });
    if (lines_.empty()) given_ = given;
    return given == given_;
  }

  absl::Status AppendObject(const JsonValue& object) {
    SKEP_RETURN_IF_ERROR(
        survey_ ? Observe(object, *survey_)
                : members_->Append(
                      object, std::ssize(lines_), values_, *rows_, [this] { return Line(line_); }));
    if (merging_) SKEP_RETURN_IF_ERROR(CheckSameKeys());
    lines_.push_back(line_);
    return absl::OkStatus();
  }

  const std::unique_ptr<TextInput> input_;
  const SourceOptions& options_;
  ValueParser values_;
  std::vector<Column> columns_;
  std::optional<JsonColumns> members_;
  std::set<int> sampled_;  // the columns of the first objects
  size_t keys_ = 0;        // that the survey has met
  int64_t widest_element_ = 0;
  bool merging_ = false;
  std::vector<int> defaulted_;
  // In a merge, the columns of the first object. Otherwise those of `defaulted_` in this batch.
  std::vector<int> given_;
  int64_t line_ = 0;  // the last one consumed
  std::optional<format::BatchBuilder> rows_;
  std::vector<int64_t> lines_;  // by row of the batch
};

}  // namespace

std::unique_ptr<RowSource> MakeJsonSource(std::unique_ptr<TextInput> input,
                                          const SourceOptions& options) {
  return ParseInParallel(std::make_unique<JsonSource>(std::move(input), options), options);
}

}  // namespace skep::ingest
