// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "pause_layout.hpp"

namespace vcp::wasm {

struct HelperFunction {
  std::uint32_t type = 0;
  std::string body;
};

/// Returns the types that follow PauseLayout::first_type, in the order of HelperType.
[[nodiscard]] std::vector<FunctionType> helper_types(const DecodedModule& module);

/// Returns the functions that follow the program's, in the order of their links. They use no gas.
[[nodiscard]] std::vector<HelperFunction> write_helpers(PauseLayout& layout);

}  // namespace vcp::wasm
