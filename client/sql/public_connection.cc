// skep/sql.h, on top of sql::Connection, and the methods of Session that need SQL.

#include <filesystem>
#include <system_error>
#include <utility>

#include <absl/strings/str_split.h>
#include <arrow/record_batch.h>
#include <arrow/type.h>

#include "client/session/session_impl.h"
#include "client/sql/connection.h"
#include "client/sql/constraint_evaluator.h"
#include "client/sql/parameters.h"
#include "skep/sql.h"
#include "storage/base/status_macros.h"
#include "storage/format/column_builder.h"
#include "storage/format/vocabulary.h"
#include "storage/model/errors.h"
#include "storage/remote/uri_file_system.h"

namespace skep::client {
namespace {

absl::StatusOr<sql::StatementText> OnlyStatement(std::string_view text) {
  sql::ScriptSplitter splitter;
  for (const absl::string_view line :
       absl::StrSplit(absl::string_view(text.data(), text.size()), '\n'))
    SKEP_RETURN_IF_ERROR(splitter.AddLine({line.data(), line.size()}));
  std::optional<sql::StatementText> only;
  int64_t count = 0;
  while (auto next = splitter.Next()) {
    only = std::move(next);
    ++count;
  }
  if (auto last = splitter.Rest()) {
    only = std::move(last);
    ++count;
  }
  if (only && count == 1) return *std::move(only);
  return MakeError(ErrorReason::kInvalidRequest,
                   "the text has " + std::to_string(count) + " statements; run them one at a time",
                   {{"field", "text"}});
}

}  // namespace

struct SqlConnection::Impl {
  fs::UriFileSystem fs;
  format::TimestampUnit unit = format::TimestampUnit::kMicro;
  std::unique_ptr<sql::Connection> connection;
};

SqlConnection::SqlConnection(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
SqlConnection::~SqlConnection() = default;

absl::StatusOr<std::unique_ptr<SqlConnection>> SqlConnection::Open(Session& session,
                                                                   const SqlOptions& options) {
  auto impl = std::make_unique<Impl>();
  std::error_code ignored;
  sql::Environment environment{session,
                               impl->fs,
                               session.impl().clock(),
                               std::filesystem::current_path(ignored).string(),
                               {session.impl().lock_wait()},
                               Warnings(options.on_warning)};
  SKEP_ASSIGN_OR_RETURN(impl->connection, sql::Connection::Open(std::move(environment)));
  SKEP_RETURN_IF_ERROR(impl->connection->Use(options.database));
  std::unique_ptr<SqlConnection> opened(new SqlConnection(std::move(impl)));
  opened->set_timestamps(options.timestamps);
  return opened;
}

absl::StatusOr<SqlResult> SqlConnection::Execute(std::string_view statement,
                                                 const SqlParameters& parameters,
                                                 const BatchHandler& on_batch) {
  const absl::StatusOr<sql::StatementText> text = OnlyStatement(statement);
  const auto literals = text.ok() ? sql::ParameterLiterals(parameters) : text.status();
  if (!literals.ok()) {
    impl_->connection->Fail();
    return literals.status();
  }
  SqlResult result{arrow::schema(arrow::FieldVector())};
  const auto start = [&](const sql::ResultHeader& header) -> absl::Status {
    const auto empty = format::BatchBuilder(header.columns).Finish(0);
    SKEP_ASSIGN_OR_RETURN(const auto converted, format::FromVocabulary(*empty, impl_->unit));
    result.schema = converted->schema();
    return absl::OkStatus();
  };
  const auto add = [&](const arrow::RecordBatch& batch) -> absl::Status {
    SKEP_ASSIGN_OR_RETURN(auto converted, format::FromVocabulary(batch, impl_->unit));
    if (on_batch) return on_batch(std::move(converted));
    result.batches.push_back(std::move(converted));
    return absl::OkStatus();
  };
  SKEP_ASSIGN_OR_RETURN(result.message, impl_->connection->Execute(*text, {start, add}, *literals));
  result.changed_rows = impl_->connection->changed_rows();
  return result;
}

absl::StatusOr<SqlResult> SqlConnection::Insert(std::string_view table,
                                                const arrow::RecordBatch& rows) {
  SqlResult result{arrow::schema(arrow::FieldVector())};
  SKEP_ASSIGN_OR_RETURN(result.message,
                        impl_->connection->Execute({std::string(table)}, {}, {}, &rows));
  result.changed_rows = impl_->connection->changed_rows();
  return result;
}

void SqlConnection::set_timestamps(TimestampResolution timestamps) {
  const bool nanoseconds = timestamps == TimestampResolution::kNanoseconds;
  impl_->unit = nanoseconds ? format::TimestampUnit::kNano : format::TimestampUnit::kMicro;
}

bool SqlConnection::in_transaction() const { return impl_->connection->in_transaction(); }
void SqlConnection::Interrupt() { impl_->connection->Interrupt(); }

absl::StatusOr<std::unique_ptr<Session>> Session::Connect(const SessionOptions& options) {
  return ConnectSession(options, sql::OpenConstraintEvaluator);
}

absl::StatusOr<SqlResult> Session::Sql(const std::string& statement,
                                       const SqlParameters& parameters) {
  SKEP_ASSIGN_OR_RETURN(const auto connection, SqlConnection::Open(*this));
  absl::StatusOr<SqlResult> result = connection->Execute(statement, parameters);
  if (!connection->in_transaction()) return result;
  return MakeError(ErrorReason::kOperationNotAllowed,
                   "a transaction of several statements needs an SqlConnection",
                   {{"operation", "begin"}});
}

}  // namespace skep::client
