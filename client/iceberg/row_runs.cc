#include "client/iceberg/row_runs.h"

#include <algorithm>

#include "storage/base/crc32c.h"
#include "storage/format/avro/binary.h"
#include "storage/format/file_errors.h"

namespace skep::iceberg {
namespace {

IdRun Part(const IdRun& run, int64_t skipped, int64_t length) {
  IdRun part{run.first, length, run.position + skipped};
  part.first.row_id += skipped;
  return part;
}

}  // namespace

void Append(const IdRun& run, IdRuns* runs) {
  if (run.length <= 0) return;
  if (!runs->empty() && runs->back().end() == run.first &&
      runs->back().position + runs->back().length == run.position) {
    runs->back().length += run.length;
  } else {
    runs->push_back(run);
  }
}

void AppendAcidRuns(std::span<const orc::AcidRun> from, int64_t position, IdRuns* runs) {
  for (const orc::AcidRun& run : from) {
    const int64_t step = run.row_id_step == 1 ? run.length : 1;
    for (int64_t row = 0; row < run.length; row += step)
      Append({run.KeyAt(row), step, position + row}, runs);
    position += run.length;
  }
}

int64_t CountIds(std::span<const IdRun> runs) {
  int64_t count = 0;
  for (const IdRun& run : runs) count += run.length;
  return count;
}

bool SortById(IdRuns* runs) {
  if (!std::ranges::is_sorted(*runs, {}, &IdRun::first))
    std::ranges::sort(*runs, {}, &IdRun::first);
  const auto overlap = [](const IdRun& a, const IdRun& b) { return b.first < a.end(); };
  return std::ranges::adjacent_find(*runs, overlap) == runs->end();
}

Division Divide(std::span<const IdRun> runs, std::span<const IdRun> set) {
  Division division;
  auto next = set.begin();  // the first that ends after the current id
  for (const IdRun& run : runs) {
    const auto is_before = [&run](const IdRun& other) { return other.end() <= run.first; };
    if (next != set.end() && is_before(*next)) ++next;
    const bool in_place =
        (next == set.begin() || is_before(next[-1])) && (next == set.end() || !is_before(*next));
    if (!in_place) next = std::ranges::partition_point(set, is_before);
    int64_t done = 0;
    for (; next != set.end() && next->first < run.end(); ++next) {
      const int64_t begin = std::max<int64_t>(next->first.row_id - run.first.row_id, 0);
      const int64_t end = std::min(next->end().row_id - run.first.row_id, run.length);
      Append(Part(run, done, begin - done), &division.outside);
      Append(Part(run, begin, end - begin), &division.inside);
      done = end;
      if (run.end() < next->end()) break;
    }
    Append(Part(run, done, run.length - done), &division.outside);
  }
  return division;
}

std::vector<int64_t> MissingPositions(std::span<const IdRun> runs, int64_t rows) {
  std::vector<int64_t> missing;
  int64_t next = 0;
  for (const IdRun& run : runs) {
    for (; next < run.position; ++next) missing.push_back(next);
    next += run.length;
  }
  for (; next < rows; ++next) missing.push_back(next);
  return missing;
}

// Each number is the difference from the end of the run before. A checksum comes first.
std::string EncodeRuns(const std::vector<IdRuns>& files) {
  std::string body;
  for (const IdRuns& runs : files) {
    format::AppendAvroLong(std::ssize(runs), &body);
    IdRun last;
    for (const IdRun& run : runs) {
      for (const int64_t number : {run.first.original_write_id - last.first.original_write_id,
                                   int64_t{run.first.bucket} - last.first.bucket,
                                   run.first.row_id - last.end().row_id,
                                   run.length,
                                   run.position - last.position - last.length})
        format::AppendAvroLong(number, &body);
      last = run;
    }
  }
  std::string bytes;
  format::AppendAvroLong(Crc32c(body), &bytes);
  return bytes + body;
}

absl::StatusOr<std::vector<IdRuns>> DecodeRuns(const std::string& path, std::string_view bytes) {
  format::AvroInput input(bytes);
  const int64_t checksum = input.Long();
  if (!input.ok() || checksum != Crc32c(bytes.substr(bytes.size() - input.remaining())))
    return format::DamagedFile(path, "its checksum differs");
  std::vector<IdRuns> files;
  while (input.remaining() > 0) {
    IdRuns& runs = files.emplace_back();
    IdRun run;
    for (int64_t left = input.Long(); left > 0 && input.ok(); --left) {
      run.first.original_write_id += input.Long();
      run.first.bucket = static_cast<int32_t>(run.first.bucket + input.Long());
      run.first.row_id += run.length + input.Long();
      run.position += run.length;
      run.length = input.Long();
      run.position += input.Long();
      runs.push_back(run);
    }
    runs.shrink_to_fit();
  }
  if (!input.ok()) return format::DamagedFile(path, "it ends early");
  return files;
}

}  // namespace skep::iceberg
