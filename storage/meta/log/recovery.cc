#include "storage/meta/log/recovery.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/meta/log/segment.h"
#include "storage/model/errors.h"

namespace skep::meta {
namespace {

constexpr size_t kEffectsAtOnce = 4096;

absl::StatusOr<std::string> ReadFront(fs::FileSystem& fs, const std::string& path, int64_t limit) {
  SKEP_ASSIGN_OR_RETURN(const std::unique_ptr<fs::RandomAccessFile> file, fs.OpenForRead(path));
  std::string bytes(static_cast<size_t>(std::min(limit, file->size())), '\0');
  SKEP_RETURN_IF_ERROR(file->ReadAt(0, static_cast<int64_t>(bytes.size()), bytes.data()));
  return bytes;
}

absl::Status OfAnotherStore(const std::string& path) {
  return MakeError(
      ErrorReason::kCorruptStore,
      fmt::format("{} belongs to a different store than the tables beside it; move it away if they "
                  "were put here on purpose, otherwise restore the original tables",
                  Printable(path)),
      {{"path", path}});
}

absl::Status LogIsMissing(const std::string& store_path) {
  const std::string mark = OpenMarkPath(store_path);
  return MakeError(ErrorReason::kCorruptStore,
                   fmt::format("the log of store {} is missing, and the store was not stopped "
                               "cleanly: its newest write batches are in no other file; restore "
                               "{}-log.<number>, or remove {} to continue without them",
                               Printable(store_path),
                               Printable(store_path),
                               Printable(mark)),
                   {{"path", mark}});
}

absl::Status SegmentIsMissing(const std::string& store_path, uint64_t number) {
  const std::string path = SegmentPath(store_path, number);
  return MakeError(ErrorReason::kCorruptStore,
                   fmt::format("{} is missing, and with it the store's newest write batches; "
                               "restore it, or remove {} to continue without them",
                               Printable(path),
                               Printable(OpenMarkPath(store_path))),
                   {{"path", path}});
}

absl::Status DoesNotFollow(const std::string& path, const RecordHeader& header, CommitSeq last) {
  return MakeError(ErrorReason::kCorruptStore,
                   fmt::format("{} starts after write batch {}, but the tables and the earlier log "
                               "end at write batch {}; if the tables were restored from a backup, "
                               "move the log files away, otherwise restore the missing files",
                               Printable(path),
                               header.before.value(),
                               last.value()),
                   {{"path", path}, {"seq", last.ToString()}});
}

// The same refusal, with the place that it speaks of.
absl::Status At(const std::string& path, int64_t offset, const absl::Status& status) {
  ErrorMetadata metadata = MetadataOf(status);
  metadata["path"] = path;
  metadata["offset"] = std::to_string(offset);
  return MakeError(ReasonOf(status),
                   fmt::format("{}, offset {}: {}", Printable(path), offset, MessageOf(status)),
                   metadata);
}

// The start goes on: a unit that the power tore was never answered. One that rotted was, and its
// bytes go with the file, so this line is all that is left of it.
void WarnOfBrokenTail(const std::string& path,
                      std::string_view bytes,
                      const SegmentHeader& header,
                      const std::vector<ScannedRecord>& records,
                      CommitSeq last) {
  const std::optional<BrokenTail> tail = FindBrokenTail(bytes, header, records, last);
  if (!tail) return;
  Log(LogLevel::kWarn,
      "store.log_torn",
      {{"path", path},
       {"offset", tail->offset},
       {"bytes_not_zero", tail->bytes_not_zero},
       {"after_seq", last.value()},
       {"message",
        "the last write batch is incomplete and is skipped: power was lost while it was written, "
        "or the file was damaged later"}});
}

// Takes the units that the tables lack.
class Replay {
 public:
  Replay(SqliteStore& tables, CommitSeq last) : tables_(tables), last_(last) {}

  absl::Status Take(const ScannedRecord& record, uint32_t schema, const std::string& path) {
    if (record.header.seq <= last_) return absl::OkStatus();
    if (record.header.before != last_) return DoesNotFollow(path, record.header, last_);
    if (const absl::Status status = DecodeBody(record.header, record.body, effects_, schema);
        !status.ok()) {
      return At(path, record.offset, status);
    }
    last_ = record.header.seq;
    ++units_;
    return effects_.size() < kEffectsAtOnce ? absl::OkStatus() : Apply();
  }
  absl::Status Apply() {
    SKEP_RETURN_IF_ERROR(tables_.Append(effects_));
    effects_.clear();
    return absl::OkStatus();
  }
  int64_t units() const { return units_; }
  CommitSeq last() const { return last_; }

