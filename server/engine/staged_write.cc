#include "server/engine/staged_write.h"

#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "proto/wire/enums_wire.h"
#include "proto/wire/file_wire.h"
#include "server/rpc/commands/staged_file.h"
#include "server/rpc/commands/table_commands.h"
#include "server/state/errors.h"
#include "server/state/files/files.h"
#include "storage/base/status_macros.h"
#include "storage/format/parquet/parquet_format.h"
#include "storage/fs/checksum.h"
#include "storage/fs/location.h"
#include "storage/fs/unlisted_directory.h"
#include "storage/model/errors.h"
#include "storage/model/hive/hive_view.h"
#include "storage/model/values/partition_value.h"
#include "storage/table/fenced_file_system.h"
#include "storage/table/inspect/table_links.h"
#include "storage/table/plain_files.h"
#include "storage/table/record/foreign_writes.h"
#include "storage/table/source_errors.h"
#include "storage/table/staged_deletes.h"
#include "storage/table/writer.h"

namespace skep::rpc {
namespace {

constexpr char kFinishingMarker[] = "_finishing";

struct StagedWrite {
  state::TableInfo table;
  WriteId write_id;
  bool is_first = false;  // the write id is new
  std::string scratch;    // the transaction's directory in the table's
  std::string directory;  // that, or a secret one in it; empty until that has been created

  FileFormat format() const {
    return table.row.format == FileFormat::kParquet ? FileFormat::kParquet : FileFormat::kOrc;
  }
};

absl::StatusOr<StagedWrite> FindWrite(const EngineCall& call) {
  StagedWrite write;
  SKEP_RETURN_IF_ERROR(
      call.InLoop([&](state::State& state, state::Now now, state::Unit& unit) -> absl::Status {
        SKEP_ASSIGN_OR_RETURN(write.table,
                              state.catalog().GetTable(call.table, call.txn, now, unit));
        SKEP_RETURN_IF_ERROR(RefuseToChangeHiveView(write.table.row));
        const state::AllocateWriteIds command{
            .table = call.table, .txns = {call.txn}, .declares_partitions = true};
        const TableRow* const row = state.catalog().FindTable(write.table.row.id);
        const WriteId next = row != nullptr ? row->next_write_id : WriteId();
        SKEP_ASSIGN_OR_RETURN(const auto given, state.Allocate(command, now, unit));
        write.write_id = given.ids.at(0).second;
        write.is_first = write.write_id == next;
        return call.CheckNotStale(LockKind::kExclWrite, state, now, unit);
      }));
  const std::string& location = write.table.row.location;
  SKEP_RETURN_IF_ERROR(
      table::MissingIfNotFound(call.dependencies.fs.Stat(location).status(), location));
  write.directory = write.scratch = fs::JoinPath(location, acid::CompactorTempDirName(call.txn));
  // A partition may keep out users whom the table's directory admits.
  if (!write.table.row.schema.partition_columns.empty() &&
      call.dependencies.fs.CapabilitiesAt(location).permissions) {
    SKEP_ASSIGN_OR_RETURN(const auto secret,
                          fs::FindSecretDirectory(call.dependencies.fs, write.scratch));
    write.directory = secret.value_or("");
  }
  return write;
}

// For partitions that the transaction has not written yet.
absl::Status CheckUnwritten(const EngineCall& call,
                            const StagedWrite& write,
                            const std::vector<std::string>& partitions) {
  absl::Status found =
      table::CheckUnwritten(call.dependencies.fs, write.table.row, write.write_id, partitions);
  if (ReasonOf(found) != ErrorReason::kTableAheadOfStore) return found;
  call.InLoop([&](state::State& state, state::Now now, state::Unit& unit) {
        return state.AddWrites(
            {.txn = call.txn, .table = call.table, .withdraws = true}, now, unit);
      })
      .IgnoreError();
  return found;
}

// Through a link, the caller could have the daemon take another table's file.
absl::StatusOr<std::string> StagedPath(fs::FileSystem& fs,
                                       const StagedWrite& write,
                                       const std::string& name) {
  std::string path = fs::JoinPath(write.directory, name);
  if (name.empty() || name.starts_with('.') || name.find('/') != name.npos ||
      Printable(name) != name ||
      (!fs::IsUri(path) && table::HasLinkBelow(fs, write.table.row.location, path)))
    return wire::BadField("path", Printable(name) + " is no plain file in " + write.directory);
  return path;
}

// A repeated call must not work beside the first, which removes its directories if it fails.
absl::Status ClaimWrite(fs::FileSystem& fs, const StagedWrite& write) {
  if (write.directory.empty()) return absl::NotFoundError("the write has no directory");
  SKEP_ASSIGN_OR_RETURN(const std::string marker, StagedPath(fs, write, table::kOpenMarker));
  return fs.RenameNoReplace(marker, fs::JoinPath(write.directory, kFinishingMarker));
}

class WriteFinisher {
 public:
  WriteFinisher(const EngineCall& call, const StagedWrite& write, WriteOp op)
      : call_(call),
        write_(write),
        table_(write.table.row),
        op_(op),
        fs_(call.dependencies.fs, [&call] { return call.CheckOpen(); }) {}

