// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/tar.hpp"

#include <gtest/gtest.h>

namespace vcp::tar {
namespace {

constexpr Time kNow{Duration(1'700'000'000'000)};

TEST(Tar, HeaderHasTheFieldsOfUstar) {
  const std::string block = header("content/ab/abcd", 1'234, kNow);
  ASSERT_EQ(block.size(), kBlockBytes);
  EXPECT_STREQ(block.c_str(), "content/ab/abcd");
  EXPECT_STREQ(block.substr(100, 8).c_str(), "0000600");
  EXPECT_STREQ(block.substr(124, 12).c_str(), "00000002322");
  EXPECT_STREQ(block.substr(136, 12).c_str(), "14524770400");
  EXPECT_EQ(block.substr(257, 8), std::string("ustar\00000", 8));
}

TEST(Tar, HeaderHasSizesFrom8GiBOnInBinary) {
  const std::string size = header("large", std::uint64_t{1} << 33, kNow).substr(124, 12);
  EXPECT_EQ(size, std::string("\x80\0\0\0\0\0\0\2\0\0\0\0", 12));
}

TEST(Tar, HeaderOfALongNameHasOneMoreBefore) {
  const std::string name = std::string(150, 'n') + "/end";
  const std::string blocks = header(name, 1'234, kNow);
  ASSERT_EQ(blocks.size(), 3 * kBlockBytes);
  EXPECT_EQ(blocks[156], 'x');
  EXPECT_TRUE(blocks.substr(kBlockBytes).starts_with("164 path=" + name + "\n"));
  EXPECT_EQ(blocks[2 * kBlockBytes + 156], '0');
  EXPECT_STREQ(blocks.substr(2 * kBlockBytes + 124, 12).c_str(), "00000002322");
}

TEST(Tar, HeadersAreReadAsTheyAreWritten) {
  for (const std::uint64_t size : {0ULL, 1'234ULL, 20ULL << 30}) {
    const auto entry = read_header(header("a", size, kNow));
    ASSERT_TRUE(entry);
    EXPECT_TRUE(entry->is_file);
    EXPECT_EQ(entry->size, size);
  }
  const auto before = read_header(header(std::string(150, 'n'), 5, kNow).substr(0, kBlockBytes));
  ASSERT_TRUE(before);
  EXPECT_FALSE(before->is_file);
  EXPECT_FALSE(read_header(std::string(kBlockBytes, '\0')));
}

TEST(Tar, SealTellsWhetherAllCame) {
  const std::string end = seal(sha256("all"), "", kNow);
  ASSERT_EQ(end.size(), kSealBytes);
  EXPECT_EQ(open_seal(end, sha256("all")), "");
  EXPECT_EQ(open_seal(end, sha256("al")), std::nullopt);
  EXPECT_EQ(open_seal(end.substr(1), sha256("all")), std::nullopt);
  EXPECT_EQ(open_seal("", sha256("")), std::nullopt);
}

TEST(Tar, SealCarriesARemark) {
  EXPECT_EQ(open_seal(seal(sha256("all"), "as ever", kNow), sha256("all")), "as ever");
}

}  // namespace
}  // namespace vcp::tar
