#include "storage/fs/permissions.h"

#include <map>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/fs/forwarding_file_system.h"
#include "storage/fs/posix/posix_file_system.h"
#include "tests/support/testing/status_matchers.h"
#include "tests/support/testing/temp_dir.h"

namespace skep::fs {
namespace {

using ::skep::testing::IsOk;

// Real directories, with permissions that need no other users.
class InventedPermissions final : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;

  absl::StatusOr<Permissions> GetPermissions(const std::string& path) override {
    const auto found = by_name.find(BaseName(path));
    if (found != by_name.end()) return found->second;
    return BaseName(path) == "copy" ? GetPermissions(ParentPath(path))
                                    : Permissions{"root", "root", 0755};
  }
  absl::Status SetPermissions(const std::string& path, const Permissions& wanted) override {
    if (wanted.group == "foreign" || BaseName(ParentPath(path)) == "locked")
      return absl::PermissionDeniedError("refused");
    by_name[BaseName(path)] = wanted;
    return absl::OkStatus();
  }

  std::map<std::string, Permissions> by_name;
};

struct LimitCase {
  const char* name;
  std::map<std::string, Permissions> given;  // the tables are db/a and db/b, the copy is to/copy
  Permissions expected;
};

TEST(LimitAccess, AdmitsOnlyWhoMayReadAllSources) {
  const Permissions team{"etl", "team", 0770};
  const Permissions listed{"etl", "team", 0750, "user:trino", 0};
  const std::vector<LimitCase> cases = {
      {"open", {}, {"root", "root", 0755}},
      {"private", {{"a", {"etl", "team", 0700}}}, {"etl", "team", 0700}},
      {"group", {{"a", team}}, team},
      {"ACL", {{"a", listed}}, listed},
      {"ACL that denies", {{"a", {"etl", "team", 0755, "no", 0}}}, {"etl", "team", 0755, "no"}},
      {"searchable database", {{"db", {"etl", "team", 0711}}}, {"root", "root", 0755}},
      {"group's database", {{"db", {"etl", "team", 0710}}}, {"etl", "team", 0750}},
      {"two groups", {{"a", team}, {"b", {"etl", "crew", 0770}}}, {"etl", "team", 0700}},
      {"two owners", {{"a", team}, {"b", {"ann", "team", 0750}}}, {"", "team", 0770}},
      {"ACL and group", {{"a", listed}, {"b", team}}, {"etl", "team", 0700}},
      {"group that cannot be given", {{"a", {"etl", "foreign", 0770}}}, {"", "", 0700}},
      {"inherited group", {{"a", team}, {"to", {"ann", "crew", 0770}}}, team},
      {"writing group", {{"a", {"etl", "team", 0750}}, {"to", {"ann", "team", 0775}}}, team},
      {"behind the same group",
       {{"db", {"etl", "crew", 0770}}, {"to", {"ann", "crew", 0750}}, {"a", team}},
       team},
      {"behind the same ACL",
       {{"db", listed}, {"to", {"ann", "team", 0750, "user:trino", 0}}, {"a", team}},
       team},
      {"writable in a group's database", {{"db", team}, {"a", {"etl", "crew", 0775}}}, team},
      {"closed copy", {{"a", team}, {"copy", {"ann", "crew", 0700}}}, {"ann", "crew", 0700}},
  };
  for (const LimitCase& one : cases) {
    SCOPED_TRACE(one.name);
    const testing::TempDir dir;
    PosixFileSystem disk;
    InventedPermissions fs(disk);
    fs.by_name = one.given;
    ASSERT_THAT(LimitAccess(fs, dir / "to/copy", {dir / "db/a", dir / "db/b"}), IsOk());
    const Permissions found = fs.GetPermissions(dir / "to/copy").value_or(Permissions());
    EXPECT_EQ(found.owner, one.expected.owner);
    EXPECT_EQ(found.group, one.expected.group);
    EXPECT_EQ(found.mode, one.expected.mode);
    EXPECT_EQ(found.acl, one.expected.acl);
  }
}

TEST(LimitAccess, IgnoresADirectoryThatAlsoHoldsTheCopy) {
  const testing::TempDir dir;
  PosixFileSystem disk;
  InventedPermissions fs(disk);
  fs.by_name["db"] = {"etl", "team", 0700};
  ASSERT_THAT(LimitAccess(fs, dir / "db/b", {dir / "db/a"}), IsOk());
  EXPECT_FALSE(fs.by_name.contains("b"));
}

TEST(LimitAccess, FailsIfTheCopyCannotBeClosed) {
  const testing::TempDir dir;
  PosixFileSystem disk;
  InventedPermissions fs(disk);
  fs.by_name["a"] = {"etl", "team", 0700};
  EXPECT_FALSE(LimitAccess(fs, dir / "locked/copy", {dir / "db/a"}).ok());
}

}  // namespace
}  // namespace skep::fs
