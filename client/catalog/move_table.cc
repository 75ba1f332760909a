#include "client/catalog/move_table.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "client/catalog/directory_mirror.h"
#include "client/session/definitions.h"
#include "client/session/session_impl.h"
#include "client/session/table_wire.h"
#include "client/session/transaction_core.h"
#include "client/table/warehouse_check.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/table_wire.h"
#include "storage/acid/names.h"
#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/permissions.h"
#include "storage/fs/root_markers.h"
#include "storage/model/attachment_keys.h"
#include "storage/model/errors.h"
#include "storage/model/properties/file_ownership.h"
#include "storage/table/inspect/unregistered_tables.h"
#include "storage/table/partition_walk.h"
#include "storage/table/record/file_verifier.h"

namespace skep::client {
namespace {

constexpr int kMaxRounds = 5;
// Short, because the lock of a mover that is killed blocks the table for this long.
constexpr std::chrono::seconds kLease(30);

class TableMover {
 public:
  TableMover(Session& session, fs::FileSystem& fs, const MoveOptions& options)
      : session_(session), fs_(fs), options_(options) {
    wire::ToProto(options.table, request_.mutable_table());
    request_.set_from(options.from);
    request_.set_to(options.to);
  }

  absl::StatusOr<MovedTable> Run() {
    SKEP_RETURN_IF_ERROR(Plan());
    for (const auto& one : plan_.directories())
      if (!source_missing_) SKEP_RETURN_IF_ERROR(CheckReadersCanStay(fs_, one.from(), one.to()));
    if (plan_.directories().empty() || options_.dry_run) return Result();
    SKEP_RETURN_IF_ERROR(NoteDestinations());
    if (!source_missing_) SKEP_RETURN_IF_ERROR(CopyWhileInUse());
    SKEP_RETURN_IF_ERROR(Lock(LockMode::kExclusive));
    for (int round = 0; round < kMaxRounds; ++round) {
      SKEP_ASSIGN_OR_RETURN(const bool switched, CopyRestAndSwitch());
      if (!switched) continue;
      // The table has moved either way.
      for (auto& [from, mirror] : mirrors_) mirror.RemoveSeal().IgnoreError();
      txn_->Commit().IgnoreError();
      return Result();
    }
    return Refuse("its files keep changing; stop the programs that write them");
  }

 private:
  struct Recorded {
    std::string partition;
    int64_t size = 0;
    std::optional<uint32_t> checksum;
  };

  absl::Status Refuse(const std::string& why) const {
    return MakeError(ErrorReason::kOperationNotAllowed,
                     "cannot move " + options_.table.ToString() + ": " + why,
                     {{"table", options_.table.ToString()}, {"operation", "move"}});
  }

  // Either lock keeps another move from making the destination the table's location.
  absl::Status Lock(LockMode mode) {
    BeginOptions begin{.lease = kLease, .lock_options = options_.lock};
    begin.locks = {{options_.table.database, options_.table.table, "", mode}};
    begin.single_statement = true;
    SKEP_ASSIGN_OR_RETURN(txn_, session_.Begin(begin));
    // A copy may take hours, and must not hold up the cleaning of any table.
    v1::GetValidWriteIdsRequest no_tables;
    no_tables.set_txn_id(txn_->id().value());
    no_tables.set_names_all(true);
    return session_.impl().Call(std::move(no_tables)).status();
  }

  absl::Status Plan() {
    SKEP_ASSIGN_OR_RETURN(plan_, session_.impl().Call(request_));
    SKEP_ASSIGN_OR_RETURN(table_, TableInfoFromProto(plan_.table()));
    std::vector<std::string> sources;
    std::map<std::string, DirectoryMirror> before = std::exchange(mirrors_, {});
    const std::string owner = "table " + table_.id.ToString();
    for (const auto& directory : plan_.directories()) {
      sources.push_back(directory.from());
      auto known = before.extract(directory.from());
      if (!known.empty() && known.mapped().options().owner == owner) {
        mirrors_.insert(std::move(known));
        continue;
      }
      DirectoryMirror::Options mirror{
          .from = directory.from(),
          .to = directory.to(),
          .owner = owner,
          .may_discard = [this](const std::string& name) { return CheckSourceHas(name); }};
      const auto poll = [this] { return txn_->core()->CheckLease(); };
      mirrors_.try_emplace(directory.from(), fs_, std::move(mirror), poll);
    }
    SKEP_RETURN_IF_ERROR(CheckDestinations());
    return CheckSources(sources);
  }

