// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <string>

#include "lib/wasm/sandbox.hpp"

namespace vcp::wasm {
namespace {

/// `dot` returns the product of k twos and k threes, which it writes to the given address.
constexpr std::string_view kDotModule = R"((module
  (import "vcp" "matrix_product" (func $product
    (param i32 i32 i32 i32 f64 i32 i32 i32 i32 i32 i32 f64 i32 i32 i32)))
  (memory 1)
  (data (i32.const 0) "\00\00\00\40\00\00\40\40")
  (func (export "dot") (param $k i32) (param $c i32) (result f32)
    (call $product (i32.const 32) (i32.const 1) (i32.const 1) (local.get $k)
      (f64.const 1) (i32.const 0) (i32.const 0) (i32.const 0) (i32.const 4) (i32.const 0) (i32.const 0)
      (f64.const 0) (local.get $c) (i32.const 1) (i32.const 1))
    (f32.load (local.get $c)))))";

TEST(MatrixImport, AScalarModuleCanCallIt) {
  EXPECT_EQ(call(kDotModule, "dot", "[7, 8]").output, "[42]");
  EXPECT_TRUE(imports_matrix_product(load(kDotModule)->info()));
  EXPECT_FALSE(imports_matrix_product(load(R"((module (func (export "f"))))")->info()));
}

TEST(MatrixImport, GasIsExact) {
  const std::uint64_t gas = call(kDotModule, "dot", "[160, 8]").gas_used;
  EXPECT_EQ(gas - call(kDotModule, "dot", "[0, 8]").gas_used, 160U + 160 + 10);
  const auto status = [](std::uint64_t limit) {
    return run(kDotModule, {.function = "dot", .args = "[160, 8]", .limits = {.gas = limit}})
        .status;
  };
  EXPECT_EQ(status(gas), RunStatus::ok);
  EXPECT_EQ(status(gas - 1), RunStatus::out_of_gas);
}

TEST(MatrixImport, GasIsChargedBeforeTheWork) {
  const CallLimits limits{.gas = 4'000'000'000, .time = std::chrono::seconds(5)};
  EXPECT_EQ(
      run(kDotModule, {.function = "dot", .args = "[2000000000, 8]", .limits = limits}).status,
      RunStatus::out_of_gas);
}

TEST(MatrixImport, TheTimeLimitEndsAProduct) {
  const CallLimits limits{.time = std::chrono::milliseconds(10)};
  EXPECT_EQ(
      run(kDotModule, {.function = "dot", .args = "[2000000000, 8]", .limits = limits}).status,
      RunStatus::timeout);
}

TEST(MatrixImport, WrongArgumentsTrapWithTheCause) {
  const Outcome outcome = call(kDotModule, "dot", "[1, 65536]");
  EXPECT_EQ(outcome.status, RunStatus::trap);
  EXPECT_EQ(outcome.detail,
            "matrix product: C (1 x 1 at address 65536, with strides 1 and 1) reaches outside the "
            "memory of 65536 bytes");
}

TEST(MatrixImport, AnImportOfTheWrongTypeIsRefusedWithTheRightOne) {
  const auto info = inspect(assemble(
      R"((module (import "vcp" "matrix_product" (func (param i32))) (func (export "f"))))"));
  ASSERT_FALSE(info);
  EXPECT_TRUE(info.error().message.contains("matrix_product as (i32) -> () instead of (i32, i32, "))
      << info.error().message;
}

}  // namespace
}  // namespace vcp::wasm
