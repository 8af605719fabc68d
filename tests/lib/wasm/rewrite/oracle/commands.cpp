// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include <gtest/gtest.h>

#include <fstream>
#include <sstream>
#include <stdexcept>

#include "lib/wasm/sandbox.hpp"
#include "oracle.hpp"

namespace vcp::wasm {

std::string read_test_file(const std::filesystem::path& path) {
  const std::ifstream file(path, std::ios::binary);
  if (!file) throw std::runtime_error("cannot read " + path.string());
  std::ostringstream content;
  content << file.rdbuf();
  return std::move(content).str();
}

void expect_same_command(const std::filesystem::path& module, Invocation invocation) {
  const std::string binary = read_test_file(module);
  const Outcome expected = Oracle(binary).run_command(invocation);
  ASSERT_EQ(expected.status, RunStatus::ok) << expected.detail;
  ASSERT_NE(expected.output, "");

  const auto compiled = load_binary(binary);
  for (const std::uint64_t limit : {invocation.limits.gas, expected.gas_used}) {
    invocation.limits.gas = limit;
    const Outcome actual = engine().execute(*compiled, invocation);
    EXPECT_EQ(actual.status, RunStatus::ok) << actual.detail;
    EXPECT_EQ(actual.output, expected.output);
    EXPECT_EQ(actual.gas_used, expected.gas_used);
  }
  invocation.limits.gas = expected.gas_used - 1;
  EXPECT_EQ(engine().execute(*compiled, invocation).status, RunStatus::out_of_gas);
}

}  // namespace vcp::wasm
