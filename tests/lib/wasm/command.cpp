// SPDX-License-Identifier: Apache-2.0
#include "command.hpp"

#include <gtest/gtest.h>

#include <cstring>

#include "sandbox.hpp"
#include "wasi/signatures.hpp"

namespace vcp::wasm {

std::string command(std::string_view body) {
  std::string wat = "(module ";
  for (const WasiSignature& function : kWasiSignatures) {
    wat.append(R"((import "wasi_snapshot_preview1" ")").append(function.name);
    wat.append(R"(" (func $)").append(function.name);
    for (const char letter : function.params) {
      wat += letter == 'I' ? " (param i64)" : " (param i32)";
    }
    if (!function.results.empty()) wat += " (result i32)";
    wat += "))";
  }
  return wat + R"((memory (export "memory") 1)
    (func $put (param i64)
      (i64.store (i32.const 60000) (local.get 0))
      (i32.store (i32.const 60008) (i32.const 60000))
      (i32.store (i32.const 60012) (i32.const 8))
      (drop (call $fd_write (i32.const 1) (i32.const 60008) (i32.const 1) (i32.const 60016))))
    (func $put32 (param i32) (call $put (i64.extend_i32_u (local.get 0))))
    (func (export "_start") )" +
         std::string(body) + "))";
}

Numbers numbers(const Outcome& outcome) {
  EXPECT_EQ(outcome.status, RunStatus::ok) << outcome.detail;
  Numbers values(outcome.output.size() / 8);
  std::memcpy(values.data(), outcome.output.data(), values.size() * 8);
  return values;
}

Numbers numbers(std::string_view body, const Invocation& invocation) {
  return numbers(run(command(body), invocation));
}

}  // namespace vcp::wasm
