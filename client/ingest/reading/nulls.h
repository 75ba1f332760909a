#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "client/ingest/reading/reading.h"

namespace skep::ingest {

// Whether text such as "NA" or \N is read as NULL in a column that does not hold text.
bool IsWordForNull(std::string_view text);
// For such a column, given the value of --null.
inline bool IsNullValue(std::string_view text, const std::optional<std::string>& null_text) {
  if (null_text) return text == *null_text || IsBlankField(text);
  return (text.empty() || text[0] <= ' ' || text.back() <= ' ' ||
          (text.size() <= 4 && (text[0] < '0' || text[0] > '9'))) &&
         IsWordForNull(text);
}

// Whether it is \N and then only empty fields, as skepctl prints a row of NULLs.
bool IsRowOfNulls(Fields fields, const FieldForm* forms);

// NullRule's spellings in the earlier files of a load, which may be parts of one export.
struct EarlierNulls {
  uint16_t in_typed = 0;
  uint16_t taken_for_text = 0;  // in files that had no evidence
  uint16_t taken_for_null = 0;
};

// Decides which fields of string columns are NULL. The other columns show how the writer spells it.
// The arguments must outlive it. Thread-compatible.
class NullRule {
 public:
  NullRule(const Reading& reading, const SourceOptions& options);

  // Learns from a field of the sample. `typed`: its column does not hold text.
  void Observe(std::string_view field, FieldForm form, bool typed);
  // After the sample: takes the evidence of earlier files, if this one has none.
  void Follow(const EarlierNulls& earlier);
  // At the end of the file. Fails if it shows that an earlier one was misread.
  absl::Status Finish(const std::string& name, EarlierNulls& earlier) const;
  // Whether NULL is written \N, so that an empty field is a string.
  bool marks_nulls() const { return !(nulls_ & kEmpty) && (nulls_ & kMarker); }
  bool spells_nulls() const { return nulls_ == kWord; }
  bool AgreesWith(const NullRule& other) const {
    return in_typed_ == other.in_typed_ && in_text_ == other.in_text_;
  }

  // A quick test that most fields fail.
  bool MayBeNull(std::string_view field) const {
    return field.size() <= longest_ &&
           (field.empty() || field[0] == first_ || std::ranges::count("Nn#\\", field[0]) > 0);
  }
  // The result holds for a column of text. Fails if the field has two readings, or shows that
  // earlier ones had another.
  absl::StatusOr<bool> IsNull(std::string_view field, FieldForm form, bool typed);

 private:
  // Sets of spellings. The further bits are the other words for NULL.
  enum Spelling : uint16_t { kEmpty = 1, kMarker = 2, kWord = 4, kEmptyString = 1 << 8 };

  static uint16_t SpellingOf(std::string_view field, FieldForm form);
  void Decide();
  absl::Status InDoubt(uint16_t spellings) const;

  const Reading& reading_;
  const SourceOptions& options_;
  size_t longest_;
  char first_;             // of the text that --null gives
  uint16_t in_typed_ = 0;  // what the columns have
  uint16_t in_text_ = 0;
  uint16_t nulls_ = 0;     // what is NULL in columns of text
  uint16_t doubtful_ = 0;  // what may be either
};

}  // namespace skep::ingest
