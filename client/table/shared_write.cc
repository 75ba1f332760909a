#include "client/table/shared_write.h"

#include <algorithm>
#include <random>
#include <utility>

#include <fmt/format.h>

#include "client/table/private_tables.h"
#include "client/table/table_json.h"
#include "storage/acid/names.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::client {
namespace {

constexpr char kTicketKind[] = "skepWrite";
constexpr char kResultKind[] = "skepTask";

// Plays the server for a task's one statement.
class TaskTransaction final : public PrivateTables {
 public:
  TaskTransaction(WriteStatement write, std::string user, EvaluatorFactory evaluator_factory)
      : PrivateTables(evaluator_factory), write_(std::move(write)), user_(std::move(user)) {
    Add(write_.table);
  }

  absl::StatusOr<WriteStatement> BeginWrite(const TableName& /*name*/, WriteOp /*op*/) override {
    return write_;
  }
  absl::StatusOr<std::string> GetUser() override { return user_; }

 private:
  const WriteStatement write_;
  const std::string user_;
};

absl::Status BadHandover(const std::string& problem) {
  return MakeError(ErrorReason::kInvalidRequest, problem, {{"field", "task"}});
}

// Calls `decode` with the body of a ticket or a result.
template <class Decode>
absl::Status WithBody(const char* kind, std::string_view text, const Decode& decode) {
  try {
    if (const auto body = UnsealJson(kind, text)) return decode(*body);
  } catch (const nlohmann::json::exception&) {  // NOLINT(bugprone-empty-catch)
  }
  return BadHandover("a task and its driver disagree; install one version of Skep on every host");
}

// The table's location becomes the staging directory.
absl::Status DecodeTicket(std::string_view ticket, WriteStatement* write, std::string* user) {
  return WithBody(kTicketKind, ticket, [&](const nlohmann::json& json) -> absl::Status {
    SKEP_ASSIGN_OR_RETURN(write->table, DecodeTable(json.at("table")));
    json.at("staging").get_to(write->table.location);
    json.at("user").get_to(*user);
    write->write_id = WriteId(json.at("writeId").get<int64_t>());
    return absl::OkStatus();
  });
}

}  // namespace

absl::StatusOr<std::unique_ptr<SharedWrite>> SharedWrite::Open(
    std::shared_ptr<TransactionCore> core, const TableName& table, WriteKind kind) {
  std::unique_ptr<SharedWrite> shared(new SharedWrite);
  shared->core_ = std::move(core);
  SKEP_ASSIGN_OR_RETURN(shared->statement_,
                        Statement::Open(shared->core_, shared->fs_, table, kind));
  const WriteStatement& write = shared->statement_->write();
  if (write.statement_id != 0)
    return BadHandover("a write by several tasks needs a transaction of its own");
  SKEP_ASSIGN_OR_RETURN(const std::string user, shared->core_->GetUser());
  shared->staging_ =
      fs::JoinPath(write.table.location, acid::CompactorTempDirName(shared->core_->id()));
  SKEP_RETURN_IF_ERROR(shared->fs_.CreateDirectories(shared->staging_));
  SKEP_RETURN_IF_ERROR(
      fs::WriteSmallFile(shared->fs_, fs::JoinPath(shared->staging_, table::kOpenMarker), ""));
  shared->ticket_ = SealJson(kTicketKind,
                             {{"table", EncodeTable(write.table)},
                              {"staging", shared->staging_},
                              {"writeId", write.write_id.value()},
                              {"user", user}});
  return shared;
}

SharedWrite::~SharedWrite() {
  if (!staging_.empty()) fs_.RemoveTree(staging_).IgnoreError();
}

absl::Status SharedWrite::TruncateAllPartitions() {
  SKEP_RETURN_IF_ERROR(core_->NoteRead(statement_->write().table, {}));
  SKEP_ASSIGN_OR_RETURN(const auto all, core_->ListPartitions(statement_->write().table.name));
  for (const std::string& partition : all) SKEP_RETURN_IF_ERROR(statement_->Truncate(partition));
  return absl::OkStatus();
}

