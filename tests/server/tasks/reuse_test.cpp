// SPDX-License-Identifier: Apache-2.0
#include "state/tasks/reuse.hpp"

#include <gtest/gtest.h>

#include "vcp/base/hash.hpp"
#include "vcp/base/text/encoding.hpp"

namespace vcp::server {
namespace {

model::TaskSpec make_spec() {
  model::TaskSpec spec;
  spec.owner = "ann";
  spec.module = sha256("module");
  spec.argv = {"--alpha", "0.1"};
  spec.env = {{"LANG", "C"}};
  spec.input.bytes = "input";
  return spec;
}

std::string key_of(const model::TaskSpec& spec) {
  return to_hex(equality_key(spec).substr(spec.owner.size() + 1));
}

/// These keys are persisted: if they changed, results from earlier releases would not be found.
TEST(EqualityKey, StaysTheSameInLaterReleases) {
  model::TaskSpec spec = make_spec();
  EXPECT_EQ(key_of(spec), "a03e1d392fe901f6bece39f994237adcc276854e660d865ea5982ed12609e861");
  spec.seed = 7;
  EXPECT_EQ(key_of(spec), "94863df58ccc839e4ff91a51646e0c37607dc33eaffb2eae65ff832ed1016e38");
}

TEST(EqualityKey, IgnoresWhatDoesNotChangeTheAnswer) {
  model::TaskSpec other = make_spec();
  other.name = std::string("another");
  other.priority = 9;
  other.reuse = true;
  EXPECT_EQ(key_of(other), key_of(make_spec()));
}

}  // namespace
}  // namespace vcp::server
