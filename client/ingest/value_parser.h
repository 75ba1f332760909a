#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "client/ingest/reading/column_types.h"
#include "client/ingest/reading/nulls.h"
#include "client/ingest/row_source.h"
#include "storage/format/column_builder.h"
#include "storage/format/text/json_value.h"
#include "storage/format/value_text.h"

namespace skep::ingest {

// In a JSON line, or in a CSV field that holds JSON.
inline constexpr size_t kMaxJsonValues = 4'000'000;

// Turns the text of one input into values. Thread-compatible.
class ValueParser {
 public:
  explicit ValueParser(const SourceOptions& options);
  ValueParser(const ValueParser&) = delete;
  ValueParser& operator=(const ValueParser&) = delete;

  // Takes over all that `other` was told and has learned.
  void ContinueFrom(const ValueParser& other);
  void Select(size_t column) { conventions_.Select(column); }
  void DoubtDecimalPoint() { conventions_.DoubtDecimalPoint(); }
  void LearnNothing() { conventions_.LearnNothing(); }
  bool AgreesWith(const ValueParser& other) const {
    return conventions_.AgreesWith(other.conventions_);
  }

  // The default is kText. With kDetect, text that may be encoded is refused. Warnings name `input`.
  void SetBinaryEncoding(BinaryEncoding encoding, const std::string& input);
  // `sample` has the first values of each column, unless it holds text.
  void Start(const LoadState& load, const std::vector<ValueEvidence>& sample);

  // Errors of these: kValueOutOfRange, with a message that does not name the place.
  absl::Status AppendField(std::string_view text, format::ColumnBuilder& out);
  absl::Status AppendPrimitive(std::string_view text, format::ColumnBuilder& out);  // never null
  absl::Status AppendJson(const format::JsonValue& value, format::ColumnBuilder& out);

 private:
  enum class Doubt { kNestedBytes, kRoundedNumber };

  void WarnOnce(Doubt doubt, std::string_view message);
  absl::Status CheckSpelling(std::string_view text, const HiveType& type) const;
  absl::Status AppendNested(std::string_view text, format::ColumnBuilder& out);
  absl::Status AppendBinary(std::string_view text, format::ColumnBuilder& out);

  const std::optional<std::string> null_text_;
  const format::JsonRules json_rules_;
  const Warnings warn_;
  BinaryEncoding binary_ = BinaryEncoding::kText;
  std::string input_;  // its name
  std::set<Doubt> warned_;
  Conventions conventions_;
  bool keeps_spellings_ = false;
};

}  // namespace skep::ingest
