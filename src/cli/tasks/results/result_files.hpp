// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "api/responses.hpp"
#include "api/session.hpp"
#include "result_folder.hpp"
#include "vcp/base/result.hpp"
#include "vcp/wasm/invocation.hpp"

namespace vcp::cli {

/// Downloads a task's output files into a folder, prepending `prefix` to their paths. Fails with
/// `invalid` if the task keeps no files.
[[nodiscard]] Result<> fetch_files(Session& session, const TaskInfo& task, ResultFolder& folder,
                                   const std::string& prefix = {});

/// Downloads the files in a task's state into a folder. Fails with `conflict`, before it has
/// written any, if the task has replaced that state.
[[nodiscard]] Result<> fetch_partial_files(Session& session, const std::string& id,
                                           const PartialOutput& partial, ResultFolder& folder);

/// Warns that a program has succeeded with scratch space, and left no file to collect.
/// `further_step` follows the advice to write below /out.
void warn_of_no_kept_files(const std::string& further_step = {});

/// Returns whether a task has completed without files, but could write some that are discarded.
[[nodiscard]] bool may_have_lost_files(Session& session, const TaskInfo& task);

/// Copies the output files of a local run into a folder, and calls its finish().
[[nodiscard]] Result<> copy_files(const wasm::Outcome& outcome, ResultFolder& folder);

}  // namespace vcp::cli
