#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include <absl/status/statusor.h>

#include "storage/fs/checksum.h"
#include "storage/fs/file_system.h"

namespace skep::client {

// Makes one directory tree equal to another, and proves it by reading both. It never changes the
// source. It changes the destination only after claiming it with the file `.skep-move`, which also
// lets a later process go on. It claims none that has a file which the source lacks.
// Thread-compatible.
class DirectoryMirror {
 public:
  struct Options {
    std::string from;
    std::string to;
    std::string owner;  // what the claim is for; another one's claim counts as none
    // Asked before a file of the destination is given up, which may be its last good copy.
    std::function<absl::Status(const std::string& name)> may_discard;
  };
  // A file of the destination that has been read whole.
  struct File {
    int64_t size = 0;
    uint32_t checksum = 0;
    Timestamp source_time{};
    Timestamp copy_time{};
  };
  struct Totals {
    int64_t copied_files = 0;
    int64_t copied_bytes = 0;
  };

  // `fs` must outlive it. `poll` is called on any thread, and before each change.
  DirectoryMirror(fs::FileSystem& fs, Options options, fs::Poll poll)
      : fs_(fs), options_(std::move(options)), poll_(std::move(poll)) {}

  // Copies what is missing or differs, and removes what the source lacks. Files whose size and
  // times have not changed since the last call are not read again. Returns false if the trees
  // differed, or changed meanwhile. Errors: kLocationNotAllowed if the destination cannot be
  // claimed.
  absl::StatusOr<bool> Update();
  // Whether the last Update has missed files that changed under it.
  bool incomplete() const { return incomplete_; }
  // Instead of Update, for a source that is gone: only reads the destination.
  absl::Status ReadCopy();
  // Gives up the claim. It can be taken again only as long as no file of the destination changes.
  absl::Status Seal();
  absl::Status RemoveSeal();

  const Options& options() const { return options_; }
  const std::map<std::string, File>& files() const { return files_; }  // by relative path
  const Totals& totals() const { return totals_; }

 private:
  using Tree = std::map<std::string, fs::FileInfo>;  // by relative path; parents come first

  absl::StatusOr<Tree> ListTree(const std::string& top) const;
  absl::Status CheckNoLinks(const Tree& copy) const;
  std::string ClaimText() const;
  std::string SealText(const Tree& copy) const;
  absl::Status WriteMarker(std::string_view name, const std::string& text);
  absl::Status RemoveMarker(std::string_view name);
  absl::Status Claim(const Tree& source, const Tree& copy);
  absl::Status CheckPartOfSource(const Tree& source, const Tree& copy);
  // Brings `files_` up to date: it gets the files that are equal in both trees.
  absl::Status Compare(const Tree& source, const Tree& copy);
  // Also asks whether the other files may be discarded.
  absl::Status CompareAndAsk(const Tree& source, const Tree& copy);
  absl::StatusOr<bool> RemoveDiffering(const Tree& source, Tree& copy);
  absl::Status LimitAccess(const Tree& source);
  absl::StatusOr<bool> CopyMissing(const Tree& source, const Tree& copy);
  absl::StatusOr<File> Read(const std::string& path) const;
  absl::StatusOr<File> Copy(const std::string& name, const fs::FileInfo& info) const;
  bool HasChanged(const std::string& name, const fs::FileInfo& listed) const;

  fs::FileSystem& fs_;
  const Options options_;
  const fs::Poll poll_;
  bool claimed_ = false;
  bool incomplete_ = false;
  std::map<std::string, File> files_;
  std::set<std::string> limited_;  // directories that are no more open than the source's
  Totals totals_;
};

}  // namespace skep::client
