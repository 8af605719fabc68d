// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace vcp::circom {

/// A calculator with one input, whose witness is 1 and that input, but for what is replaced.
struct Calculator {
  std::string prime =
      R"(\01\00\00\f0\93\f5\e1\43\91\70\b9\79\48\e8\33\28\5d\58\81\81\b6\45\50\b8\29\a0\31\e1\72\4e\64\30)";
  std::string set = {};  ///< what setInputSignal does at its end
  std::string message = "(i32.const 0)";
  std::string witness = R"(\01)";  ///< from its first value on; the second is replaced by the input
  std::string witness_size = "2";
  std::string more_imports = {};

  [[nodiscard]] std::string wat() const {
    return R"((module
      (import "runtime" "exceptionHandler" (func $exception (param i32)))
      (import "runtime" "printErrorMessage" (func $error))
      (import "runtime" "writeBufferMessage" (func $write))
      (import "runtime" "showSharedRWMemory" (func $show)))" +
           more_imports + R"(
      (memory (export "memory") 1)
      (data (i32.const 100) ")" +
           prime + R"(")
      (data (i32.const 200) ")" +
           witness + R"(")
      (func $copy (param $to i32) (param $from i32)
        (memory.copy (local.get $to) (local.get $from) (i32.const 32)))
      (func (export "getFieldNumLen32") (result i32) (i32.const 8))
      (func (export "getSharedRWMemoryStart") (result i32) (i32.const 0))
      (func (export "getRawPrime") (call $copy (i32.const 0) (i32.const 100)))
      (func (export "init") (param i32))
      (func (export "getInputSize") (result i32) (i32.const 1))
      (func (export "getInputSignalSize") (param i32 i32) (result i32) (i32.const 1))
      (func (export "setInputSignal") (param i32 i32 i32)
        (call $copy (i32.const 232) (i32.const 0)) )" +
           set + R"()
      (func (export "getMessageChar") (result i32) )" +
           message + R"()
      (func (export "getWitnessSize") (result i32) (i32.const )" +
           witness_size + R"())
      (func (export "getWitness") (param i32)
        (call $copy (i32.const 0)
                    (i32.add (i32.const 200) (i32.mul (local.get 0) (i32.const 32)))))))";
  }
};

}  // namespace vcp::circom