  absl::Status Run(const v1::FinishWriteRequest& request, v1::FinishWriteResponse& response) {
    v1::TableWrites& to = *response.mutable_writes();
    SKEP_RETURN_IF_ERROR(OpenWriter(request));
    for (const v1::StagedFile& file : request.files()) {
      SKEP_RETURN_IF_ERROR(AddFile(file));
      to.set_rows_added(to.rows_added() + file.rows());
    }
    SKEP_RETURN_IF_ERROR(Truncate(request, response));
    for (const v1::DataFile& file : request.deletes()) {
      SKEP_ASSIGN_OR_RETURN(const std::string path, StagedPath(fs_, write_, file.path()));
      SKEP_RETURN_IF_ERROR(table::ApplyStagedDeletes(fs_, path, *writer_));
    }
    SKEP_ASSIGN_OR_RETURN(table::WriteSummary summary, writer_->Close());
    wire::ToProto(call_.table, to.mutable_table());
    to.set_files_listed(true);
    if (request.files().empty()) to.set_rows_added(0);
    if (op_ != WriteOp::kOverwrite) to.set_rows_removed(summary.deleted);
    for (const auto& [partition, files] : summary.written) {
      v1::PartitionWrite* const written = to.add_writes();
      written->set_partition(partition);
      written->set_operation(wire::ToProto(op_));
      wire::ToProto(files, summary.checksums[partition], written->mutable_files());
    }
    return absl::OkStatus();
  }

 private:
  absl::Status Truncate(const v1::FinishWriteRequest& request, v1::FinishWriteResponse& response) {
    for (const std::string& partition : request.truncated_partitions()) {
      const size_t touched = writer_->touched().size();
      SKEP_RETURN_IF_ERROR(writer_->Truncate(partition));
      if (!request.drops_emptied_partitions() || writer_->touched().size() == touched) continue;
      SKEP_RETURN_IF_ERROR(writer_->MarkDropped(partition));
      response.add_dropped_partitions(partition);
    }
    return absl::OkStatus();
  }

  absl::Status OpenWriter(const v1::FinishWriteRequest& request) {
    table::WriteTarget target{.name = table_.name,
                              .location = table_.location,
                              .kind = table_.kind,
                              .format = table_.format,
                              .schema = table_.schema,
                              .properties = table_.properties,
                              .write_id = write_.write_id,
                              .declare_partitions = std::bind_front(&WriteFinisher::Declare, this),
                              .overwrite = op_ == WriteOp::kOverwrite,
                              .allows_repeated_deletes = request.allows_repeated_deletes()};
    if (!HasOneSpelling(table_.schema.partition_columns)) {
      SKEP_RETURN_IF_ERROR(
          call_.InLoop([&](state::State& state, state::Now now, state::Unit& unit) -> absl::Status {
            SKEP_ASSIGN_OR_RETURN(
                target.partitions,
                state.catalog().Partitions(call_.table, call_.txn, "", INT32_MAX, now, unit));
            return absl::OkStatus();
          }));
    }
    SKEP_RETURN_IF_ERROR(CheckLinks({""}));
    SKEP_ASSIGN_OR_RETURN(writer_, table::StatementWriter::Open(fs_, std::move(target)));
    const bool replaces_table =
        op_ == WriteOp::kOverwrite && table_.schema.partition_columns.empty();
    return replaces_table ? writer_->Truncate("") : absl::OkStatus();
  }

