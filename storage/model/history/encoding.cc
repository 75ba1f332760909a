#include "storage/model/history/encoding.h"

#include <algorithm>
#include <utility>

namespace skep {
namespace {

// A zigzag varint of the difference from `base`.
void PutHistoryNumber(std::string& out, int64_t number, int64_t base = 0) {
  const uint64_t difference = static_cast<uint64_t>(number) - static_cast<uint64_t>(base);
  uint64_t rest = (difference << 1) ^ (0 - (difference >> 63));
  for (; rest >= 0x80; rest >>= 7) out.push_back(static_cast<char>(rest | 0x80));
  out.push_back(static_cast<char>(rest));
}

// The lengths of the prefix and the suffix that it shares with `base`, and what is between them.
void PutHistoryText(std::string& out, std::string_view text, std::string_view base = "") {
  const int64_t prefix = std::ranges::mismatch(text, base).in1 - text.begin();
  text.remove_prefix(prefix);
  base.remove_prefix(prefix);
  const int64_t suffix =
      std::mismatch(text.rbegin(), text.rend(), base.rbegin(), base.rend()).first - text.rbegin();
  text.remove_suffix(suffix);
  for (const int64_t length : {prefix, suffix, std::ssize(text)}) PutHistoryNumber(out, length);
  out.append(text);
}

// The first error ends the bytes.
class HistoryReader {
 public:
  explicit HistoryReader(std::string_view bytes) : rest_(bytes) {}

  bool ok() const { return ok_; }
  bool at_end() const { return rest_.empty(); }

  int64_t Number(int64_t base = 0) {
    uint64_t value = 0;
    for (int shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
      const auto byte = static_cast<uint8_t>(rest_.front());
      rest_.remove_prefix(1);
      value |= uint64_t{byte & 0x7fU} << shift;
      if (byte < 0x80)
        return static_cast<int64_t>(static_cast<uint64_t>(base) +
                                    ((value >> 1) ^ (0 - (value & 1))));
    }
    return Fail();
  }

  size_t AtMost(size_t most) {
    const auto number = static_cast<size_t>(Number());
    return number <= most ? number : Fail();
  }

  // Of things that follow and take at least a byte each.
  size_t Count() {
    const auto count = static_cast<size_t>(Number());
    return count <= rest_.size() ? count : Fail();
  }

  std::optional<int64_t> Optional() {
    const int64_t number = Number();
    return number < 0 ? std::nullopt : std::optional(number);
  }

  std::string Text(std::string base = "") {
    const size_t prefix = AtMost(base.size());
    const size_t suffix = AtMost(base.size() - prefix);
    const size_t length = Count();
    base.replace(prefix, base.size() - prefix - suffix, rest_.substr(0, length));
    rest_.remove_prefix(length);
    return base;
  }

 private:
  int Fail() {
    ok_ = false;
    rest_ = {};
    return 0;
  }

  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace

void AppendVersion(const CommittedVersion& version,
                   const CommittedVersion& previous,
                   std::string& bytes) {
  PutHistoryNumber(bytes, (version.time - previous.time).count());
  PutHistoryNumber(bytes, version.seq.value(), previous.seq.value());
  PutHistoryNumber(bytes, version.high, previous.high);
  PutHistoryNumber(bytes, version.low, version.high);
  PutHistoryNumber(bytes, std::ssize(version.write_ids.intervals()));
  for (const auto& [first, last] : version.write_ids.intervals()) {
    PutHistoryNumber(bytes, first, version.high);
    PutHistoryNumber(bytes, last, first);
  }
  PutHistoryText(bytes, version.user, previous.user);
  PutHistoryNumber(bytes, static_cast<int64_t>(version.op));
  PutHistoryNumber(bytes, version.rows.added.value_or(-1));
  PutHistoryNumber(bytes, version.rows.removed.value_or(-1));
}

std::optional<std::vector<CommittedVersion>> DecodeVersions(int64_t first_number,
                                                            std::string_view bytes) {
  HistoryReader in(bytes);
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
  PutHistoryNumber(bytes, former.last_version);
  PutHistoryNumber(bytes, std::ssize(former.columns));
  for (const Column& column : former.columns) {
    PutHistoryText(bytes, column.name);
    PutHistoryText(bytes, column.type.ToString());
  }
  for (const auto& [key, value] : former.properties) {
    PutHistoryText(bytes, key);
    PutHistoryText(bytes, value);
  }
  return bytes;
}

std::optional<FormerColumns> DecodeFormerColumns(std::string_view bytes) {
  HistoryReader in(bytes);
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
    PutHistoryText(bytes, path, std::exchange(previous, path));
    for (const int64_t number :
         {file.size, file.checksum, int64_t{file.damaged}, file.output_seq.value()})
      PutHistoryNumber(bytes, number);
  }
  return bytes;
}

bool DecodeRecordedFiles(std::string_view bytes, FileVisitor visit) {
  HistoryReader in(bytes);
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
