#include "client/sql/engine/engine.h"

#include <numeric>
#include <utility>

#include <arrow/record_batch.h>
#include <fmt/format.h>

#include "client/sql/engine/seeded_random.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::sql {
namespace {

// Returns false if a factor is too large.
bool MultiplyAll(const std::vector<VectorReader>& factors,
                 idx_t size,
                 const HiveType& type,
                 duckdb_vector output) {
  thread_local std::vector<int64_t> scratch;
  scratch.resize(2 * size);
  const std::span<int64_t> left(scratch.data(), size), right(scratch.data() + size, size);
  if (!factors[0].LoadNarrow(left) || !factors[1].LoadNarrow(right)) return false;
  auto* const products = static_cast<duckdb_hugeint*>(duckdb_vector_get_data(output));
  for (idx_t row = 0; row < size; ++row) {
    const Int128 product = Int128{left[row]} * right[row];
    products[row] = {static_cast<uint64_t>(product), static_cast<int64_t>(product >> 64)};
  }
  for (const VectorReader& factor : factors) {
    for (idx_t row = 0; factor.may_have_nulls() && row < size; ++row) {
      if (factor.IsNull(row)) StoreScalar(nullptr, type, output, row);
    }
  }
  return true;
}

}  // namespace

absl::Status OutOfMemory() {
  return absl::ResourceExhaustedError(
      "Out of Memory: the system has refused an allocation; give the process more memory, or "
      "lower skep.memory.limit so that the query spills sooner");
}

absl::StatusOr<std::unique_ptr<Engine>> Engine::Open(fs::FileSystem& fs) {
  SKEP_RETURN_IF_ERROR(duckdb_library.Load());
  if (const auto needed = SkepDuckdbExtension()->duckdb_version;
      needed != duckdb_library_version()) {
    return absl::FailedPreconditionError(
        fmt::format("the program has loaded DuckDB {}, but Skep needs {}; use Skep's libduckdb.so",
                    duckdb_library_version(),
                    needed));
  }
  std::unique_ptr<Engine> engine(new Engine(fs));
  const std::pair<const char*, std::string> options[] = {
      {"autoinstall_known_extensions", "false"},
      {"autoload_known_extensions", "false"},
      {"preserve_insertion_order", "false"},  // otherwise one thread does a scan
      {"temp_directory", engine->spill_.value_or("")}};
  Owned<duckdb_config, duckdb_destroy_config> config;
  duckdb_create_config(&*config);
  for (const auto& [name, value] : options) duckdb_set_config(*config, name, value.c_str());
  char* error = nullptr;
  if (duckdb_open_ext(nullptr, &*engine->database_, *config, &error) == DuckDBError ||
      duckdb_connect(*engine->database_, &*engine->connection_) == DuckDBError ||
      !engine->scans_.Register(*engine->connection_) ||
      !RegisterSeededRandom(*engine->connection_)) {
    const std::unique_ptr<char, void (*)(void*)> owner(error, duckdb_free.get());
    return MakeError(
        ErrorReason::kInternal,
        fmt::format("cannot start DuckDB: {}", error != nullptr ? error : "no reason"));
  }
  SKEP_RETURN_IF_ERROR(engine->FirstRow({"SET max_expression_depth = 5000"}).status());
  return engine;
}

std::string Engine::DefineFunction(const std::string& label,
                                   const std::vector<HiveType>& parameters,
                                   const HiveType& result,
                                   Kernel kernel,
                                   Shortcut shortcut) {
  std::string key = label + " " + result.ToString();
  for (const HiveType& parameter : parameters) key += " " + parameter.ToString();
  const auto [entry, is_new] = functions_.try_emplace(key);
  Function& function = entry->second;
  if (!is_new) return function.name;
  function = {fmt::format("hive_{}_{}", label.substr(0, label.find(' ')), functions_.size()),
              parameters,
              result,
              std::move(kernel),
              shortcut};
  const Owned<duckdb_scalar_function, duckdb_destroy_scalar_function> definition(
      duckdb_create_scalar_function());
  duckdb_scalar_function_set_name(*definition, function.name.c_str());
  for (const HiveType& parameter : parameters) {
    duckdb_scalar_function_add_parameter(*definition, *MakeLogicalType(parameter));
  }
  duckdb_scalar_function_set_return_type(*definition, *MakeLogicalType(result));
  duckdb_scalar_function_set_extra_info(*definition, &function, nullptr);
  duckdb_scalar_function_set_function(*definition, CallFunction);
  // If this fails, so does the query that names the function.
  duckdb_register_scalar_function(*connection_, *definition);
  return function.name;
}

