// SPDX-License-Identifier: Apache-2.0
// Compares the sandbox with the oracle on C programs.
#include <gtest/gtest.h>

#include "oracle/commands.hpp"
#include "support/paths.hpp"

namespace vcp::wasm {
namespace {

TEST(RewrittenExamples, WordCountAgreesWithTheOracle) {
  expect_same_command(in_build("examples/wordcount.wasm"),
                      {.argv = {"3"}, .input = "One fish, two fish.\nRed fish, blue fish, one."});
}

TEST(RewrittenExamples, Sha256AgreesWithTheOracle) {
  expect_same_command(in_build("examples/sha256.wasm"), {.input = "some bytes"});
}

}  // namespace
}  // namespace vcp::wasm
