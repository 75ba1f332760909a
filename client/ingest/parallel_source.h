#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "client/ingest/row_source.h"
#include "storage/base/status_macros.h"

namespace skep::ingest {

// A source of text whose later lines can be given to copies of it.
class TextSource : public RowSource {
 public:
  virtual TextInput& input() = 0;
  // The part of the input's text that a copy may get.
  virtual std::string_view RowText() { return input().text(); }
  // How many have been consumed.
  virtual int64_t lines() const = 0;
  // Consumes the `bytes` of text that `fork` has parsed, or returns false if they must be parsed
  // here.
  virtual bool Absorb(const TextSource& fork, size_t bytes) = 0;

  // After Start: a source that reads `input` as this one would if it came next, and counts its
  // lines from the first. `options` must outlive it. Thread-safe.
  virtual std::unique_ptr<TextSource> Fork(std::unique_ptr<TextInput> input,
                                           const SourceOptions& options) const = 0;
  // Whether `fork` has learned nothing that bears on later lines.
  virtual bool AgreesWith(const TextSource& fork) const = 0;

  // Only begins it. From then on Next adds the values to `survey()`, and returns no columns.
  absl::Status Survey(FieldEvidence& table) final {
    survey_ = table;
    SKEP_ASSIGN_OR_RETURN(const std::vector<Column> columns, table.Columns());
    return Start({.columns = columns, .data_columns = columns.size()});
  }
  const std::optional<FieldEvidence>& survey() const { return survey_; }

 protected:
  std::optional<FieldEvidence> survey_;
};

// Returns the rows, errors and warnings of `source`, but parses on all cores. The text is cut at
// line breaks and given to forks. If a fork fails, warns, learns something or ends within a row,
// its work and that of the later ones is dropped, and `source` itself goes on from there.
std::unique_ptr<RowSource> ParseInParallel(std::unique_ptr<TextSource> source,
                                           const SourceOptions& options);

}  // namespace skep::ingest
