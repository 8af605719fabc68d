// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace vcp::cli {

/// Returns a clause that names the remedy for a failure, such as "; to allow more, use --gas", or
/// "" if none is known. `reason` and `detail` are the failure's, and `log` is the program's.
[[nodiscard]] std::string_view advice_for(std::string_view reason, std::string_view detail,
                                          std::string_view log, bool has_checkpoints);

/// Returns a clause that explains why the server refused a submission, or "" if none is needed.
[[nodiscard]] std::string_view advice_on_refusal(std::string_view message);

}  // namespace vcp::cli
