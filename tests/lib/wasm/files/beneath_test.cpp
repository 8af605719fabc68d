// SPDX-License-Identifier: Apache-2.0
#include "host/beneath.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <climits>
#include <filesystem>
#include <random>
#include <set>
#include <string>
#include <utility>

#include "lib/wasm/data_directory.hpp"

namespace vcp::wasm {
namespace {

class Beneath : public DataDirectory {
 protected:
  using Seen = std::pair<int, ino_t>;  ///< an errno, or 0 and what was found

  Beneath() {
    std::filesystem::create_directories(data / "a/a/a");
    for (const char* const place : {"", "a", "a/a"}) {
      const std::filesystem::path directory = data / place;
      write(directory / "file", "");
      std::filesystem::create_directory(directory / "shut");
      std::filesystem::permissions(directory / "shut", std::filesystem::perms::owner_read);
      for (const auto& [name, target] : kLinks) {
        std::filesystem::create_symlink(target, directory / name);
      }
    }
    for (const char* const place : {"", "a", "a/a", "a/a/a"}) ::chmod((data / place).c_str(), 0755);
    opened_ = Descriptor(::open(data.c_str(), O_PATH | O_CLOEXEC));
  }

  void TearDown() override { ::setfsuid(::geteuid()); }

  static Seen seen(const LookupResult& found) {
    if (!found) return {found.error(), 0};
    struct stat status{};
    EXPECT_EQ(::fstat(found->get(), &status), 0);
    return {0, status.st_ino};
  }

  [[nodiscard]] int error_of(const std::string& path) const {
    return seen(walk_beneath(opened_, path, true)).first;
  }

  static std::string random_path(std::mt19937& random) {
    constexpr std::array kNames = {"a", "a", "a", "..", "..", ".", "", "file", "shut", "missing"};
    std::string path;
    for (auto left = 1 + (random() % 5); left > 0; --left) {
      path += random() % 3 == 0 ? kLinks.at(random() % kLinks.size()).first
                                : kNames.at(random() % kNames.size());
      if (left > 1) path += '/';
    }
    return path;
  }

  static constexpr auto kLinks = std::to_array<std::pair<const char*, const char*>>({
      {"up", ".."},
      {"same", "."},
      {"down", "a/a/"},
      {"to-file", "file"},
      {"to-link", "to-file"},
      {"slashed", "to-file/"},
      {"back-in", "../data/file"},
      {"absolute", "/"},
      {"dangling", "missing"},
      {"loop", "loop"},
  });

  Descriptor opened_{-1};
};

TEST_F(Beneath, TheWalkAgreesWithTheKernel) {
  ::setfsuid(65534);  // so that permissions apply to root too
  std::seed_seq seed{1};
  std::mt19937 random(seed);
  std::set<int> errors;
  for (int i = 0; i < 20'000; ++i) {
    const std::string path = random_path(random);
    const bool follow = random() % 2 == 0;
    const Seen expected = seen(find_beneath(opened_, path, follow));
    ASSERT_EQ(seen(walk_beneath(opened_, path, follow)), expected) << path << ", " << follow;
    errors.insert(expected.first);
  }
  errors.erase(EACCES);  // the root of a user namespace may have no other user to act as
  EXPECT_EQ(errors, (std::set<int>{0, ENOENT, ENOTDIR, EXDEV, ELOOP}));
}

TEST_F(Beneath, TheWalkDoesNotLeaveEvenToComeBack) {
  for (const char* const path : {"..", "a/../../data", "back-in", "absolute", "a/up/up", "/"}) {
    EXPECT_EQ(error_of(path), EXDEV) << path;
  }
}

TEST_F(Beneath, TheWalkHasTheLimitsOfTheKernel) {
  std::string links;
  for (int i = 0; i < 40; ++i) links += "same/";
  EXPECT_EQ(error_of(links + "file"), 0);
  EXPECT_EQ(error_of(links + "to-file"), ELOOP);
  EXPECT_EQ(error_of(std::string(NAME_MAX + 1, 'x')), ENAMETOOLONG);
  EXPECT_EQ(error_of("a" + std::string(PATH_MAX - 2, '/')), 0);
  EXPECT_EQ(error_of("a" + std::string(PATH_MAX - 1, '/')), ENAMETOOLONG);
}

}  // namespace
}  // namespace vcp::wasm
