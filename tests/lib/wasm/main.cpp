// SPDX-License-Identifier: Apache-2.0
#include "support/run_tests.hpp"
#include "vcp/wasm/compiler.hpp"

int main(int argc, char** argv) {
  const auto program = vcp::wasm::CompilerProgram::enter(argc, argv);
  return vcp::run_tests(argc, argv);
}
