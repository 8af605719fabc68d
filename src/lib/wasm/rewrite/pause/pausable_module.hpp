// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "pause_layout.hpp"
#include "rewrite/offset_map.hpp"

/// These functions add what the code of PausingCode refers to. `offsets` must count from the first
/// body of `written`, and afterwards counts from the beginning of the result.
namespace vcp::wasm {

/// Adds the helpers, the links and the slots to an engine's module, and exports all that a second
/// copy imports. Removes the start function and the exports of functions, which a Machine calls.
/// `hints` is the content of the section of branch hints.
[[nodiscard]] std::string complete_pausable_module(std::string_view written, std::string_view hints,
                                                   PauseLayout& layout, OffsetMap& offsets);

/// Makes a module of the types and the one function in `written`. It imports everything else under
/// its usual index, and puts the function into the links when it is instantiated.
[[nodiscard]] std::string complete_second_copy(std::string_view written, const PauseLayout& layout,
                                               OffsetMap& offsets);

}  // namespace vcp::wasm
