#include "storage/model/history/encoding.h"

#include <algorithm>
#include <utility>

#include "storage/model/packed_fields.h"

namespace skep {

void AppendVersion(const CommittedVersion& version,
                   const CommittedVersion& previous,
                   std::string& bytes) {
  PackNumber(bytes, (version.time - previous.time).count());
  PackNumber(bytes, version.seq.value(), previous.seq.value());
  PackNumber(bytes, version.high, previous.high);
  PackNumber(bytes, version.low, version.high);
  PackNumber(bytes, std::ssize(version.write_ids.intervals()));
  for (const auto& [first, last] : version.write_ids.intervals()) {
    PackNumber(bytes, first, version.high);
    PackNumber(bytes, last, first);
  }
  PackText(bytes, version.user, previous.user);
  PackNumber(bytes, static_cast<int64_t>(version.op));
  PackNumber(bytes, version.rows.added.value_or(-1));
  PackNumber(bytes, version.rows.removed.value_or(-1));
}

std::optional<std::vector<CommittedVersion>> DecodeVersions(int64_t first_number,
                                                            std::string_view bytes) {
  PackedReader in(bytes);
  std::vector<CommittedVersion> versions;
  for (CommittedVersion version{first_number}; !in.at_end(); ++version.number) {
    version.time =
        Timestamp(Timestamp::duration(in.Number(version.time.time_since_epoch().count())));
    version.seq = CommitSeq(in.Number(version.seq.value()));
    version.high = in.Number(version.high);
    version.low = in.Number(version.high);
    version.write_ids = {};
    for (size_t left = in.Count(); left > 0; --left) {
      const int64_t first = in.Number(version.high);
      const int64_t last = in.Number(first);
      if (first < 1 || last < first) return std::nullopt;
      version.write_ids.AddRange(first, last);
    }
    version.user = in.Text(std::move(version.user));
    version.op = static_cast<VersionOp>(in.AtMost(static_cast<size_t>(VersionOp::kReplicate)));
    version.rows = {in.Optional(), in.Optional()};
    versions.push_back(version);
  }
  if (!in.ok() || versions.empty()) return std::nullopt;
  return versions;
}

std::string EncodeFormerColumns(const FormerColumns& former) {
  std::string bytes;
  PackNumber(bytes, former.last_version);
  PackNumber(bytes, std::ssize(former.columns));
  for (const Column& column : former.columns) {
    PackText(bytes, column.name);
    PackText(bytes, column.type.ToString());
  }
  for (const auto& [key, value] : former.properties) {
    PackText(bytes, key);
    PackText(bytes, value);
  }
  return bytes;
}

std::optional<FormerColumns> DecodeFormerColumns(std::string_view bytes) {
  PackedReader in(bytes);
  FormerColumns former{in.Number()};
  for (size_t left = in.Count(); left > 0; --left) {
    std::string name = in.Text();
    absl::StatusOr<HiveType> type = ParseHiveType(in.Text());
    if (!type.ok()) return std::nullopt;
    former.columns.push_back({std::move(name), *std::move(type), ""});
  }
  while (!in.at_end()) {
    const std::string key = in.Text();
    former.properties[key] = in.Text();
  }
  if (!in.ok()) return std::nullopt;
  return former;
}

std::string EncodeRecordedFiles(const RecordedFiles& files) {
  std::string bytes;
  std::string_view previous;
  for (const auto& [path, file] : files) {
    PackText(bytes, path, std::exchange(previous, path));
    for (const int64_t number :
         {file.size, file.checksum, int64_t{file.damaged}, file.output_seq.value()})
      PackNumber(bytes, number);
  }
  return bytes;
}

bool DecodeRecordedFiles(std::string_view bytes, FileVisitor visit) {
  PackedReader in(bytes);
  for (std::string path; !in.at_end();) {
    path = in.Text(std::move(path));
    const RecordedFile file{.size = in.Number(),
                            .checksum = in.Number(),
                            .damaged = in.AtMost(1) == 1,
                            .output_seq = CommitSeq(in.Number())};
    if (in.ok()) visit(path, file);
  }
  return in.ok();
}

}  // namespace skep
