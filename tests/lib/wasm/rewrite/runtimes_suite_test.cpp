// SPDX-License-Identifier: Apache-2.0
// Compares the sandbox with the oracle on programs that bring a large runtime with them.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>

#include "oracle/commands.hpp"
#include "oracle/pausing.hpp"

namespace vcp::wasm {
namespace {

void expect_agreement(const char* module, Invocation invocation) {
  // With hundreds of pauses, a run on a busy machine can exceed the default limit.
  invocation.limits.time = std::chrono::minutes(30);
  expect_same_command(module, invocation);
  EXPECT_TRUE(PausedCommand(read_test_file(module), invocation).is_unchanged_by_pauses());
}

TEST(Runtimes, GoAgreesWithTheOracle) {
  const char* module = std::getenv("VCP_GO_PRIMES");
  ASSERT_NE(module, nullptr) << "VCP_GO_PRIMES names no build of the Go example";
  expect_agreement(module, {.input = R"({"from": 1000000, "to": 1000500})"});
}

TEST(Runtimes, CPythonAgreesWithTheOracle) {
  constexpr const char* kScript = R"(
import json, math, random, re, struct, zlib
nan = math.inf - math.inf
print(struct.pack("<3d", nan, -nan, math.copysign(1, nan * 2)).hex())
print(sum(math.sin(i) * random.random() for i in range(5000)), 3 ** 500)
text = json.dumps({str(i): [i / 7] * 3 for i in range(500)})
print(len(re.findall(r"\d+\.5", text)), zlib.crc32(zlib.compress(text.encode())))
def depth(n):
    try:
        return depth(n + 1)
    except RecursionError:
        return n
print(depth(0))
)";
  const char* module = std::getenv("VCP_PYTHON_WASM");
  ASSERT_NE(module, nullptr) << "VCP_PYTHON_WASM names no build of the interpreter";
  expect_agreement(module, {.argv = {"-c", kScript}});
}

}  // namespace
}  // namespace vcp::wasm
