#include "storage/compact/installer.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "storage/acid/markers.h"
#include "storage/acid/names.h"
#include "storage/base/log.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/fs/posix/sync_group.h"
#include "storage/model/errors.h"

namespace skep::compact {
namespace {

const std::string& TargetDirOf(const CompactionRequest& request) {
  return request.output_directory.empty() ? request.directory : request.output_directory;
}

class RenamingInstaller final : public Installer {
 public:
  RenamingInstaller(fs::FileSystem& fs, const CompactionRequest& request)
      : Installer(fs, request) {}

  absl::Status Install(const std::vector<std::string>& outputs,
                       const std::function<void()>& between,
                       const Action& /*poll*/) override {
    for (const std::string& name : outputs) {
      std::optional<fs::SyncGroup::Scope> at_once;  // a delta must not outlast its delete delta
      if (name != outputs.back()) at_once.emplace(nullptr, "");
      SKEP_RETURN_IF_ERROR(fs_.RenameNoReplace(BuildDir(name), fs::JoinPath(target_dir_, name)));
      in_target_.push_back(name);
      SKEP_RETURN_IF_ERROR(fs_.SyncDirectory(target_dir_));
      if (name != outputs.back()) between();
    }
    return absl::OkStatus();
  }
};

// Readers skip an unfinished output by its suffix, or without a server by its marker file.
class InPlaceInstaller final : public Installer {
 public:
  InPlaceInstaller(fs::FileSystem& fs, const CompactionRequest& request) : Installer(fs, request) {}

  absl::Status CheckNaming() const override {
    if (!IsLiveAtOnce()) return absl::OkStatus();
    return MakeError(
        ErrorReason::kNotSupported,
        fmt::format("{} is on an object store, where readers would see an output with a Hive 3 "
                    "name before it is complete; set the table property "
                    "skep.compaction.naming=hive4",
                    Printable(target_dir_)),
        {{"what", "hive3 naming"}, {"path", target_dir_}});
  }

  absl::Status Begin(bool needs_scratch) override {
    uses_scratch_ = needs_scratch;
    if (!uses_scratch_) return absl::OkStatus();
    SKEP_RETURN_IF_ERROR(fs_.RemoveTree(scratch_dir_));
    return fs_.CreateDirectories(scratch_dir_);
  }

  absl::Status Create(const std::string& output) override { return CreateInTarget(output); }

  std::string BuildDir(const std::string& output) const override {
    return fs::JoinPath(target_dir_, output);
  }

  absl::Status Install(const std::vector<std::string>& outputs,
                       const std::function<void()>& /*between*/,
                       const Action& /*poll*/) override {
    for (const std::string& name : in_target_) {
      const bool wanted = std::ranges::count(outputs, name) > 0;
      SKEP_RETURN_IF_ERROR(wanted ? fs_.RemoveFile(MarkerOf(name))
                                  : fs_.RemoveTree(BuildDir(name)));
    }
    return absl::OkStatus();
  }
};

// The object store copies the files from the scratch directory, which may take long. They then
// appear within a moment, for which Trino is kept out.
class CopyingInstaller final : public Installer {
 public:
  CopyingInstaller(fs::FileSystem& fs, const CompactionRequest& request) : Installer(fs, request) {}

  absl::Status Install(const std::vector<std::string>& outputs,
                       const std::function<void()>& /*between*/,
                       const Action& poll) override {
    const TaskRunner runner{kObjectChanges.threads, poll};
    SKEP_ASSIGN_OR_RETURN(const std::vector<Copy> copies, PrepareCopies(outputs, runner));
    if (request_.naming == OutputNaming::kTrino) SKEP_RETURN_IF_ERROR(request_.exclude_readers());
    SKEP_RETURN_IF_ERROR(runner.Run(
        copies.size(), [&](const Task& task) { return copies[task.index].file->Close(); }));
    for (const std::string& name : outputs) SKEP_RETURN_IF_ERROR(fs_.RemoveFile(MarkerOf(name)));
    return absl::OkStatus();
  }

 private:
  struct Copy {
    std::string from;
    std::string to;
    std::unique_ptr<fs::WritableFile> file = nullptr;
  };

  // Returns those that are still to be closed.
  absl::StatusOr<std::vector<Copy>> PrepareCopies(const std::vector<std::string>& outputs,
                                                  const TaskRunner& runner) {
    std::vector<Copy> copies;
    for (const std::string& name : outputs) {
      SKEP_RETURN_IF_ERROR(CreateInTarget(name));
      SKEP_ASSIGN_OR_RETURN(const auto entries, fs_.List(BuildDir(name)));
      for (const fs::DirEntry& entry : entries)
        copies.push_back({fs::JoinPath(BuildDir(name), entry.name),
                          fs::JoinPath(target_dir_, fs::JoinPath(name, entry.name))});
    }
    SKEP_RETURN_IF_ERROR(runner.Run(copies.size(), [&](const Task& task) -> absl::Status {
      Copy& copy = copies[task.index];
      SKEP_ASSIGN_OR_RETURN(copy.file, fs_.PrepareCopy(copy.from, copy.to, task.poll));
      // The manifest comes early. It warns that a stalled worker may still complete the others.
      if (!acid::IsHiddenName(fs::BaseName(copy.to))) return absl::OkStatus();
      return std::exchange(copy.file, nullptr)->Close();
    }));
    std::erase_if(copies, [](const Copy& copy) { return copy.file == nullptr; });
    return copies;
  }
};

}  // namespace

std::unique_ptr<Installer> Installer::Choose(fs::FileSystem& fs,
                                             const CompactionRequest& request,
                                             bool aside) {
  if (fs.RenamesAtomically(TargetDirOf(request)))
    return std::make_unique<RenamingInstaller>(fs, request);
  if (aside) return std::make_unique<CopyingInstaller>(fs, request);
  return std::make_unique<InPlaceInstaller>(fs, request);
}

Installer::Installer(fs::FileSystem& fs, const CompactionRequest& request)
    : fs_(fs),
      request_(request),
      target_dir_(TargetDirOf(request)),
      scratch_dir_(fs::JoinPath(target_dir_, acid::CompactorTempDirName(request.txn))) {}

// Without the suffix, the name is the same for each attempt.
std::string Installer::BuildDir(const std::string& output) const {
  return fs::JoinPath(scratch_dir_, output.substr(0, output.find("_v")));
}

absl::Status Installer::CreateInTarget(const std::string& output) {
  SKEP_RETURN_IF_ERROR(fs_.CreateDirectories(fs::JoinPath(target_dir_, output)));
  in_target_.push_back(output);
  return fs::WriteSmallFile(fs_, MarkerOf(output), "");
}

std::string Installer::MarkerOf(const std::string& output) const {
  return fs::JoinPath(target_dir_, fs::JoinPath(output, acid::kUnfinishedFile));
}

void Installer::Tidy() {
  if (uses_scratch_) RemoveLeftover(scratch_dir_);
}

void Installer::Withdraw() {
  if (IsLiveAtOnce()) return;
  for (const std::string& name : in_target_) RemoveLeftover(fs::JoinPath(target_dir_, name));
}

void Installer::RemoveLeftover(const std::string& path) {
  const absl::Status status = fs_.RemoveTree(path);
  if (status.ok()) return;
  Log(LogLevel::kWarn, "compaction.leftover", {{"path", path}, {"error", MessageOf(status)}});
}

}  // namespace skep::compact
