// Functions that are too simple to pay for the call of a kernel for each row.

#include <cmath>

#include <duckdb/common/vector_operations/unary_executor.hpp>
#include <duckdb/main/extension/extension_loader.hpp>

#include "client/sql/extension/optimizer.h"
#include "storage/model/values/temporal.h"

namespace skep::sql {
namespace {

// The whole units of a time in nanoseconds. Those from 1678 to 2261 have only 64 bits.
template <int64_t kUnit>
int64_t UnitsOf(duckdb::hugeint_t time) {
  const auto narrow = static_cast<int64_t>(time.lower);
  if (time.upper == narrow >> 63) return FloorDivide(narrow, kUnit);
  const __int128 wide = __int128{time.upper} << 64 | time.lower;
  return static_cast<int64_t>((wide - (wide < 0 ? kUnit - 1 : 0)) / kUnit);
}

template <int64_t kUnit, class Count = int64_t>
void CountUnits(duckdb::DataChunk& input,
                duckdb::ExpressionState& /*state*/,
                duckdb::Vector& output) {
  duckdb::UnaryExecutor::Execute<duckdb::hugeint_t, Count>(
      input.data[0], output, input.size(), [](duckdb::hugeint_t time) {
        return static_cast<Count>(UnitsOf<kUnit>(time));
      });
}

// The hour, minute or second of a time in nanoseconds.
template <int64_t kUnit, int32_t kPeriod>
void FieldOfTime(duckdb::DataChunk& input,
                 duckdb::ExpressionState& /*state*/,
                 duckdb::Vector& output) {
  duckdb::UnaryExecutor::Execute<duckdb::hugeint_t, int32_t>(
      input.data[0], output, input.size(), [](duckdb::hugeint_t time) {
        const int64_t units = UnitsOf<kUnit * 1'000'000'000>(time);
        return static_cast<int32_t>(units - FloorDivide(units, kPeriod) * kPeriod);
      });
}

enum class Mode { kRound, kBround, kTrunc };

// Rounds the shortest decimal of a double without printing it. The second argument is a constant
// power of ten up to 1e22. A decimal of up to 15 digits is the shortest one of its nearest double,
// which a division of exact operands gives, so a comparison with that tells which way to round.
// The result is NULL for longer ones, and for values that Hive cannot make a decimal.
template <Mode kMode>
void RoundDoubles(duckdb::DataChunk& input,
                  duckdb::ExpressionState& /*state*/,
                  duckdb::Vector& output) {
  constexpr double kHalf = kMode == Mode::kTrunc ? 0 : 0.5;
  const auto unit = input.data[1].GetValue(0).GetValue<double>();
  duckdb::UnaryExecutor::ExecuteWithNulls<double, double>(
      input.data[0],
      output,
      input.size(),
      [unit](double value, duckdb::ValidityMask& valid, idx_t row) {
        const double size = std::abs(value);
        if (!(size * unit < 1e14 && size > 1e-99)) {
          if (value != 0) valid.SetInvalid(row);
          return value;
        }
        const auto upper = static_cast<int64_t>(size * unit + 0.5 + kHalf);
        const double boundary = (static_cast<double>(upper) - kHalf) / unit;
        const bool tie_rounds_down = kMode == Mode::kBround && upper % 2 == 1;
        const int64_t rounded = upper - (tie_rounds_down ? size <= boundary : size < boundary);
        return static_cast<double>(value < 0 ? -rounded : rounded) / unit;
      });
}

}  // namespace

void RegisterFunctions(duckdb::DatabaseInstance& database) {
  using enum duckdb::LogicalTypeId;
  duckdb::ExtensionLoader loader(database, "skep");
  loader.RegisterFunction({"hive_micros", {HUGEINT}, BIGINT, CountUnits<1'000>});
  loader.RegisterFunction({"hive_millis", {HUGEINT}, BIGINT, CountUnits<1'000'000>});
  loader.RegisterFunction({"hive_seconds", {HUGEINT}, BIGINT, CountUnits<1'000'000'000>});
  loader.RegisterFunction(
      {"hive_date", {HUGEINT}, DATE, CountUnits<kMicrosPerDay * 1'000, int32_t>});
  loader.RegisterFunction({"hive_hour", {HUGEINT}, INTEGER, FieldOfTime<3'600, 24>});
  loader.RegisterFunction({"hive_minute", {HUGEINT}, INTEGER, FieldOfTime<60, 60>});
  loader.RegisterFunction({"hive_second", {HUGEINT}, INTEGER, FieldOfTime<1, 60>});
  loader.RegisterFunction({"hive_round", {DOUBLE, DOUBLE}, DOUBLE, RoundDoubles<Mode::kRound>});
  loader.RegisterFunction({"hive_bround", {DOUBLE, DOUBLE}, DOUBLE, RoundDoubles<Mode::kBround>});
  loader.RegisterFunction({"hive_trunc", {DOUBLE, DOUBLE}, DOUBLE, RoundDoubles<Mode::kTrunc>});
}

}  // namespace skep::sql
