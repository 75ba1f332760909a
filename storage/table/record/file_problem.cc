#include "storage/table/record/file_problem.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/table/record/manifest.h"
#include "storage/table/record/rebalance_check.h"
#include "storage/table/record/recorded_files.h"
#include "storage/table/sources.h"

namespace skep::table {
namespace {

std::string WayOut(const FileProblem& problem, const std::string& object) {
  const std::string accept = fmt::format("with `skepctl accept-files {}`", object);
  if (!problem.replaceable_output.empty()) {
    return fmt::format(
        "Nothing is lost unless the inputs of its compaction, which are in place, are damaged too. "
        "Move {} out of the table, and they are read instead",
        JoinText(problem.replaceable_output, " and "));
  }
  if (!problem.hides.empty() && !problem.may_misdirect_deletes) {
    return fmt::format(
        "Move it out of the table: with it, the rows of {} would no longer be read. To replace "
        "rows on purpose, move their files out first, and accept that {}",
        Printable(problem.hides),
        accept);
  }
  if (problem.kind == FileProblem::Kind::kUnexpected) {
    return "Move it out of the table" + (problem.may_misdirect_deletes
                                             ? ": with it, deletes could hit other rows. `skepctl "
                                               "orc --rows` shows a file's rows, to "
                                               "insert or delete them again"
                                             : ", or make its rows part of the table " + accept);
  }
  return fmt::format(
      "{} it back from a backup or a replica. If a compaction wrote it, move what is left of its "
      "output out and "
      "restore its inputs (`skepctl trash list {}`). Failing that, {}{}accept the loss {}",
      problem.kind == FileProblem::Kind::kChanged ? "Put"
                                                  : "Check that the warehouse is mounted, or put",
      object,
      problem.may_misdirect_deletes
          ? "as deletes could hit other rows, move the delete_delta directories out for good "
            "(deleted rows and old versions of updated rows return), then "
          : "",
      problem.size > 0 ? "move it out and " : "",
      accept);
}

}  // namespace

absl::Status FileProblem::ToStatus(const std::string& dir,
                                   const TableName& table,
                                   const std::string& partition) const {
  const std::string file = fs::JoinPath(dir, path);
  const std::string object = ObjectName(table, partition);
  std::string what;
  switch (kind) {
    case Kind::kMissing:
      what = fmt::format("is missing{}", recorded_size > 0 ? " or empty" : "");
      break;
    case Kind::kResized:
      what = fmt::format("has {} bytes instead of {}", size, recorded_size);
      if (const auto in = acid::ParseDirName(DirectoryOfFile(path)).value_or(std::nullopt);
          in && acid::IsStreamingDelta(*in)) {
        what += " (or its _flush_length file says so)";
      }
      break;
    case Kind::kChanged:
      what = "has damaged or replaced contents";
      break;
    case Kind::kUnexpected:
      what = "was not written by any commit or compaction";
      break;
  }
  ErrorMetadata metadata{{"path", file}, {"table", table.ToString()}, {"partition", partition}};
  if (kind == Kind::kChanged) metadata.merge(MetadataOf(ChecksumMismatch(file)));
  return MakeError(kind == Kind::kResized || kind == Kind::kChanged
                       ? ErrorReason::kCorruptFile
                       : ErrorReason::kMalformedDirectory,
                   fmt::format("{0} {1}, so {2} is not read, compacted or cleaned. {3}",
                               Printable(file),
                               what,
                               Printable(object),
                               WayOut(*this, Printable(object))),
                   std::move(metadata));
}

FileProblem ChangedFile(fs::FileSystem& fs,
                        const std::string& dir,
                        const std::string& relative,
                        int64_t size) {
  FileProblem problem{FileProblem::Kind::kChanged, relative, size, size};
  const auto name = acid::ParseDirName(DirectoryOfFile(relative)).value_or(std::nullopt);
  if (!name || name->statement) return problem;
  if (const absl::StatusOr<acid::Listing> listing = ListDirectory(fs, dir); listing.ok()) {
    problem.replaceable_output = FindReplaceableOutput(fs, dir, *listing, *name);
  }
  return problem;
}

std::vector<std::string> FindReplaceableOutput(fs::FileSystem& fs,
                                               const std::string& dir,
                                               const acid::Listing& listing,
                                               const acid::AcidDirName& damaged) {
  const auto is_base = [](const acid::AcidDirName& name) {
    return name.kind == acid::DirKind::kBase;
  };
  const auto is_in_place = [&](const auto& input) {
    const auto info = fs.Stat(fs::JoinPath(dir, input.first));
    return info.ok() && info->size == input.second;
  };
  std::vector<std::string> output;
  bool has_inputs = false;
  for (const acid::AcidDir& present : listing.dirs) {
    const acid::AcidDirName& name = present.name;
    if (name.statement || damaged.statement || is_base(name) != is_base(damaged) ||
        name.min_write_id != damaged.min_write_id || name.max_write_id != damaged.max_write_id ||
        name.visibility != damaged.visibility) {
      continue;
    }
    const std::string path = fs::JoinPath(dir, name.name);
    // Its inputs number their rows differently.
    if (MayBeRebalanced(fs, path)) return {};
    const std::optional<Manifest> inputs = ReadManifest(fs, path).value_or(std::nullopt);
    has_inputs |= inputs && !inputs->empty() && std::ranges::all_of(*inputs, is_in_place);
    output.push_back(name.name);
  }
  if (!has_inputs) output.clear();
  return output;
}

}  // namespace skep::table