  absl::Status CheckLinks(const std::vector<std::string>& partitions) {
    const auto list = [&]() -> absl::StatusOr<table::TableLocations> {
      table::TableLocations locations;
      SKEP_RETURN_IF_ERROR(call_.InLoop([&](state::State& state, state::Now, state::Unit&) {
        for (const state::TableInfo& one : state.catalog().Tables("", "", INT32_MAX)) {
          if (IsTransactional(one.row.kind)) locations.emplace(one.row.name, one.row.location);
        }
        return absl::OkStatus();
      }));
      return locations;
    };
    return table::CheckPartitionLinks(fs_, table_.name, table_.location, partitions, list);
  }

  absl::Status Declare(const std::vector<std::string>& partitions) {
    SKEP_RETURN_IF_ERROR(CheckLinks(partitions));
    std::vector<std::string> undeclared = partitions;
    SKEP_RETURN_IF_ERROR(call_.InLoop([&](state::State& state, state::Now, state::Unit&) {
      std::erase_if(undeclared, [&](const std::string& partition) {
        return state.files().HasDeclared(call_.txn, table_.id, partition);
      });
      return absl::OkStatus();
    }));
    SKEP_RETURN_IF_ERROR(CheckUnwritten(call_, write_, undeclared));
    std::vector<std::string> existing;
    SKEP_RETURN_IF_ERROR(call_.InLoop([&](state::State& state, state::Now now, state::Unit& unit) {
      for (const std::string& partition : partitions) {
        if (state.catalog().HasPartition(call_.table, partition))
          existing.push_back(PartitionDirectory(table_.location, partition));
      }
      return state.AddWrites({call_.txn, call_.table, partitions, op_}, now, unit);
    }));
    for (const std::string& dir : existing)
      SKEP_RETURN_IF_ERROR(table::MissingIfNotFound(fs_.Stat(dir).status(), dir));
    return absl::OkStatus();
  }

  absl::Status AddFile(const v1::StagedFile& file) {
    const Bucketing& bucketing = table_.schema.bucketing;
    const int32_t buckets = bucketing.bucketed() ? bucketing.count : acid::kMaxBuckets;
    SKEP_RETURN_IF_ERROR(wire::CheckCount("bucket", file.bucket(), 0, buckets - 1));
    SKEP_RETURN_IF_ERROR(
        wire::CheckCount("statement_id", file.statement_id(), 0, acid::kMaxStatements - 1));
    SKEP_RETURN_IF_ERROR(wire::CheckCount("rows", file.rows(), 1, int64_t{1} << 40));
    SKEP_ASSIGN_OR_RETURN(const std::string path, StagedPath(fs_, write_, file.file().path()));
    SKEP_ASSIGN_OR_RETURN(const std::string partition,
                          wire::PartitionOf(file, table_.schema.partition_columns));
    if (!taken_.emplace(partition, file.bucket(), file.statement_id()).second)
      return wire::BadField("files", path + " has the partition, bucket and statement of another");
    table::StagedFile staged{path, file.file().size(), file.statement_id()};
    if (file.file().has_checksum()) staged.checksum = file.file().checksum().crc32c();
    if (write_.format() != table_.format) {
      if (staged.checksum)
        SKEP_RETURN_IF_ERROR(fs::VerifyChecksum(fs_, path, {staged.size, *staged.checksum}));
      return table::ReadWholeFile(
          fs_, path, write_.format(), {}, table_.schema.columns, [&](const auto& rows) {
            return writer_->InsertInto(partition, rows);
          });
    }
    staged.name = HasRowIds(table_.kind) ? acid::BucketFileName(file.bucket())
                                         : table::PlainFileName(file.bucket());
    return writer_->Adopt(partition, std::move(staged));
  }