void Engine::CallFunction(duckdb_function_info info,
                          duckdb_data_chunk input,
                          duckdb_vector output) {
  const auto& function = *static_cast<const Function*>(duckdb_scalar_function_get_extra_info(info));
  std::vector<VectorReader> readers;
  for (const HiveType& parameter : function.parameters) {
    readers.emplace_back(duckdb_data_chunk_get_vector(input, readers.size()), parameter);
  }
  const idx_t size = duckdb_data_chunk_get_size(input);
  if (function.shortcut == Shortcut::kProduct &&
      MultiplyAll(readers, size, function.result, output))
    return;
  std::vector<Scalar> arguments(readers.size());
  Scalar result;
  for (idx_t row = 0; row < size; ++row) {
    size_t loaded = 0;
    for (; loaded < readers.size() && !readers[loaded].IsNull(row); ++loaded) {
      readers[loaded].Load(row, &arguments[loaded]);
    }
    const Computed outcome =
        loaded < readers.size() ? Computed::kNull : function.kernel(arguments, &result);
    if (outcome == Computed::kError) {
      return duckdb_scalar_function_set_error(info, result.text.c_str());
    }
    StoreScalar(outcome == Computed::kValue ? &result : nullptr, function.result, output, row);
  }
}

absl::Status Engine::ErrorOf(std::string_view message) const {
  // The rest quotes the translated statement, which the user did not write.
  message = message.substr(0, message.find("\n\nLINE "));
  if (message.starts_with("INTERRUPT")) return absl::CancelledError("interrupted");
  for (const std::string_view prefix :
       {"Invalid Input Error: ", "Out of Range Error: ", "Conversion Error: "}) {
    if (!message.starts_with(prefix)) continue;
    message.remove_prefix(prefix.size());
    if (message.starts_with("Type INT128") && message.find("type INT64") != message.npos)
      message = "a result is out of range for BIGINT; CAST the operand to DECIMAL(38,0)";
    return MakeError(
        ErrorReason::kValueOutOfRange,
        std::string(message.substr(0, message.find('\n'))) +
            (message.starts_with("Overflow") ? " CAST an operand to a wider type" : ""));
  }
  if (message.starts_with("Out of Memory")) {  // the other lines name DuckDB's settings
    message = message.substr(0, message.find('\n'));
    if (message.ends_with("Allocation failure")) return OutOfMemory();
    if (!spill_.ok()) return Annotate(spill_.status(), "the query exceeds skep.memory.limit");
    const bool is_disk = message.find("failed to offload") != message.npos;
    return absl::ResourceExhaustedError(fmt::format(
        "{}; {}", message, is_disk ? "make room in TMPDIR" : "raise skep.memory.limit"));
  }
  const bool internal = message.starts_with("INTERNAL") || message.starts_with("FATAL");
  message = message.substr(0, message.find('\n'));
  if (internal) return MakeError(ErrorReason::kInternal, "DuckDB failed: " + std::string(message));
  if (const size_t label = message.find("Error: "); label != message.npos)
    message.remove_prefix(label + 7);
  if (message.starts_with("Cannot perform non-inner join on subquery")) {
    message =
        "a subquery in ON of an outer, semi or anti join would be computed for each pair of rows; "
        "make its result a column of one side";
  }
  return MakeError(ErrorReason::kNotSupported,
                   "the query engine refuses the statement: " + std::string(message));
}

absl::Status Engine::UseOneThread(bool one) {
  if (one != usual_threads_.empty()) return absl::OkStatus();
  std::string usual = std::exchange(usual_threads_, {});
  if (one) {
    SKEP_ASSIGN_OR_RETURN(const auto row,
                          FirstRow({"SELECT CAST(current_setting('threads') AS VARCHAR)", {{}}}));
    usual = row[0].value_or(Scalar()).text;
  }
  absl::Status status = FirstRow({"SET threads = " + (one ? "1" : usual)}).status();
  if (one || !status.ok()) usual_threads_ = std::move(usual);
  return status;
}

