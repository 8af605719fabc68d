// SPDX-License-Identifier: Apache-2.0
#include "vcp/zk/poseidon.hpp"

#include <gtest/gtest.h>

#include <numeric>
#include <string_view>
#include <vector>

namespace vcp::zk {
namespace {

std::string hash(std::vector<std::uint64_t> inputs) {
  std::vector<Fr> numbers;
  for (const std::uint64_t input : inputs) numbers.emplace_back(input);
  return Poseidon(numbers.size()).hash(numbers).to_decimal();
}

TEST(Poseidon, GivesTheHashesOfCircomlib) {
  EXPECT_EQ(hash({1, 2}),
            "7853200120776062878684798364095072458815029376092732009249414926327459813530");
  EXPECT_EQ(hash({1, 2, 3, 4}),
            "18821383157269793795438455681495246036402687001665670618754263018637548127333");
  std::vector<std::uint64_t> sixteen(16);
  std::iota(sixteen.begin(), sixteen.end(), 1);
  EXPECT_EQ(hash(sixteen),
            "9989051620750914585850546081941653841776809718687451684622678807385399211877");
}

}  // namespace
}  // namespace vcp::zk