 private:
  SqliteStore& tables_;
  CommitSeq last_;
  Effects effects_;
  int64_t units_ = 0;
};

// What a segment says of those around it.
struct Link {
  uint64_t number = 0;
  bool first = false;  // of its log
  bool empty = true;
  bool goes_on = false;  // in the next one
};

// Every unit was in some segment when the log was last written. A later segment with records shows
// by its sequences whether something is missing before it; this is about the rest. While the mark
// says that the log is open, the oldest segment with units in use has records or is the first one
// (SegmentLog::Release), and one that is ended has a successor (SegmentLog::Switch).
absl::Status CheckLinks(fs::FileSystem& fs,
                        const std::string& store_path,
                        std::vector<Link> links) {
  const absl::Status marked = fs.Stat(OpenMarkPath(store_path)).status();
  if (absl::IsNotFound(marked))
    return absl::OkStatus();  // it was being removed: all is in the tables
  SKEP_RETURN_IF_ERROR(marked);
  // A log begins when all before it is in the tables.
  const auto first =
      std::find_if(links.rbegin(), links.rend(), [](const Link& link) { return link.first; });
  if (first != links.rend()) links.erase(links.begin(), std::prev(first.base()));
  if (!links.empty() && links.front().empty && !links.front().first) {
    return SegmentIsMissing(store_path, links.front().number - 1);
  }
  bool records_behind = false;
  for (size_t i = links.size(); i-- > 0;) {
    const Link& link = links[i];
    const bool followed = i + 1 < links.size() && links[i + 1].number == link.number + 1;
    if (link.goes_on && !followed && !records_behind) {
      return SegmentIsMissing(store_path, link.number + 1);
    }
    records_behind |= !link.empty;
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckSegments(fs::FileSystem& fs, const std::string& store_path) {
  SKEP_ASSIGN_OR_RETURN(const std::vector<SegmentFile> segments, ListSegments(fs, store_path));
  if (segments.empty()) {
    const absl::Status marked = fs.Stat(OpenMarkPath(store_path)).status();
    return marked.ok()                ? LogIsMissing(store_path)
           : absl::IsNotFound(marked) ? absl::OkStatus()
                                      : marked;
  }
  for (const SegmentFile& segment : segments) {
    const absl::StatusOr<std::string> front = ReadFront(fs, segment.path, kSegmentHeaderSize);
    if (!front.ok()) return StoreError(front.status());
    SKEP_RETURN_IF_ERROR(DecodeSegmentHeader(*front, segment.path).status());
  }
  return absl::OkStatus();
}

absl::StatusOr<uint64_t> RecoverLog(fs::FileSystem& fs,
                                    const std::string& store_path,
                                    SqliteStore& tables) {
  SKEP_ASSIGN_OR_RETURN(const std::vector<SegmentFile> segments, ListSegments(fs, store_path));
  const uint64_t store_id = tables.id();
  SKEP_ASSIGN_OR_RETURN(const CommitSeq sequence, tables.Sequence());
  Replay replay(tables, sequence);
  std::vector<Link> links;
  for (const SegmentFile& segment : segments) {
    const absl::StatusOr<std::string> bytes = ReadFront(fs, segment.path, INT64_MAX);
    if (!bytes.ok()) return StoreError(bytes.status());
    SKEP_ASSIGN_OR_RETURN(const SegmentHeader header, DecodeSegmentHeader(*bytes, segment.path));
    if (header.store_id != store_id) return OfAnotherStore(segment.path);
    SKEP_ASSIGN_OR_RETURN(const std::vector<ScannedRecord> records,
                          ScanSegment(*bytes, header, segment.path));
    links.push_back({segment.number,
                     header.first,
                     records.empty(),
                     !records.empty() && records.back().header.ends_segment()});
    for (const ScannedRecord& record : records) {
      SKEP_RETURN_IF_ERROR(replay.Take(record, header.schema, segment.path));
    }
    SKEP_RETURN_IF_ERROR(replay.Apply());
    WarnOfBrokenTail(segment.path,
                     *bytes,
                     header,
                     records,
                     records.empty() ? replay.last() : records.back().header.seq);
  }
  const uint64_t highest = links.empty() ? 0 : links.back().number;
  SKEP_RETURN_IF_ERROR(CheckLinks(fs, store_path, std::move(links)));
  if (replay.units() > 0) {
    Log(LogLevel::kInfo,
        "store.log_replayed",
        {{"path", store_path}, {"units", replay.units()}, {"seq", replay.last().value()}});
  }
  return highest;
}

absl::StatusOr<RecoveredTables> OpenTablesAfterLog(fs::FileSystem& fs,
                                                   const SqliteOptions& options) {
  SKEP_ASSIGN_OR_RETURN(LockFile lock, SqliteStore::Lock(options));
  SKEP_RETURN_IF_ERROR(CheckSegments(fs, options.path));
  RecoveredTables recovered;
  SKEP_ASSIGN_OR_RETURN(recovered.tables, SqliteStore::OpenLocked(options, std::move(lock)));
  SKEP_ASSIGN_OR_RETURN(recovered.highest_segment, RecoverLog(fs, options.path, *recovered.tables));
  if (recovered.highest_segment != 0) {
    // Durable in the tables by now, so the log may go.
    SKEP_RETURN_IF_ERROR(StoreError(RemoveSegments(fs, options.path)));
  }
  return recovered;
}

}  // namespace skep::meta