  absl::Status CheckDestinations() {
    std::vector<std::string> destinations;
    for (const auto& directory : plan_.directories()) destinations.push_back(directory.to());
    SKEP_RETURN_IF_ERROR(CheckWarehouse(session_, fs_, destinations));
    return destinations.empty()
               ? absl::OkStatus()
               : table::UnregisteredTables(fs_).CheckMayHoldDeltas(destinations[0]);
  }

  // So that an erasure finds the copy of a move that is never finished. What is there already may
  // be anyone's.
  absl::Status NoteDestinations() {
    for (const auto& directory : plan_.directories()) {
      const std::string& to = directory.to();
      const auto present = fs::ListOrEmpty(fs_, to);
      if (!present.ok() || !present->empty()) continue;
      const std::string key = kMoveAttachment + std::to_string(Crc32c(to));
      SKEP_RETURN_IF_ERROR(SetAttachment(session_, options_.table, key, to));
    }
    return absl::OkStatus();
  }

  absl::Status CheckSources(const std::vector<std::string>& sources) {
    absl::Status found = CheckWarehouse(session_, fs_, sources);
    for (size_t i = 0; i < sources.size() && found.ok(); ++i) found = fs_.Stat(sources[i]).status();
    source_missing_ = absl::IsNotFound(found) || fs::IsUnrecognizedRoot(found);
    if (!source_missing_) SKEP_RETURN_IF_ERROR(found);
    if (source_missing_ && !IsTransactional(table_.kind)) {
      return Refuse(MessageOf(found) +
                    ". No files are recorded for an external table, so a copy cannot be verified "
                    "without it; " +
                    (table_.partitioned()
                         ? "drop the table with `skepctl drop table`, which keeps the files, and "
                           "create it again at the new location"
                         : "ALTER TABLE ... SET LOCATION switches without a check"));
    }
    if (source_missing_ && absl::IsNotFound(fs_.Stat(plan_.directories(0).to()).status()))
      return Annotate(found, "there is neither the table nor a copy");
    for (const std::string& source : sources) {
      if (!fs_.Stat(fs::JoinPath(source, "_spark_metadata")).ok()) continue;
      return Refuse("Spark's _spark_metadata holds absolute paths; copy it with Spark");
    }
    return absl::OkStatus();
  }

  absl::Status CopyWhileInUse() {
    SKEP_RETURN_IF_ERROR(Lock(LockMode::kSharedRead));
    SKEP_RETURN_IF_ERROR(Plan());
    SKEP_RETURN_IF_ERROR(LoadRecords());
    for (auto& [from, mirror] : mirrors_) {
      // The second pass takes what was written during the first, so that the lock is short.
      SKEP_ASSIGN_OR_RETURN(const bool equal, mirror.Update());
      if (!equal) SKEP_RETURN_IF_ERROR(mirror.Update().status());
    }
    SKEP_RETURN_IF_ERROR(CompareWithOwnChecksums());
    return txn_->Commit();
  }

  // Returns false if the table has changed meanwhile.
  absl::StatusOr<bool> CopyRestAndSwitch() {
    SKEP_RETURN_IF_ERROR(Plan());
    if (mirrors_.empty()) return true;
    SKEP_RETURN_IF_ERROR(LoadRecords());
    for (auto& [from, mirror] : mirrors_) {
      if (source_missing_) {
        SKEP_RETURN_IF_ERROR(mirror.ReadCopy());
        continue;
      }
      SKEP_ASSIGN_OR_RETURN(const bool equal, mirror.Update());
      // Other engines write external tables without a lock.
      if (mirror.incomplete() || (!equal && !IsTransactional(table_.kind))) return false;
    }
    return VerifyAndSwitch();
  }

