// SPDX-License-Identifier: Apache-2.0
// Directories as wasi-libc uses them.
#include <fstream>
#include <iterator>

#include "lib/wasm/data_directory.hpp"
#include "lib/wasm/sandbox.hpp"
#include "support/paths.hpp"

namespace vcp::wasm {
namespace {

TEST_F(DataDirectory, IsReadByAProgramInC) {
  write("b.csv", "1,10\n2,20\n3,60\n");
  write("a/one.csv", "5,-1,0.5\n");
  std::string many;
  for (int i = 0; i < 10'000; ++i) many += std::to_string(i % 100) + '\n';
  write("c.csv", many);
  std::ifstream file(in_build("tests/lib/wasm/columns.wasm"), std::ios::binary);
  const std::string program{std::istreambuf_iterator<char>(file), {}};
  Invocation call = invocation();
  call.argv = {"/data"};
  const Outcome outcome = engine().execute(*load_binary(program), call);
  EXPECT_EQ(outcome.status, RunStatus::ok) << outcome.detail;
  EXPECT_EQ(outcome.output,
            "/data/a/one.csv: 5 -1 0.5\n"
            "/data/b.csv: 2 30\n"
            "/data/c.csv: 49.5\n"
            "all: 49.4813 0.00889644 4.998e-05\n");
  EXPECT_EQ(outcome.log,
            "create: Read-only file system\n"
            "write: Read-only file system\n"
            "leave: Capabilities insufficient\n"
            "mkdir: Read-only file system\n");
}

}  // namespace
}  // namespace vcp::wasm
