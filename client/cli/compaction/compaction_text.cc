#include "client/cli/compaction/compaction_text.h"

namespace skep::cli {

std::string PercentDone(const Json& bytes) {
  const int64_t total = Number(bytes, "total");
  if (total <= 0) return "";
  return std::to_string(100 * (Number(bytes, "copied") + Number(bytes, "rewritten")) / total) + "%";
}

std::string BytesClause(const Json& bytes) {
  if (Number(bytes, "total") <= 0) return "";
  return ", " + FormatBytes(Number(bytes, "copied")) + " copied, " +
         FormatBytes(Number(bytes, "rewritten")) + " rewritten";
}

}  // namespace skep::cli
