#pragma once

// The remedy of an error: the one command to run next, as it can be pasted into a shell. It travels
// in the error's metadata, so that no program has to search a sentence for it.

#include <string>
#include <string_view>

#include <absl/status/status.h>

#include "storage/model/names.h"

namespace skep {

inline constexpr char kRemedyKey[] = "remedy";

// `text` as one word of a POSIX shell. It is quoted only if it must be.
std::string ShellWord(std::string_view text);
// DB.TABLE or DB.TABLE/PARTITION as such a word.
std::string ShellWord(const TableName& table, const std::string& partition);

// "skepctl repair DB.TABLE/PARTITION"
std::string RepairCommand(const TableName& table, const std::string& partition = "");

// Adds `command` to the metadata, and "; run `COMMAND`" to the message. Returns OK, and an error
// that has a remedy, unchanged.
absl::Status WithRemedy(const absl::Status& error, const std::string& command);
// Empty if the error has none.
std::string RemedyOf(const absl::Status& error);

}  // namespace skep