  const EngineCall& call_;
  const StagedWrite& write_;
  const TableRow& table_;
  const WriteOp op_;
  table::FencedFileSystem fs_;
  std::unique_ptr<table::StatementWriter> writer_;
  std::set<std::tuple<std::string, int32_t, int32_t>> taken_;
};

absl::Status OpenStaging(fs::FileSystem& fs, StagedWrite& write) {
  SKEP_RETURN_IF_ERROR(fs.CreateDirectories(write.scratch));
  if (write.directory.empty()) {
    SKEP_ASSIGN_OR_RETURN(write.directory, fs::CreateSecretDirectory(fs, write.scratch));
  }
  SKEP_ASSIGN_OR_RETURN(const std::string marker, StagedPath(fs, write, table::kOpenMarker));
  return fs.Stat(marker).ok() ? absl::OkStatus() : fs::WriteSmallFile(fs, marker, "");
}

absl::Status CheckOperation(const v1::FinishWriteRequest& request, WriteOp op, TableKind kind) {
  const bool deletes = op == WriteOp::kUpdate || op == WriteOp::kDelete;
  if (op == WriteOp::kDrop || (deletes && !HasRowIds(kind)))
    return wire::BadField("operation", "the table does not allow it");
  if ((!deletes && !request.deletes().empty()) ||
      (op == WriteOp::kDelete && !request.files().empty()) ||
      (op != WriteOp::kOverwrite && !request.truncated_partitions().empty()))
    return wire::BadField("operation", "the request has changes of another kind");
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<v1::BeginWriteResponse> BeginWrite(const EngineCall& call,
                                                  const v1::BeginWriteRequest& /*request*/) {
  SKEP_ASSIGN_OR_RETURN(StagedWrite write, FindWrite(call));
  if (write.is_first && write.table.row.schema.partition_columns.empty())
    SKEP_RETURN_IF_ERROR(CheckUnwritten(call, write, {""}));
  const Properties& properties = write.table.row.properties;
  SKEP_ASSIGN_OR_RETURN(const orc::WriterOptions options, orc::WriterOptionsOf(properties));
  SKEP_RETURN_IF_ERROR(OpenStaging(call.dependencies.fs, write));

  v1::BeginWriteResponse response;
  wire::ToProto(write.table, response.mutable_table());
  response.set_write_id(write.write_id.value());
  response.set_directory(write.directory);
  response.set_marker(table::kOpenMarker);
  response.set_format(wire::ToProto(write.format()));
  const std::string stored_as = PropertyIgnoreCase(properties, format::kParquetTimestampProperty);
  response.set_int96_timestamps(stored_as.empty() ? !write.table.trino.writes_int64_timestamps()
                                                  : AsciiEqualsIgnoreCase(stored_as, "int96"));
  v1::BeginWriteResponse::OrcOptions& orc = *response.mutable_orc();
  orc.set_compression(std::string(orc::CompressionName(options.compression)));
  orc.set_stripe_size(static_cast<int64_t>(options.stripe_size));
  orc.set_block_size(static_cast<int32_t>(options.block_size));
  orc.set_row_index_stride(static_cast<int32_t>(options.row_index_stride));
  for (const std::string& name : options.bloom_columns) {
    if (FindColumn(write.table.row.schema.columns, name) != nullptr) orc.add_bloom_columns(name);
  }
  orc.set_bloom_false_positives(options.bloom_false_positives);
  return response;
}

absl::StatusOr<v1::FinishWriteResponse> FinishWrite(const EngineCall& call,
                                                    const v1::FinishWriteRequest& request) {
  SKEP_ASSIGN_OR_RETURN(const WriteOp op, wire::FromProto(request.operation(), "operation"));
  SKEP_ASSIGN_OR_RETURN(const StagedWrite write, FindWrite(call));
  SKEP_RETURN_IF_ERROR(CheckOperation(request, op, write.table.row.kind));
  fs::FileSystem& fs = call.dependencies.fs;
  const absl::Status claimed = ClaimWrite(fs, write);
  if (absl::IsNotFound(claimed) || absl::IsAlreadyExists(claimed)) {
    return state::TableMayNot(call.table,
                              "finish a write to",
                              "it was interrupted or never begun; abort it and write again");
  }
  SKEP_RETURN_IF_ERROR(claimed);
  v1::FinishWriteResponse response;
  SKEP_RETURN_IF_ERROR(WriteFinisher(call, write, op).Run(request, response));
  fs.RemoveTree(write.scratch).IgnoreError();  // the cleaner removes what is left
  return response;
}

}  // namespace skep::rpc
