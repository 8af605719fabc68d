// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace vcp::cli {

/// Returns a clause that names the remedy for a failure, such as "; to allow more, use --gas", or
/// "" if none is known. `reason` is the name of a RunStatus, and `log` is the program's log.
[[nodiscard]] std::string_view advice_for(std::string_view reason, std::string_view log);

}  // namespace vcp::cli
