// SPDX-License-Identifier: Apache-2.0
// A file that the system refuses to open must not be reported as damaged or missing.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <linux/capability.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

#include "lib/store/directory.hpp"
#include "lib/store/ledger.hpp"
#include "rocksdb/rocks_database.hpp"

namespace vcp::store {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;
using testing::Not;

/// Removes all permissions from a file for this object's lifetime. Also suspends the thread's
/// capabilities, so that it works for root.
class Forbidden {
 public:
  explicit Forbidden(const fs::path& path) : path_(path), mode_(fs::status(path).permissions()) {
    fs::permissions(path_, fs::perms::none);
    EXPECT_EQ(::syscall(SYS_capget, &header_, before_.data()), 0);
    auto without = before_;
    without[0].effective = 0;
    EXPECT_EQ(::syscall(SYS_capset, &header_, without.data()), 0);
  }
  Forbidden(const Forbidden&) = delete;
  Forbidden& operator=(const Forbidden&) = delete;
  ~Forbidden() {
    EXPECT_EQ(::syscall(SYS_capset, &header_, before_.data()), 0);
    std::error_code gone;
    fs::permissions(path_, mode_, gone);
  }

 private:
  fs::path path_;
  fs::perms mode_;
  __user_cap_header_struct header_{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> before_{};
};

class RefusedAccessTest : public testing::Test {
 protected:
  static constexpr std::uint64_t kCommits = 20;

  /// Makes the image: half of the commits are in table files, the others only in the log.
  void SetUp() override {
    commit_ledger(*open_good(store()), 1, kCommits / 2);
    const auto backend = open_good(store());
    commit_ledger(*backend, kCommits / 2 + 1, kCommits);
    copy_as_killed(store(), image());
  }

  [[nodiscard]] fs::path image() const { return directory_.path() / "image"; }
  [[nodiscard]] fs::path store() const { return directory_.path() / "store"; }

  /// Returns every file and directory of the image, by its path in `store`.
  [[nodiscard]] std::vector<fs::path> paths() const {
    std::vector<fs::path> all = {store()};
    for (const auto& entry : fs::recursive_directory_iterator(image())) {
      all.push_back(store() / entry.path().lexically_relative(image()));
    }
    return all;
  }

  static void expect_no_damage(const Error& error) {
    EXPECT_EQ(error.code, Code::io) << error.message;
    EXPECT_THAT(error.message, Not(HasSubstr("backup")));
    EXPECT_THAT(error.message, Not(HasSubstr("accept-data-loss")));
  }

  void expect_nothing_lost() const {
    const auto backend = open_good(store());
    ASSERT_TRUE(backend);
    EXPECT_EQ(read_ledger(*backend, kCommits), Ledger::whole);
  }

  TemporaryDirectory directory_;
};

TEST_F(RefusedAccessTest, NoFileIsDamagedOrDiscardedForLackOfPermission) {
  for (const fs::path& path : paths()) {
    SCOPED_TRACE(path);
    copy_as_killed(image(), store());
    for (const bool accept : {false, true}) {
      if (!fs::exists(path)) break;  // RocksDB did not need it, and has replaced it
      const Forbidden forbidden(path);
      const auto opened = open_rocksdb(store(), {.accept_data_loss = accept});
      if (opened) continue;
      expect_no_damage(opened.error());
      EXPECT_THAT(opened.error().message, HasSubstr("Permission denied"));
    }
    expect_nothing_lost();
  }
}

// A replica is deleted if it is reported as damaged.
TEST_F(RefusedAccessTest, AReplicaIsNotDamagedForLackOfPermission) {
  for (const fs::path& path : paths()) {
    SCOPED_TRACE(path);
    copy_as_killed(image(), store());
    {
      const Forbidden forbidden(path);
      const auto replica = open_rocksdb(store(), {.is_copy = true});
      if (!replica) expect_no_damage(replica.error());
    }
    expect_nothing_lost();
  }
}

TEST_F(RefusedAccessTest, NothingIsDamagedOrDiscardedForLackOfDescriptors) {
  rlimit usual{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &usual), 0);
  const int first_free = ::dup(STDERR_FILENO);
  ::close(first_free);
  for (rlim_t spare = 0; spare < 6; ++spare) {
    SCOPED_TRACE(spare);
    copy_as_killed(image(), store());
    const rlimit low{.rlim_cur = static_cast<rlim_t>(first_free) + spare,
                     .rlim_max = usual.rlim_max};
    {
      ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &low), 0);
      const auto opened = open_rocksdb(store(), {.accept_data_loss = true});
      ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &usual), 0);
      if (!opened) expect_no_damage(opened.error());
    }
    expect_nothing_lost();
  }
}

TEST(RocksDbError, AFailedSystemCallIsNoDamageWhateverRocksDbCallsIt) {
  const auto code_for = [](int error) {
    const std::string reason = std::generic_category().message(error);
    return to_error(rocksdb::Status::Corruption("Can't access 7.sst", reason), "").code;
  };
  for (const int error : {EACCES, EPERM, EROFS, EMFILE, ENFILE, ENOMEM}) {
    EXPECT_EQ(code_for(error), Code::io) << error;
  }
  EXPECT_EQ(code_for(ENOSPC), Code::no_space);
  EXPECT_EQ(code_for(EDQUOT), Code::no_space);
  EXPECT_EQ(code_for(ENOENT), Code::corrupt);
  EXPECT_EQ(to_error(rocksdb::Status::MemoryLimit(), "").code, Code::io);
}

}  // namespace
}  // namespace vcp::store
