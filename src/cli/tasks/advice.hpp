// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "api/responses.hpp"
#include "vcp/base/cause.hpp"

namespace vcp::cli {

/// The warning for a program that has succeeded although it was refused memory.
inline constexpr std::string_view kMemoryRefused =
    "the program was refused memory and went on, which may have changed its result; to allow more, "
    "use --memory-mb";

[[nodiscard]] bool failed_with(const TaskInfo& task, FailureCause cause);

/// Returns a clause that names the remedy for a failure, such as "; to allow more, use --gas", or
/// "" if none is known. `log` is the program's.
[[nodiscard]] std::string advice_for(const TaskFailure& failure, std::string_view log,
                                     bool has_checkpoints);

/// Returns a line with the command that retries an unsuccessful task with checkpoints, or "" if
/// that would not help. `command` is its beginning, such as "vcp tasks retry ID".
[[nodiscard]] std::string advice_on_retry(const TaskInfo& task, std::string command);

/// Returns a clause that explains why the server refused a submission, or "" if none is needed.
[[nodiscard]] std::string_view advice_on_refusal(std::string_view message);

}  // namespace vcp::cli
