// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace vcp {

/// Returns the word that `typed` was probably meant to be: a word that starts with it, or differs
/// from it by a few typos. Returns nullopt if no word is close.
[[nodiscard]] std::optional<std::string> nearest(std::string_view typed,
                                                 const std::vector<std::string>& words);

}  // namespace vcp
