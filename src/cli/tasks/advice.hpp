// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/responses.hpp"
#include "vcp/base/cause.hpp"

namespace vcp::cli {

/// Ends the messages about files that a program could not write, or that were discarded.
inline constexpr const char* kWorkingFolderAdvice =
    "to keep what a program from vcp-build writes into its working folder, use `vcp exec`, or "
    "--keep-files FOLDER in a sweep";

/// The warning for a program that has succeeded although it was refused memory.
inline constexpr std::string_view kMemoryRefused =
    "the program was refused memory and went on, which may have changed its result; to allow more, "
    "use --memory-mb";

[[nodiscard]] bool failed_with(const TaskInfo& task, FailureCause cause);

/// Returns a clause that names the remedy for a failure, such as "; to allow more, use --gas", or
/// "" if none is known. `log` is the program's.
[[nodiscard]] std::string advice_for(const TaskFailure& failure, std::string_view log,
                                     bool has_checkpoints);

/// Asks the coordinator which retries would help a stage that has not completed, and returns a line
/// for each command. Returns nullopt if the coordinator does not say, as older ones do not.
[[nodiscard]] std::optional<std::string> advice_on_retry(Session& session, const StageId& stage,
                                                         bool has_checkpoints = false);

/// Returns a line that names the command for an ended task's partial output, or "" if it has none.
[[nodiscard]] std::string advice_on_partial_output(const TaskInfo& task);

/// Returns a clause that explains why the server refused a submission, or "" if none is needed.
[[nodiscard]] std::string_view advice_on_refusal(std::string_view message);

}  // namespace vcp::cli
