#include "client/cli/compaction/compaction_text.h"

#include "client/cli/output/human.h"
#include "proto/wire/reply_text.h"

namespace skep::cli {

std::string PercentDone(const v1::CompactionBytes& bytes) {
  const int64_t total = bytes.total();
  if (total <= 0) return "";
  return std::to_string(100 * (bytes.copied() + bytes.rewritten()) / total) + "%";
}

std::string PercentAndTimeLeft(const v1::Compaction& compaction, Timestamp now) {
  const v1::CompactionBytes& bytes = compaction.bytes();
  const int64_t done = bytes.copied() + bytes.rewritten();
  const auto elapsed = now - wire::TimeOf(compaction.start_time()).value_or(now);
  if (compaction.state() != v1::COMPACTION_STATE_WORKING || done <= bytes.total() / 10 ||
      done >= bytes.total() || elapsed < std::chrono::seconds(1))
    return PercentDone(bytes);
  const double ratio = static_cast<double>(bytes.total() - done) / static_cast<double>(done);
  return PercentDone(bytes) + ", " +
         FormatSpan(std::chrono::ceil<std::chrono::seconds>(elapsed * ratio)) + " left";
}

std::string BytesClause(const v1::CompactionBytes& bytes) {
  if (bytes.total() <= 0) return "";
  return ", " + FormatBytes(bytes.copied()) + " copied, " + FormatBytes(bytes.rewritten()) +
         " rewritten";
}

}  // namespace skep::cli
