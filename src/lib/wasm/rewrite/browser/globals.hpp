// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "vcp/wasm/module_info.hpp"

namespace vcp::wasm {

/// The globals that a module for browsers shares with its host. They follow those of the program.
enum class AddedGlobal : std::uint8_t {
  gas,           ///< the gas used minus the limit, so that checks compare with a constant
  depth,         ///< the number of active functions
  trap,          ///< an AddedTrap, or the offset of the `unreachable` that the program executed
  memory_pages,  ///< the task's memory limit, which the host must set
  over_limit,    ///< 1 if the program has asked for more memory than that
  throws,        ///< the number of exceptions created, if the module can hold on to them
  pause_limit,   ///< the count above which a pausable module pauses, minus the limit
};

struct AddedGlobalExport {
  std::string_view name;
  ValueType type;
};

/// The exports of the globals, in the order of AddedGlobal. All are mutable and begin at zero.
inline constexpr auto kAddedGlobals = std::to_array<AddedGlobalExport>({
    {"gas", ValueType::i64},
    {"depth", ValueType::i32},
    {"trap", ValueType::i32},
    {"memory_pages", ValueType::i64},
    {"over_limit", ValueType::i32},
    {"throws", ValueType::i32},
    {"pause_limit", ValueType::i64},
});

/// The reasons for which the added code traps. No instruction of a module has so low an offset.
enum class AddedTrap : std::uint32_t {
  none,
  failed_check,    ///< The gas or the call depth is used up.
  growth_refused,  ///< The browser did not let a memory or a table grow within the task's limits.
  many_throws,     ///< The program might hold more exceptions than native nodes allow.
};

}  // namespace vcp::wasm
