#pragma once

// Names that are known not to hold table data.

#include <string_view>

namespace skep::acid {

// In a compaction's output on an object store until it is complete. It protects those who read
// without a server and take every transaction for committed.
inline constexpr std::string_view kUnfinishedFile = "_skep_unfinished";

// In the output of a rebalance, which a restore could not otherwise tell from a major compaction's.
inline constexpr std::string_view kRebalanceFile = "_skep_rebalance";

// In every output: its own files. One with a Hive 3 name is read before its compaction commits.
inline constexpr std::string_view kOutputListFile = "_skep_outputs";

// In a base that a sort wrote, or a major compaction of one: the order, and how much of it holds.
inline constexpr std::string_view kOrderFile = "_skep_order";

// An empty base that every snapshot sees (table/placeholder_base.h). For Skep it is a hidden
// directory. Its padding is one digit wider than that of any real base.
inline constexpr std::string_view kPlaceholderBase = "base_00000000";

// True for the bookkeeping files of Hive, Hadoop, Spark, object stores, NFS, file browsers and
// Skep. Most are hidden names, but not all: "p=1_$folder$" is a marker too.
bool IsMarkerFile(std::string_view name);

// True for Skep's trash and work directories and for filesystem snapshot directories.
bool IsMarkerDirectory(std::string_view name);

}  // namespace skep::acid
