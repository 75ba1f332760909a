#include "storage/fs/posix/posix_access.h"

#include <sys/stat.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/fs/posix/posix_file_system.h"
#include "tests/support/testing/status_matchers.h"
#include "tests/support/testing/temp_dir.h"

namespace skep::fs {
namespace {

using ::skep::testing::IsOk;

struct ModeCase {
  mode_t umask;
  mode_t parent;
  mode_t directory;
  mode_t file;
};

mode_t PermissionBits(const std::string& path) {
  struct stat info{};
  EXPECT_EQ(::stat(path.c_str(), &info), 0) << path;
  return info.st_mode & 07777;
}

void ExpectNewModes(NewFileAccess access, const ModeCase& modes) {
  SCOPED_TRACE(::testing::Message() << "parent " << std::oct << modes.parent);
  const testing::TempDir dir;
  ASSERT_EQ(::chmod(dir.path().c_str(), modes.parent), 0);
  PosixFileSystem fs(access);
  const mode_t saved = ::umask(modes.umask);
  EXPECT_THAT(fs.CreateDirectories(dir / "p=1/delta"), IsOk());
  EXPECT_THAT(WriteSmallFile(fs, dir / "p=1/delta/file", "x"), IsOk());
  EXPECT_EQ(::umask(saved), modes.umask);
  EXPECT_EQ(PermissionBits(dir / "p=1/delta"), modes.directory);
  EXPECT_EQ(PermissionBits(dir / "p=1/delta/file"), modes.file);
}

TEST(PosixAccess, InheritsTheParentsModeWhateverTheUmask) {
  for (const ModeCase& modes : {ModeCase{0027, 0775, 0775, 0664},
                                ModeCase{0077, 02770, 02770, 0660},
                                ModeCase{0000, 0700, 0700, 0600},
                                ModeCase{0077, 01777, 01777, 0644}}) {
    ExpectNewModes(NewFileAccess::kInherit, modes);
  }
}

TEST(PosixAccess, FollowsTheUmaskOnRequest) {
  ExpectNewModes(NewFileAccess::kUmask, {0027, 0777, 0750, 0640});
  ExpectNewModes(NewFileAccess::kUmask, {0022, 01777, 0755, 0644});
}

TEST(PosixAccess, KeepsOthersOutOnRequest) {
  ExpectNewModes(NewFileAccess::kPrivate, {0022, 0777, 0750, 0640});
}

TEST(PosixAccess, LeavesAnExistingDirectoryAlone) {
  const testing::TempDir dir;
  ASSERT_EQ(::chmod(dir.path().c_str(), 0775), 0);
  ASSERT_EQ(::mkdir((dir / "private").c_str(), 0700), 0);
  EXPECT_EQ(MakeDirectoryLikeParent(PathAt(dir / "private")), EEXIST);
  EXPECT_EQ(PermissionBits(dir / "private"), 0700U);
}

}  // namespace
}  // namespace skep::fs
