// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>

#include "rewrite/offset_map.hpp"
#include "rewrite/pause/pause_plan.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/wasm/engine.hpp"
#include "wasmtime_api.hpp"

namespace vcp::wasm {

/// The most second copies that one call may use. Each takes up a few of the process's mappings.
inline constexpr std::size_t kMaxSecondCopies = 4'096;

/// The most bytes that their binaries may have in all. Each copy imports all the module's globals.
inline constexpr std::size_t kMaxSecondCopyBytes = std::size_t{64} << 20;

/// The second copy of a function, in machine code.
struct SecondCopy {
  ModulePtr module;
  OffsetMap offsets;
  std::uint32_t function = 0;
  std::string name;       ///< that of the function, or empty
  std::size_t bytes = 0;  ///< of its binary
};

/// The parts of a Program that only the pausable variant has. Thread-safe.
class PausableProgram {
 public:
  /// The binary must have been compiled as pausable, and the engine must outlive the object.
  PausableProgram(wasm_engine_t& engine, std::string_view binary, SecondCopyCompiler compile);

  [[nodiscard]] const PausePlan& plan() const { return plan_; }

  /// Returns a function's second copy, which is compiled when it is first needed. Fails as the
  /// Compiler does.
  [[nodiscard]] Result<std::shared_ptr<const SecondCopy>> second_copy(std::uint32_t function,
                                                                      const std::stop_token& stop);

 private:
  wasm_engine_t& engine_;
  SecondCopyCompiler compile_;
  std::string binary_;  ///< without its data
  DecodedModule module_;
  PausePlan plan_;
  Mutex mutex_;
  std::map<std::uint32_t, std::shared_ptr<const SecondCopy>> copies_ VCP_GUARDED_BY(mutex_);
  std::size_t copied_bytes_ VCP_GUARDED_BY(mutex_) = 0;
};

}  // namespace vcp::wasm
