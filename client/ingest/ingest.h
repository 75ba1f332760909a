#pragma once

// Writes the rows of files or a stream to a table.

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/ingest/input_options.h"
#include "skep/session.h"
#include "storage/base/clock.h"
#include "storage/fs/file_system.h"

namespace skep::ingest {

struct IngestProgress {
  int64_t rows = 0;            // written by this run, committed or not
  int64_t committed_rows = 0;  // of `rows`
  int64_t skipped_rows = 0;    // committed by an earlier run of the same source
  int64_t transactions = 0;
  int64_t bytes_read = 0;
};

struct IngestOptions {
  TableName table;
  std::string partition;            // canonical name; empty: each row's values choose it
  std::vector<std::string> inputs;  // absolute paths, or "-" for standard input; at least one
  InputOptions input;

  // If the table does not exist, it is created like this, with the columns of the first input.
  // `partition_columns` need only names.
  std::optional<client::TableSpec> create;
  bool overwrite = false;  // needs a single transaction
  // Commit when a transaction has this many rows, or this long after its first row.
  int64_t commit_rows = INT64_MAX;
  std::optional<std::chrono::milliseconds> commit_interval;
  // If set, the position is committed with the rows, and rows before it are skipped.
  std::string source;
  bool dry_run = false;  // parse everything and change nothing

  // Called with the inferred table before it is created.
  std::function<void(const client::TableSpec&)> on_create;
  // Called at least ten times a second while rows or a pipe are awaited. An error aborts the open
  // transaction and ends the ingest.
  std::function<absl::Status(const IngestProgress&)> on_progress;
};

// Errors: those of the inputs and of TableWriter. Their messages say how many rows were committed.
absl::StatusOr<IngestProgress> Ingest(client::Session& session,
                                      fs::FileSystem& fs,
                                      const Clock& clock,
                                      const IngestOptions& options);

}  // namespace skep::ingest