  absl::StatusOr<bool> VerifyAndSwitch() {
    SKEP_RETURN_IF_ERROR(CompareWithRecords());
    if (source_missing_) SKEP_RETURN_IF_ERROR(CheckRestOfCopy());
    SKEP_RETURN_IF_ERROR(CompareWithOwnChecksums());
    SKEP_RETURN_IF_ERROR(CheckDestinations());
    // A claim that outlived the switch would let a move on a restored store delete later writes.
    for (auto& [from, mirror] : mirrors_) SKEP_RETURN_IF_ERROR(mirror.Seal());
    v1::MoveTableRequest request;
    *request.mutable_move() = request_;
    request.set_txn_id(txn_->id().value());
    request.set_version(plan_.version());
    SKEP_ASSIGN_OR_RETURN(const auto reply, session_.impl().Call(std::move(request)));
    return reply.moved();
  }

  absl::Status LoadRecords() {
    constexpr size_t kPartitionsPerCall = 1000;
    recorded_.clear();
    recorded_directories_.clear();
    whole_partitions_.clear();
    if (!IsTransactional(table_.kind)) return absl::OkStatus();
    std::vector<std::string> partitions = {""};
    if (table_.partitioned()) {
      SKEP_ASSIGN_OR_RETURN(partitions, txn_->core()->ListCommittedPartitions(table_.name));
    }
    for (std::span<const std::string> rest = partitions; !rest.empty();) {
      const auto asked = rest.first(std::min(rest.size(), kPartitionsPerCall));
      SKEP_ASSIGN_OR_RETURN(const std::vector<FileRecord> records,
                            txn_->core()->GetFiles(table_.id, {asked.begin(), asked.end()}));
      for (const FileRecord& record : records) SKEP_RETURN_IF_ERROR(AddRecord(record));
      rest = rest.subspan(records.size());
    }
    return absl::OkStatus();
  }

  absl::Status AddRecord(const FileRecord& record) {
    if (source_missing_ && !record.unrecorded.empty()) {
      return Refuse(Printable(table_.location) +
                    " is missing, and not all its files are recorded, so the copy cannot be "
                    "verified; put the directory back");
    }
    const std::string prefix = record.partition.empty() ? "" : record.partition + "/";
    for (const auto& [path, size] : record.files) {
      if (path.ends_with('/')) {
        recorded_directories_.insert(prefix + path.substr(0, path.size() - 1));
      } else {
        recorded_[prefix + path] = {record.partition, size, FindChecksum(record.checksums, path)};
      }
    }
    return absl::OkStatus();
  }

  // A transactional table has one directory.
  absl::Status CompareWithRecords() {
    const DirectoryMirror& mirror = mirrors_.begin()->second;
    for (const auto& [name, expected] : recorded_) {
      const auto& [partition, size, checksum] = expected;
      const std::string copy = fs::JoinPath(mirror.options().to, name);
      const auto file = mirror.files().find(name);
      const bool present = file != mirror.files().end() && file->second.size >= size;
      if (present &&
          (!checksum || (file->second.size == size && file->second.checksum == *checksum)))
        continue;
      // The copy equals the source, so the error belongs to the source.
      if (!source_missing_) {
        SKEP_RETURN_IF_ERROR(CheckSourceHas(name));
      } else if (present && checksum) {
        SKEP_RETURN_IF_ERROR(fs::VerifyChecksum(fs_, copy, {size, *checksum}));
      } else {
        return Refuse(Printable(copy) + " is missing or too short, and " +
                      Printable(table_.location) + " is not there to copy it from");
      }
    }
    return absl::OkStatus();
  }

  // What CompareWithRecords leaves to the comparison with the source.
  absl::Status CheckRestOfCopy() const {
    const DirectoryMirror& mirror = mirrors_.begin()->second;
    for (const std::string& name : recorded_directories_) {
      const std::string path = fs::JoinPath(mirror.options().to, name);
      const absl::Status found = fs_.Stat(path).status();
      if (absl::IsNotFound(found)) return Refuse(Printable(path) + " is missing; put it back");
      SKEP_RETURN_IF_ERROR(found);
    }
    for (const auto& [name, file] : mirror.files()) {
      if (recorded_.contains(name) || file.size == 0 || name.ends_with("_flush_length") ||
          std::ranges::any_of(SplitText(name, '/'), acid::IsHiddenName))
        continue;
      return Refuse(Printable(fs::JoinPath(mirror.options().to, name)) +
                    " is not a committed file of the table; move it away, with its base or delta "
                    "if that has no other files");
    }
    return absl::OkStatus();
  }

