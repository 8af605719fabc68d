// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/system/digest_directory.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <string>

namespace vcp {
namespace {

class DigestDirectoryTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(root_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(root_); }

  TemporaryFile write(const DigestDirectory& files, std::string_view bytes) {
    TemporaryFile file = TemporaryFile::create(files.temporary_path(random_)).value();
    EXPECT_TRUE(file.append(bytes));
    return file;
  }

  Digest put(const DigestDirectory& files, std::string_view bytes) {
    TemporaryFile file = write(files, bytes);
    const Digest digest = file.finish();
    EXPECT_TRUE(files.publish(file.path(), digest));
    return digest;
  }

  static void age(const std::filesystem::path& file, int hours) {
    last_write_time(file, last_write_time(file) - std::chrono::hours(hours));
  }

  std::string root_ = ::testing::TempDir() + "digests-XXXXXX";
  SeededRandom random_{1};
};

TEST_F(DigestDirectoryTest, ListsOnlyPublishedFiles) {
  const DigestDirectory files(root_, {.is_sharded = true, .temporary_suffix = ".part"});
  const std::string hex = put(files, "published").hex();
  const TemporaryFile unfinished = write(files, "unfinished");
  std::vector<std::filesystem::path> found;
  EXPECT_TRUE(files.for_each([&](const Digest&, const auto& path) { found.push_back(path); }));
  EXPECT_EQ(found, std::vector{files.root() / hex.substr(0, 2) / hex});
}

TEST_F(DigestDirectoryTest, UnpublishedFileIsRemoved) {
  const DigestDirectory files(root_, {.temporary_suffix = ".part"});
  write(files, "abandoned");
  EXPECT_TRUE(std::filesystem::is_empty(root_));
}

TEST_F(DigestDirectoryTest, EvictsTheOldestOfItsOwnFiles) {
  const DigestDirectory files(root_, {.temporary_prefix = ".new-"});
  const Digest oldest = put(files, "aaaa");
  const Digest newest = put(files, "bbbb");
  const TemporaryFile stale = write(files, "cccc");
  ASSERT_TRUE(replace_file(files.root() / "key", "secret"));
  age(files.path(oldest), 1);
  age(stale.path(), 2);
  age(files.root() / "key", 3);
  const auto kept = files.evict(7);
  ASSERT_EQ(kept.size(), 1U);
  EXPECT_EQ(kept.front().digest, newest);
  EXPECT_FALSE(exists(files.path(oldest)));
  EXPECT_FALSE(exists(stale.path()));
  EXPECT_TRUE(exists(files.root() / "key"));
}

}  // namespace
}  // namespace vcp
