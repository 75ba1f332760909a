#include "client/cli/compaction/compaction_text.h"

#include "client/cli/output/human.h"

namespace skep::cli {

std::string PercentDone(const v1::CompactionBytes& bytes) {
  const int64_t total = bytes.total();
  if (total <= 0) return "";
  return std::to_string(100 * (bytes.copied() + bytes.rewritten()) / total) + "%";
}

std::string BytesClause(const v1::CompactionBytes& bytes) {
  if (bytes.total() <= 0) return "";
  return ", " + FormatBytes(bytes.copied()) + " copied, " + FormatBytes(bytes.rewritten()) +
         " rewritten";
}

}  // namespace skep::cli
