// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp::cli::exports {

using Step = std::function<Result<>(unsigned worker, std::size_t number)>;

/// Calls `step` for each number below `count` on up to `threads` threads, and shows the progress
/// under the name `status`. Starts no step after the first error, which it returns.
[[nodiscard]] Result<> run_steps(std::string_view status, unsigned threads, std::size_t count,
                                 const Step& step);

}  // namespace vcp::cli::exports
