// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/rules.hpp"

#include <gtest/gtest.h>

namespace vcp::model {
namespace {

TEST(Rules, AreNamedByTheLastPartOfAnEngineName) {
  EXPECT_EQ(rules_of("wasmtime-48.0.12/0a1b/x86_64+sse4.1+avx2+fma/rules-1"), kCurrentRules);
  EXPECT_EQ(rules_of("wasmtime-48.0.12/0a1b/x86_64+sse3/rules-1"), kCurrentRules);
  EXPECT_EQ(rules_of("wasmtime-60.0.0/ffff/aarch64/rules-12"), Rules{.version = 12});
}

TEST(Rules, AreMissingFromAnyOtherName) {
  for (const char* name :
       {"", "/", "rules-1", "a/rules-", "a/rules-0", "a/rules--1", "a/rules-1x", "a/rules-1/b",
        "a/rules-4294967297", "wasmtime-48.0.10/0a1b/aarch64", "w/0a1b/x86_64+sse4.1+avx+fma"}) {
    EXPECT_EQ(rules_of(name), Rules{}) << name;
  }
}

TEST(Rules, OfAnOldEngineAllowOtherNansWithoutFmaOrSse41) {
  for (const char* name : {"w/0a1b/x86_64", "w/0a1b/x86_64+sse4.1+avx", "w/0a1b/x86_64+fma"}) {
    EXPECT_EQ(rules_of(name), Rules{.has_other_nans = true}) << name;
  }
}

TEST(Rules, AreTheSameOnlyIfBothEnginesNameThem) {
  EXPECT_TRUE(same_rules({.version = 2}, {.version = 2}));
  EXPECT_FALSE(same_rules({.version = 1}, {.version = 2}));
  EXPECT_FALSE(same_rules({}, {}));
}

}  // namespace
}  // namespace vcp::model
