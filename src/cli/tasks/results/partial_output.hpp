// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "api/responses.hpp"
#include "api/session.hpp"
#include "base/exit.hpp"

/// The output and files of a program that has not finished, for the flag `--partial`.
namespace vcp::cli {

/// Calls `partial` with the description of a task's last verified state, and labels what it has
/// delivered as incomplete. If `partial` fails with `conflict`, the task has replaced that state,
/// and this begins again. Calls `whole` instead if the program has exited.
[[nodiscard]] Result<Exit> deliver_partial(
    Session& session, const std::string& id,
    const std::function<Result<Exit>(const PartialOutput&)>& partial,
    const std::function<Result<Exit>()>& whole);

/// Returns the route of `resource`, such as "output", in exactly this state.
[[nodiscard]] std::string partial_target(const std::string& id, const PartialOutput& partial,
                                         std::string_view resource);

/// Passes on the outcome of `vcp tasks VERB`. If that was refused although the task has a state,
/// the error names the command that reads it.
[[nodiscard]] Result<Exit> with_partial_hint(Session& session, const std::string& id,
                                             std::string_view verb, Result<Exit> outcome);

/// Warns of files that partial output lacks, unless there are none.
void warn_of_omitted_files(std::uint64_t count);

}  // namespace vcp::cli
