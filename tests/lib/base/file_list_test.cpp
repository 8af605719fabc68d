// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/file_list.hpp"

#include <gmock/gmock.h>

namespace vcp {
namespace {

using testing::HasSubstr;

TEST(PathOfAFile, IsRelativeAndStaysInItsFolder) {
  for (const std::string_view path : {"a", "a/b.csv", "..a/b..", "ä/ö", "a b", "-", ".hidden"}) {
    EXPECT_EQ(path_problem(path), "") << path;
  }
  EXPECT_THAT(path_problem(""), HasSubstr("empty"));
  EXPECT_THAT(path_problem("/etc/passwd"), HasSubstr("absolute"));
  for (const std::string_view path : {"..", "../a", "a/../b", "a/.."}) {
    EXPECT_THAT(path_problem(path), HasSubstr("leaves its folder")) << path;
  }
  for (const std::string_view path : {"a//b", "a/", "./a", "a/."}) {
    EXPECT_THAT(path_problem(path), HasSubstr("empty or '.'")) << path;
  }
  EXPECT_THAT(path_problem(std::string_view("a\0b", 3)), HasSubstr("NUL"));
  EXPECT_THAT(path_problem("\xff"), HasSubstr("UTF-8"));
  EXPECT_THAT(path_problem(std::string(256, 'a')), HasSubstr("255"));
  EXPECT_THAT(path_problem(std::string(600, '/')), HasSubstr("absolute"));
  std::string deep = "a";
  while (deep.size() <= 1'024) deep += "/a";
  EXPECT_THAT(path_problem(deep), HasSubstr("1024"));
}

TEST(FileHasher, TellsFilesApartWhateverThePartsTheyComeIn) {
  const std::string bytes = "abcde";
  for (std::size_t part = 1; part <= bytes.size(); ++part) {
    FileHasher hasher({{.path = "a", .size = 0, .sha256 = {}},
                       {.path = "b", .size = 2, .sha256 = {}},
                       {.path = "c", .size = 3, .sha256 = {}},
                       {.path = "d", .size = 0, .sha256 = {}}});
    for (std::size_t at = 0; at < bytes.size(); at += part) {
      EXPECT_FALSE(hasher.done());
      hasher.update(std::string_view(bytes).substr(at, part));
    }
    ASSERT_TRUE(hasher.done());
    const std::vector<ListedFile> files = hasher.take();
    EXPECT_EQ(files[0].sha256, sha256(""));
    EXPECT_EQ(files[1].sha256, sha256("ab"));
    EXPECT_EQ(files[2].sha256, sha256("cde"));
    EXPECT_EQ(files[3].sha256, sha256(""));
  }
  EXPECT_TRUE(FileHasher({}).done());
}

}  // namespace
}  // namespace vcp