  // Skep's ORC and Parquet files hold their own checksum, which is all that an external table has.
  absl::Status CompareWithOwnChecksums() {
    for (const auto& [from, mirror] : mirrors_) {
      for (const auto& [name, file] : mirror.files()) {
        const auto known = recorded_.find(name);
        if (IsTransactional(table_.kind) && (known == recorded_.end() || known->second.checksum))
          continue;
        const std::string path = fs::JoinPath(from, name);
        if (!compared_.emplace(path, file.checksum).second) continue;
        const absl::Status status = table::CompareWithOwnContents(
            fs_, fs::JoinPath(mirror.options().to, name), {file.size, file.checksum});
        if (IsChecksumMismatch(status)) return source_missing_ ? status : ChecksumMismatch(path);
      }
    }
    return absl::OkStatus();
  }

  // OK if the source has this file as recorded, or the table does not need it.
  absl::Status CheckSourceHas(const std::string& name) {
    const auto found = recorded_.find(name);
    if (found == recorded_.end()) return absl::OkStatus();
    const auto& [partition, size, checksum] = found->second;
    const std::string path = fs::JoinPath(table_.location, name);
    const absl::StatusOr<fs::FileInfo> info = fs_.Stat(path);
    if (!absl::IsNotFound(info.status())) SKEP_RETURN_IF_ERROR(info.status());
    // A stream's file may be longer than its recorded part.
    v1::CheckFilesRequest request;
    *request.mutable_table() = request_.table();
    request.set_partition(partition);
    if (info.ok() && info->size >= size) {
      absl::Status intact =
          checksum ? fs::VerifyChecksum(fs_, path, {size, *checksum}) : absl::OkStatus();
      request.add_suspect_files(name);
      if (!intact.ok()) session_.impl().Call(std::move(request)).IgnoreError();  // for the alert
      return intact;
    }
    // The record also lists replaced files, which the cleaner may have removed.
    if (!whole_partitions_.insert(partition).second) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(const auto reply, session_.impl().Call(std::move(request)));
    return reply.problems().empty() ? absl::OkStatus() : Refuse(reply.problems(0).message());
  }

  MovedTable Result() const {
    MovedTable result{.moved = !mirrors_.empty(),
                      .location = table_.location,
                      .staying_partitions = plan_.staying_partition_count(),
                      .source_missing = source_missing_};
    for (const auto& [from, mirror] : mirrors_) {
      if (from == table_.location) result.location = mirror.options().to;
      result.files += std::ssize(mirror.files());
      for (const auto& [name, file] : mirror.files()) result.bytes += file.size;
      result.copied_files += mirror.totals().copied_files;
      result.copied_bytes += mirror.totals().copied_bytes;
    }
    return result;
  }

  Session& session_;
  fs::FileSystem& fs_;
  const MoveOptions& options_;
  v1::PlanMoveRequest request_;
  v1::PlanMoveResponse plan_;
  TableInfo table_;
  bool source_missing_ = false;
  std::map<std::string, Recorded> recorded_;             // by path below the table
  std::set<std::string> recorded_directories_;           // bases and deltas that may have no rows
  std::set<std::string> whole_partitions_;               // according to the server
  std::set<std::pair<std::string, uint32_t>> compared_;  // files, with their own checksum
  std::unique_ptr<Transaction> txn_;
  std::map<std::string, DirectoryMirror> mirrors_;  // by source
};

}  // namespace

absl::StatusOr<MovedTable> MoveTable(Session& session,
                                     fs::FileSystem& fs,
                                     const MoveOptions& options) {
  return TableMover(session, fs, options).Run();
}

}  // namespace skep::client
