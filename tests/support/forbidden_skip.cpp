// SPDX-License-Identifier: Apache-2.0
// A test program that must fail; see CMakeLists.txt.
#include <gtest/gtest.h>

TEST(Skip, WithAReasonThatIsNotListed) { GTEST_SKIP() << "no time"; }