absl::Status Engine::Run(const Plan& plan, const ChunkConverter& convert) {
  const bool seeded = plan.sql.find(kSeededRandom) != std::string::npos;
  SKEP_RETURN_IF_ERROR(UseOneThread(seeded));
  bool delivered = false;
  absl::Status status = RunOnce(plan, seeded, convert, &delivered);
  if (!absl::IsResourceExhausted(status) || delivered || seeded || plan.scans.empty())
    return status;
  // Each thread holds a block of every partition that is spilled, so one thread can make more.
  if (!UseOneThread(true).ok() || usual_threads_ == "1") return status;
  return RunOnce(plan, seeded, convert, &delivered);
}

absl::Status Engine::RunOnce(const Plan& plan,
                             bool seeded,
                             const ChunkConverter& convert,
                             bool* delivered) {
  scans_.StartQuery(&plan.scans, seeded);
  absl::Status status;
  const auto read = [&](duckdb_data_chunk data) -> ChunkDelivery {
    Chunk chunk{duckdb_data_chunk_get_size(data)};
    for (const Column& column : plan.columns) {
      chunk.columns.emplace_back(duckdb_data_chunk_get_vector(data, chunk.columns.size()),
                                 column.type);
    }
    return [&, action = convert(chunk)] {
      *delivered = true;
      status = action.ok() ? (*action)() : action.status();
      return status.ok();
    };
  };
  const auto error = SkepDuckdbExtension()->run_query(*connection_, plan.sql, read);
  status.Update(scans_.status());
  return status.ok() && error ? ErrorOf(*error) : status;
}

absl::StatusOr<std::vector<std::optional<Scalar>>> Engine::FirstRow(const Plan& plan) {
  std::vector<std::optional<Scalar>> row;
  SKEP_RETURN_IF_ERROR(Run(plan, [&row](const Chunk& chunk) -> ChunkAction {
    std::vector<std::optional<Scalar>> first;
    for (const VectorReader& column : chunk.columns) {
      std::optional<Scalar>& value = first.emplace_back();
      if (!column.IsNull(0)) column.Load(0, &value.emplace());
    }
    return [&row, first = std::move(first)] {
      if (row.empty()) row = first;
      return absl::OkStatus();
    };
  }));
  row.resize(plan.columns.size());
  return row;
}

absl::StatusOr<std::shared_ptr<arrow::RecordBatch>> ToBatch(const Chunk& chunk,
                                                            size_t first,
                                                            const std::vector<Column>& columns,
                                                            std::span<const idx_t> rows) {
  format::BatchBuilder builder(columns);
  for (size_t i = 0; i < columns.size(); ++i) {
    for (const idx_t row : rows) {
      if (chunk.columns[first + i].AppendTo(row, builder.column(i))) continue;
      return MakeError(ErrorReason::kValueOutOfRange,
                       fmt::format("a value of column `{}` is outside the range of {}",
                                   columns[i].name,
                                   columns[i].type.ToString()),
                       {{"column_name", columns[i].name}});
    }
  }
  return builder.Finish(std::ssize(rows));
}

absl::StatusOr<std::shared_ptr<arrow::RecordBatch>> ToBatch(const Chunk& chunk,
                                                            const std::vector<Column>& columns) {
  const auto schema = format::ArrowSchemaOf(columns);
  arrow::ArrayDataVector arrays;
  for (int i = 0; i < std::ssize(columns); ++i) {
    if (arrays.emplace_back(chunk.columns[i].ToArray(chunk.size, schema->field(i)->type())))
      continue;
    std::vector<idx_t> rows(chunk.size);
    std::iota(rows.begin(), rows.end(), 0);
    SKEP_ASSIGN_OR_RETURN(const auto one, ToBatch(chunk, i, {columns[i]}, rows));
    arrays.back() = one->column_data(0);
  }
  return arrow::RecordBatch::Make(schema, static_cast<int64_t>(chunk.size), std::move(arrays));
}

}  // namespace skep::sql
