#include "client/ingest/reading/nulls.h"

#include <algorithm>
#include <bit>

#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/format/value_text.h"
#include "storage/model/errors.h"

namespace skep::ingest {
namespace {

// In the order of NullRule's bits.
constexpr std::string_view kNullSpellings[] = {
    "", kNullMarker, "NULL", "null", "NA", "N/A", "#N/A", "None"};
constexpr uint16_t kAllWords = 0xFC;

}  // namespace

bool IsWordForNull(std::string_view text) {
  text = TrimBlanks(text);
  return text == kNullMarker || (text.size() <= 4 && !text.starts_with('\\') &&
                                 std::ranges::any_of(kNullSpellings, [&](auto word) {
                                   return AsciiEqualsIgnoreCase(text, word);
                                 }));
}

bool IsRowOfNulls(Fields fields, const FieldForm* forms) {
  return fields[0] == kNullMarker &&
         std::ranges::all_of(fields.subspan(1), &std::string_view::empty) && AreBare(fields, forms);
}

NullRule::NullRule(const Reading& reading, const SourceOptions& options)
    : reading_(reading),
      options_(options),
      longest_(std::max<size_t>(4, options.null_text.value_or("").size())),
      first_(options.null_text.value_or("").c_str()[0]) {
  Decide();
}

uint16_t NullRule::SpellingOf(std::string_view field, FieldForm form) {
  // bcp writes the empty string as a zero byte.
  if (form == FieldForm::kBare ? field == std::string_view("\0", 1) : field.empty())
    return kEmptyString;
  const auto* const found = std::ranges::find(kNullSpellings, field);
  if (form != FieldForm::kBare || found == std::end(kNullSpellings)) return 0;
  return 1 << (found - kNullSpellings);
}

void NullRule::Observe(std::string_view field, FieldForm form, bool typed) {
  uint16_t& seen = typed ? in_typed_ : in_text_;
  const uint16_t spelling = SpellingOf(field, form);
  if ((spelling & ~seen) == 0) return;
  seen |= spelling;
  Decide();
}

void NullRule::Decide() {
  const uint16_t words = in_typed_ & kAllWords;
  const bool quotes_empty = in_text_ & kEmptyString;
  const bool may_mark = reading_.has_tabs() && !(quotes_empty && reading_.first_row.size() == 1);
  nulls_ = kEmpty | kMarker;
  doubtful_ = 0;
  if (options_.null_text || options_.empty_as_null) {
    if (options_.null_text) nulls_ = SpellingOf(*options_.null_text, FieldForm::kBare);
  } else if (in_typed_ & kEmpty) {
    nulls_ = kEmpty | (in_typed_ & kMarker);
    doubtful_ = words;
  } else if (reading_.is_hive_text() || (in_typed_ & kMarker) ||
             (may_mark && (in_text_ & kMarker))) {
    nulls_ = kMarker;
    doubtful_ = words;
  } else if (reading_.from_sqlcmd || (in_typed_ & kWord) ||
             (reading_.from_client && (in_text_ & kWord))) {
    nulls_ = kWord;
    doubtful_ = words & ~kWord;
  } else {
    // Only the strings have any of the spellings. Dumps of databases write the empty string bare.
    const bool is_dump = reading_.from_client ||
                         (!reading_.header && reading_.has_tabs() && reading_.bare_line_feeds);
    doubtful_ = reading_.quotes_all ? kAllWords : words;
    if (!reading_.is_plain() && !quotes_empty) doubtful_ |= kWord;
    if ((is_dump && !quotes_empty) || (in_text_ & kMarker)) doubtful_ |= kEmpty;
  }
}

absl::Status NullRule::InDoubt(uint16_t spellings) const {
  const uint16_t others = (in_typed_ | in_text_) & (kMarker | kAllWords);
  const uint16_t usual = reading_.from_client ? kWord : kMarker;
  const std::string_view word =
      kNullSpellings[std::countr_zero<uint16_t>(spellings & ~kEmpty ? spellings & ~kEmpty
                                                : others            ? others
                                                                    : usual)];
  return MakeError(
      ErrorReason::kValueOutOfRange,
      fmt::format("the string columns have {0}, which can be NULL or that text; give --null "
                  "{1}{2}{1} if NULL is written so, or {3} if it is an empty field",
                  format::QuotedValue(kNullSpellings[std::countr_zero(spellings)]),
                  word[0] == '\\' || word[0] == '#' ? "'" : "",
                  word,
                  in_typed_ & others ? "--empty-as-null" : "--null ''"));
}

void NullRule::Follow(const EarlierNulls& earlier) {
  if (in_typed_ == 0 && !(in_text_ & kMarker)) in_typed_ = earlier.in_typed;
  Decide();
}

absl::Status NullRule::Finish(const std::string& name, EarlierNulls& earlier) const {
  if (in_typed_ == 0) {
    earlier.taken_for_text |= in_text_ & ~nulls_;
    earlier.taken_for_null |= in_text_ & nulls_;
    return absl::OkStatus();
  }
  earlier.in_typed = in_typed_;
  const uint16_t doubt =
      ((earlier.taken_for_text & nulls_) | (earlier.taken_for_null & ~nulls_)) & ~kEmptyString;
  return doubt == 0 ? absl::OkStatus() : Annotate(InDoubt(doubt), "the files before " + name);
}

absl::StatusOr<bool> NullRule::IsNull(std::string_view field, FieldForm form, bool typed) {
  const uint16_t spelling = SpellingOf(field, form);
  if (spelling == 0 && form == FieldForm::kBare) return field == options_.null_text;
  const uint16_t nulls = nulls_, earlier = in_text_;
  Observe(field, form, typed);
  const uint16_t late = earlier == in_text_ && nulls == nulls_ ? 0 : (nulls ^ nulls_) & earlier;
  if (const uint16_t doubt =
          late | (doubtful_ & in_text_ & (typed ? in_typed_ & spelling : spelling))) {
    return InDoubt(doubt);
  }
  const bool may_be_quoted = field.empty() || field == kNullMarker;
  // A program that writes the word without quotes quotes only the string.
  if (options_.null_text && !may_be_quoted)
    return field == *options_.null_text &&
           (form == FieldForm::kBare || !((in_typed_ | in_text_) & nulls_));
  if (form == FieldForm::kBare) return (nulls_ & spelling) != 0;
  return may_be_quoted &&
         (reading_.quotes_all || (options_.empty_as_null && form == FieldForm::kQuoted)) &&
         (nulls_ & SpellingOf(field, FieldForm::kBare)) != 0;
}

}  // namespace skep::ingest