absl::Status SharedWrite::Adopt(std::string_view result, std::vector<int64_t>* tasks) {
  return WithBody(kResultKind, result, [&](const nlohmann::json& json) -> absl::Status {
    const std::string attempt = json.at("directory");
    if (fs::ParentPath(attempt) != staging_)
      return BadHandover(Printable(attempt) + " belongs to another write");
    tasks->push_back(json.at("task"));
    auto checksums = json.value("checksums", std::map<std::string, FileChecksums>());
    for (const auto& [partition, files] :
         json.at("files").get<std::map<std::string, FileSizes>>()) {
      for (const auto& [name, size] : files) {
        const std::string path = fs::JoinPath(PartitionDirectory(attempt, partition), name);
        SKEP_RETURN_IF_ERROR(statement_->Adopt(partition,
                                               {path,
                                                size,
                                                json.at("statement"),
                                                FindChecksum(checksums[partition], name),
                                                fs::BaseName(name)}));
      }
    }
    return absl::OkStatus();
  });
}

absl::Status SharedWrite::Finish(const std::vector<std::string>& results) {
  std::vector<int64_t> tasks;
  for (const std::string& result : results) SKEP_RETURN_IF_ERROR(Adopt(result, &tasks));
  std::ranges::sort(tasks);
  if (const auto twice = std::ranges::adjacent_find(tasks); twice != tasks.end())
    return BadHandover(fmt::format("task {} has two results", *twice));
  return statement_->Finish().status();
}

absl::StatusOr<std::unique_ptr<TaskWriter>> TaskWriter::Open(std::string_view ticket,
                                                             int64_t task,
                                                             EvaluatorFactory evaluator_factory) {
  WriteStatement write;
  std::string user;
  SKEP_RETURN_IF_ERROR(DecodeTicket(ticket, &write, &user));
  // A row id is unique by its bucket or, where the rows choose that, by its statement id.
  const int64_t tasks_per_statement =
      write.table.schema.bucketing.bucketed() ? 1 : acid::kMaxBuckets;
  const int64_t most = tasks_per_statement * acid::kMaxStatements;
  if (task < 0 || task >= most) {
    return BadHandover(fmt::format(
        "at most {} tasks can write {}; coalesce the rows", most, write.table.name.ToString()));
  }
  write.statement_id = static_cast<int32_t>(task / tasks_per_statement);
  const StatementOptions options{.own_bucket = static_cast<int32_t>(task % tasks_per_statement)};

  std::unique_ptr<TaskWriter> writer(new TaskWriter);
  writer->task_ = task;
  const std::string staging = write.table.location;
  const absl::Status open = writer->fs_.Stat(fs::JoinPath(staging, table::kOpenMarker)).status();
  if (absl::IsNotFound(open)) {
    return BadHandover(Printable(staging) +
                       " is missing: the write has ended, or this host lacks the table's mount");
  }
  SKEP_RETURN_IF_ERROR(open);
  std::random_device random;
  write.table.location =
      fs::JoinPath(staging, fmt::format("{}-{:08x}{:08x}", task, random(), random()));
  SKEP_RETURN_IF_ERROR(writer->fs_.CreateDirectories(write.table.location));
  const TableName name = write.table.name;
  const auto core =
      std::make_shared<TaskTransaction>(std::move(write), std::move(user), evaluator_factory);
  SKEP_ASSIGN_OR_RETURN(writer->statement_,
                        Statement::Open(core, writer->fs_, name, WriteKind::kInsert, options));
  return writer;
}

absl::StatusOr<std::string> TaskWriter::Finish() {
  SKEP_RETURN_IF_ERROR(statement_->Finish().status());
  const WriteStatement& write = statement_->write();
  return SealJson(kResultKind,
                  {{"task", task_},
                   {"statement", write.statement_id},
                   {"directory", write.table.location},
                   {"files", write.files.value()},
                   {"checksums", write.checksums}});
}

}  // namespace skep::client
