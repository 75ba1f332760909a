// The module skep._native: the public C++ client with plain arguments. skep/_native.pyi has the
// signatures. Every call that can wait for the server or a file releases the GIL.

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <absl/synchronization/mutex.h>
#include <arrow/array.h>
#include <arrow/array/util.h>
#include <arrow/record_batch.h>
#include <arrow/scalar.h>
#include <nanobind/nanobind.h>
#include <nanobind/stl/function.h>
#include <nanobind/stl/map.h>
#include <nanobind/stl/optional.h>
#include <nanobind/stl/string.h>
#include <nanobind/stl/tuple.h>
#include <nanobind/stl/vector.h>

#include "client/catalog/column_changes.h"
#include "client/python/capsules.h"
#include "client/python/handle.h"
#include "client/python/sql.h"
#include "client/session/definitions.h"
#include "client/session/pending_compaction.h"
#include "client/table/find_rows.h"
#include "client/table/row_locks.h"
#include "skep/errors.h"
#include "skep/merge.h"
#include "skep/session.h"
#include "skep/stream_writer.h"
#include "skep/table_reader.h"
#include "skep/table_writer.h"
#include "storage/base/transformed.h"
#include "storage/format/vocabulary.h"

namespace skep::python {
namespace {

namespace nb = nanobind;

using std::chrono::milliseconds;
using Strings = std::vector<std::string>;
using Columns = std::vector<std::tuple<std::string, std::string>>;  // name and Hive type
using Conditions = std::vector<std::tuple<std::string, client::Comparison, Strings>>;

using Session = Handle<client::Session>;
using Transaction = Handle<client::Transaction>;
using Writer = Handle<client::TableWriter>;
using Stream = Handle<client::StreamWriter>;

struct Reader {
  Handle<client::TableReader> handle;
  bool row_ids = false;
  std::shared_ptr<Strings> warnings;
};

TableName NameOf(const std::string& table) { return Check(ParseTableName(table)); }

void RaiseInPython(const absl::Status& status) {
  nb::dict metadata;
  for (const auto& [key, value] : MetadataOf(status)) metadata[Text(key)] = Text(value);
  const ErrorReason reason = ReasonOf(status);
  const absl::string_view message = status.message();
  const nb::object error =
      nb::module_::import_("skep._errors")
          .attr("from_status")(Text({message.data(), message.size()}),
                               absl::StatusCodeToString(status.code()),
                               Text(reason == ErrorReason::kUnspecified ? "" : ReasonName(reason)),
                               metadata,
                               client::IsWorthANewTransaction(status),
                               client::IsWorthARetry(status));
  PyErr_SetObject(error.type().ptr(), error.ptr());
}

// ---- reading ----

client::ReadOptions MakeReadOptions(const Strings& columns,
                                    const Conditions& where,
                                    bool row_ids,
                                    bool nanoseconds) {
  using Resolution = client::TimestampResolution;
  client::ReadOptions options{
      .columns = columns,
      .timestamps = nanoseconds ? Resolution::kNanoseconds : Resolution::kMicroseconds,
      .row_ids = row_ids};
  for (const auto& [column, comparison, values] : where)
    options.where.push_back({column, comparison, values});
  return options;
}

std::shared_ptr<Strings> CollectWarnings(client::ReadOptions& options) {
  auto warnings = std::make_shared<Strings>();
  options.on_warning = [warnings](const std::string& text) { warnings->push_back(text); };
  return warnings;
}

template <class T>
std::shared_ptr<arrow::Array> ArrayOf(std::vector<T> values) {
  const int64_t length = std::ssize(values);
  return std::make_shared<typename arrow::CTypeTraits<T>::ArrayType>(
      length, arrow::Buffer::FromVector(std::move(values)));
}

template <class T>
std::vector<T> ValuesOf(const arrow::RecordBatch& batch, const std::string& column) {
  const auto array = std::dynamic_pointer_cast<typename arrow::CTypeTraits<T>::ArrayType>(
      batch.GetColumnByName(column));
  if (array == nullptr) throw nb::type_error("row ids have the wrong type");
  return {array->raw_values(), array->raw_values() + array->length()};
}

// Appends the column `row__id`: Hive's three numbers, and the partition, table and numbering in
// which they are unique.
Batch WithRowIds(const Reader& reader, client::RowBatch batch) {
  const int64_t length = batch.rows->num_rows();
  if (std::ssize(batch.ids.row_id) != length) {
    Check(MakeError(ErrorReason::kOperationNotAllowed,
                    "only the rows of a full-ACID table have ids",
                    {{"operation", "read"}}));
  }
  const auto ids = arrow::StructArray::Make(
      {ArrayOf(std::move(batch.ids.write_id)),
       ArrayOf(std::move(batch.ids.bucket)),
       ArrayOf(std::move(batch.ids.row_id)),
       arrow::MakeArrayFromScalar(arrow::StringScalar(batch.partition), length).ValueOrDie(),
       ArrayOf(std::vector<int64_t>(length, reader.handle->table_id().value())),
       ArrayOf(std::vector<int64_t>(length, reader.handle->numbering()))},
      Strings{"writeid", "bucketid", "rowid", "partition", "tableid", "numbering"});
  return {batch.rows->AddColumn(batch.rows->num_columns(), "row__id", *ids).ValueOrDie()};
}

Batch EmptyBatch(const Reader& reader) {
  const auto rows = arrow::RecordBatch::MakeEmpty(reader.handle->schema()).ValueOrDie();
  return reader.row_ids ? WithRowIds(reader, {.rows = rows}) : Batch{rows};
}

std::optional<Batch> NextBatch(const Reader& reader) {
  std::optional<client::RowBatch> batch = Check(reader.handle->Next());
  if (!batch) return std::nullopt;
  return reader.row_ids ? WithRowIds(reader, *std::move(batch)) : Batch{batch->rows};
}

Reader OpenReader(const Transaction& txn,
                  const std::string& table,
                  client::ReadOptions options,
                  const client::ReadCache* cache) {
  options.cache = cache;
  const auto warnings = CollectWarnings(options);
  auto reader = Check(client::TableReader::Open(*txn.Get(), NameOf(table), options));
  return {Handle<client::TableReader>(std::move(reader)), options.row_ids, warnings};
}

Reader OpenSplit(const std::string& split, client::ReadOptions options) {
  const auto warnings = CollectWarnings(options);
  auto reader = Check(client::TableReader::OpenSplit(split, options));
  return {Handle<client::TableReader>(std::move(reader)), options.row_ids, warnings};
}

std::tuple<Strings, nb::list> PlanSplits(const Transaction& txn,
                                         const std::string& table,
                                         client::ReadOptions options,
                                         int64_t split_bytes) {
  const auto warnings = CollectWarnings(options);
  Strings splits;
  {
    const nb::gil_scoped_release unlocked;
    splits =
        Check(client::TableReader::PlanSplits(*txn.Get(), NameOf(table), options, split_bytes));
  }
  return {std::move(splits), Take(*warnings)};
}

// Returns the table's id and numbering, and batches whose last column is each row's index in
// `batch`.
std::tuple<int64_t, int64_t, std::vector<Batch>> FindRows(const Transaction& txn,
                                                          const std::string& table,
                                                          const Strings& columns,
                                                          nb::handle batch,
                                                          bool nanoseconds,
                                                          const client::ReadCache* cache) {
  const auto ids = ImportBatch(batch);
  const auto write_ids = ValuesOf<int64_t>(*ids, "writeid"),
             row_ids = ValuesOf<int64_t>(*ids, "rowid");
  const auto buckets = ValuesOf<int32_t>(*ids, "bucketid");
  const arrow::StringArray partitions(ids->GetColumnByName("partition")->data());
  const nb::gil_scoped_release unlocked;
  client::WantedRows wanted;
  for (int64_t i = 0; i < ids->num_rows(); ++i)
    wanted[partitions.GetString(i)].emplace_back(orc::AcidKey{write_ids[i], buckets[i], row_ids[i]},
                                                 i);
  auto found = Check(client::FindRows(txn->core(),
                                      NameOf(table),
                                      columns,
                                      std::move(wanted),
                                      cache != nullptr ? cache->impl() : nullptr));
  std::vector<Batch> batches;
  for (auto& [stored, numbers] : found.batches) {
    const auto rows = Check(format::FromVocabulary(
        *stored, nanoseconds ? format::TimestampUnit::kNano : format::TimestampUnit::kMicro));
    batches.push_back({rows->AddColumn(rows->num_columns(), "row__id", ArrayOf(std::move(numbers)))
                           .ValueOrDie()});
  }
  return {found.table_id.value(), found.numbering, std::move(batches)};
}

// ---- writing ----

Writer OpenWriter(const Transaction& txn, const std::string& table, client::WriteKind kind) {
  return Writer(Check(client::TableWriter::Open(*txn.Get(), NameOf(table), kind)));
}

void TruncateAll(const Writer& writer, const Transaction& txn, const std::string& table) {
  for (const std::string& partition : Check(txn->core()->ListPartitions(NameOf(table))))
    Check(writer->Truncate(partition));
}

template <class WriterOrStream>
void Insert(const WriterOrStream& writer, nb::handle batch) {
  const auto rows = ImportBatch(batch);
  const nb::gil_scoped_release unlocked;
  Check(writer->Insert(*rows));
}

void Delete(const Writer& writer, const std::string& partition, nb::handle batch) {
  const auto ids = ImportBatch(batch);
  const nb::gil_scoped_release unlocked;
  Check(writer->Delete(partition,
                       {.write_id = ValuesOf<int64_t>(*ids, "writeid"),
                        .bucket = ValuesOf<int32_t>(*ids, "bucketid"),
                        .row_id = ValuesOf<int64_t>(*ids, "rowid")}));
}

std::tuple<int64_t, int64_t, int64_t> Merge(const Transaction& txn,
                                            const std::string& table,
                                            const nb::list& batches,
                                            const Strings& on,
                                            client::MergeOptions::Matched when_matched,
                                            bool insert_unmatched) {
  std::vector<std::shared_ptr<arrow::RecordBatch>> source;
  for (const nb::handle batch : batches) source.push_back(ImportBatch(batch));
  const nb::gil_scoped_release unlocked;
  const client::MergeResult result = Check(client::Merge(
      *txn.Get(),
      NameOf(table),
      source,
      {.on = on, .when_matched = when_matched, .insert_unmatched = insert_unmatched}));
  return {result.inserted, result.updated, result.deleted};
}

Stream OpenStream(const Session& session, const std::string& table, const std::string& source) {
  const auto owner = session.Get();
  auto stream = Check(client::StreamWriter::Open(*owner, NameOf(table), {.source = source}));
  // The deleter keeps the session alive for as long as the stream.
  return Stream({stream.release(), [owner](client::StreamWriter* writer) { delete writer; }});
}

// ---- sessions and transactions ----

Session Connect(const std::string& endpoint,
                const std::string& user,
                const std::string& agent,
                std::optional<int64_t> call_timeout_ms,
                std::optional<int64_t> lock_timeout_ms,
                const std::string& tls_ca,
                const std::string& tls_cert,
                const std::string& tls_key,
                const std::string& token_file) {
  static const pid_t first_user = getpid();
  CheckNotForked(first_user);
  client::SessionOptions options{.endpoint = endpoint,
                                 .user = user,
                                 .agent = agent,
                                 .credentials = {tls_ca, tls_cert, tls_key, token_file}};
  if (call_timeout_ms)
    options.call_deadline = options.scan_deadline = milliseconds(*call_timeout_ms);
  if (lock_timeout_ms) options.lock_deadline = milliseconds(*lock_timeout_ms);
  return Session(Check(client::Session::Connect(options)));
}

Transaction Begin(const Session& session, bool read_only, bool serializable, bool one_table) {
  using Mode = client::TransactionMode;
  using client::Isolation;
  return Transaction(Check(
      session->Begin({.mode = read_only ? Mode::kReadOnly : Mode::kReadWrite,
                      .isolation = serializable ? Isolation::kSerializable : Isolation::kSnapshot,
                      .keep_all_pinned = !one_table,
                      .single_statement = one_table})));
}

void Lock(const Transaction& txn,
          const std::string& table,
          client::LockMode mode,
          bool appends_pass,
          int64_t wait_ms) {
  const TableName name = NameOf(table);
  Check(txn->Lock({{name.database, name.table, "", mode, appends_pass}},
                  {.wait = milliseconds(wait_ms)}));
}

void CheckMissedRows(const Transaction& txn,
                     const std::string& table,
                     const client::ReadOptions& options) {
  Check(client::CheckMissedRows(txn->core(), NameOf(table), options.where));
}

std::vector<client::ColumnSpec> SpecsOf(const Columns& columns) {
  std::vector<client::ColumnSpec> specs;
  for (const auto& [name, type] : columns) specs.push_back({name, type});
  return specs;
}

void CreateTable(const Session& session, const std::string& table, const nb::kwargs& options) {
  const client::TableSpec spec{
      .name = NameOf(table),
      .columns = SpecsOf(nb::cast<Columns>(options["columns"])),
      .partition_columns = SpecsOf(nb::cast<Columns>(options["partition_columns"])),
      .format = nb::cast<std::string>(options["format"]),
      .location = nb::cast<std::string>(options["location"]),
      .properties = nb::cast<std::map<std::string, std::string>>(options["properties"]),
      .bucket_columns = nb::cast<Strings>(options["bucket_columns"]),
      .bucket_count = nb::cast<int32_t>(options["bucket_count"])};
  const TxnId txn(nb::cast<int64_t>(options["txn_id"]));
  const nb::gil_scoped_release unlocked;
  Check(txn.is_none() ? session->CreateTable(spec).status()
                      : client::CreateTableAtCommit(*session.Get(), spec, txn));
}

void AddColumns(const Transaction& txn, const std::string& table, const Columns& columns) {
  const auto changes = Transformed(SpecsOf(columns), [](const client::ColumnSpec& column) {
    return client::ColumnChange{.column = column};
  });
  Check(client::AlterColumnsAtCommit(*txn.Get(), NameOf(table), changes));
}

void DropTable(const Session& session, const std::string& table, bool purge, int64_t wait_ms) {
  Check(session->DropTable(NameOf(table), {.purge = purge, .lock = {milliseconds(wait_ms)}}));
}

// Returns each compaction's id, whether it is the one that was asked for, and whether it has
// succeeded. With `on_wait`, which gets the first two, it waits until that raises.
std::vector<std::tuple<int64_t, bool, bool>> Compact(
    const Session& handle,
    const std::string& table,
    const Strings& partitions,
    client::CompactionKind kind,
    const std::optional<std::function<void(int64_t, bool)>>& on_wait) {
  using Pending = client::PendingCompaction;
  const auto session = handle.Get();
  const auto joins = on_wait ? Pending::Joins::kUnstarted : Pending::Joins::kSufficient;
  std::vector<Pending> compactions;
  Check(Pending::EnqueueAll(*session, {NameOf(table), "", kind}, partitions, joins, &compactions));
  const auto keep_waiting = [&](const Pending& one) {
    (*on_wait)(one.reply().compaction_id(), one.is_own());
    return absl::OkStatus();
  };
  if (on_wait) Check(client::AwaitCompactions(*session, compactions, keep_waiting));
  return Transformed(compactions, [](const Pending& one) {
    return std::tuple(one.reply().compaction_id(), one.is_own(), one.succeeded());
  });
}

// ---- the module ----

void DefineEnums(nb::module_& module) {
  using client::Comparison;
  nb::enum_<Comparison>(module, "Comparison")
      .value("EQUAL", Comparison::kEqual)
      .value("NOT_EQUAL", Comparison::kNotEqual)
      .value("LESS", Comparison::kLess)
      .value("LESS_OR_EQUAL", Comparison::kLessOrEqual)
      .value("GREATER", Comparison::kGreater)
      .value("GREATER_OR_EQUAL", Comparison::kGreaterOrEqual)
      .value("IN", Comparison::kIn)
      .value("BETWEEN", Comparison::kBetween)
      .value("IS_NULL", Comparison::kIsNull)
      .value("IS_NOT_NULL", Comparison::kIsNotNull);
  nb::enum_<client::WriteKind>(module, "WriteKind")
      .value("INSERT", client::WriteKind::kInsert)
      .value("DELETE", client::WriteKind::kDelete)
      .value("UPDATE", client::WriteKind::kUpdate)
      .value("OVERWRITE", client::WriteKind::kOverwrite);
  nb::enum_<client::MergeOptions::Matched>(module, "Matched")
      .value("UPDATE", client::MergeOptions::Matched::kUpdate)
      .value("DELETE", client::MergeOptions::Matched::kDelete)
      .value("IGNORE", client::MergeOptions::Matched::kIgnore);
  nb::enum_<client::LockMode>(module, "LockMode")
      .value("SHARED_WRITE", client::LockMode::kSharedWrite)
      .value("EXCL_WRITE", client::LockMode::kExclWrite)
      .value("EXCLUSIVE", client::LockMode::kExclusive);
  nb::enum_<client::CompactionKind>(module, "CompactionKind")
      .value("MAJOR", client::CompactionKind::kMajor)
      .value("MINOR", client::CompactionKind::kMinor)
      .value("REBALANCE", client::CompactionKind::kRebalance);
  nb::enum_<client::TransactionState>(module, "TransactionState")
      .value("OPEN", client::TransactionState::kOpen)
      .value("COMMITTED", client::TransactionState::kCommitted)
      .value("ABORTED", client::TransactionState::kAborted)
      .value("UNKNOWN", client::TransactionState::kUnknown);
}

void DefineReading(nb::module_& module) {
  nb::class_<client::ReadOptions>(module, "ReadOptions")
      .def("set_version",
           [](client::ReadOptions& options, int64_t version) { options.as_of = version; })
      .def("set_time", [](client::ReadOptions& options, int64_t millis) {
        options.as_of =
            std::chrono::sys_time<std::chrono::milliseconds>(std::chrono::milliseconds(millis));
      });
  nb::class_<Batch>(module, "Batch")
      .def(
          "__arrow_c_array__",
          [](const Batch& batch, nb::handle) { return ExportBatch(*batch.rows); },
          nb::arg("requested_schema") = nb::none());
  nb::class_<Reader>(module, "Reader")
      .def("empty_batch", EmptyBatch)
      .def("next", NextBatch, Unlocked())
      .def("take_warnings", [](const Reader& reader) { return Take(*reader.warnings); });
  nb::class_<client::ReadCache>(module, "ReadCache")
      .def("stats", [](const client::ReadCache& cache) {
        const auto [hits, misses, bytes] = cache.stats();
        return std::tuple(hits, misses, bytes);
      });
  module.def("read_cache", [](int64_t bytes) {
    return client::ReadCache(bytes, client::ReadCache::Policy::kRepeated);
  });
  module.def("read_options", MakeReadOptions);
  module.def("open_split", OpenSplit, Unlocked());
}

void DefineWriter(nb::module_& module) {
  nb::class_<Writer>(module, "Writer")
      .def("insert", Insert<Writer>)
      .def("delete", Delete)
      .def("truncate_all", TruncateAll, Unlocked())
      .def(
          "finish", [](const Writer& writer) { Check(writer->Finish()); }, Unlocked())
      .def("close", &Writer::Close, Unlocked());
}

void DefineStream(nb::module_& module) {
  const auto commit = [](const Stream& stream, const std::string& position) {
    Check(stream->Commit(position));
  };
  nb::class_<Stream>(module, "Stream")
      .def("position", [](const Stream& stream) { return std::string(stream->position()); })
      .def("insert", Insert<Stream>)
      .def("commit", commit, Unlocked())
      .def(
          "abort", [](const Stream& stream) { stream->Abort(); }, Unlocked())
      .def(
          "idle", [](const Stream& stream) { stream->Idle(); }, Unlocked())
      .def("close", &Stream::Close, Unlocked());
}

void DefineTransaction(nb::module_& module) {
  const auto commit = [](const Transaction& txn) { Check(txn->Commit()); };
  const auto abort = [](const Transaction& txn) { Check(txn->Abort()); };
  nb::class_<Transaction>(module, "Transaction")
      .def("id", [](const Transaction& txn) { return txn->id().value(); })
      .def("state", [](const Transaction& txn) { return txn->state(); })
      .def("commit", commit, Unlocked())
      .def("abort", abort, Unlocked())
      .def("lock", Lock, Unlocked())
      .def("check_missed_rows", CheckMissedRows, Unlocked())
      .def("read", OpenReader, nb::arg(), nb::arg(), nb::arg().none(), Unlocked())
      .def("splits", PlanSplits)
      .def("find_rows", FindRows, nb::arg(), nb::arg(), nb::arg(), nb::arg(), nb::arg().none())
      .def("write", OpenWriter, Unlocked())
      .def("add_columns", AddColumns, Unlocked())
      .def("merge", Merge);
}

void DefineSession(nb::module_& module) {
  const auto call = [](const Session& session, const std::string& method, const std::string& json) {
    return Check(session->Call(method, json));
  };
  const auto list = [](const Session& session, const std::string& method, const std::string& json) {
    return Check(session->List(method, json));
  };
  nb::class_<Session>(module, "Session")
      .def("begin", Begin, Unlocked())
      .def("stream", OpenStream, Unlocked())
      .def("create_table", CreateTable)
      .def("drop_table", DropTable, Unlocked())
      .def("compact", Compact, nb::arg(), nb::arg(), nb::arg(), nb::arg().none(), Unlocked())
      .def("call", call, Unlocked())
      .def("list", list, Unlocked())
      .def("close", &Session::Close, Unlocked());
  module.def("connect", Connect, Unlocked());
}

void DefineModule(nb::module_& module) {
  // A session that is still referenced when the interpreter exits is not a leak to report.
  nb::set_leak_warnings(false);
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);  // as in skepctl
  nb::register_exception_translator([](const std::exception_ptr& thrown, void*) {
    try {
      std::rethrow_exception(thrown);
    } catch (const StatusError& error) {
      RaiseInPython(error.status);
    }
  });
  module.attr("version") = SKEP_PACKAGE_VERSION;
  module.def("parse_table_name", [](const std::string& table) {
    const TableName name = NameOf(table);
    return std::tuple(name.database, name.table);
  });
  DefineEnums(module);
  DefineReading(module);
  DefineWriter(module);
  DefineStream(module);
  DefineTransaction(module);
  DefineSession(module);
  DefineSql(module);
}

}  // namespace
}  // namespace skep::python

NB_MODULE(_native, module) { skep::python::DefineModule(module); }
