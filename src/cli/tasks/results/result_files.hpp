// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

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

/// The warning for a program that has succeeded with scratch space, and left no file to collect.
inline constexpr std::string_view kNoFilesKept =
    "no files were kept: what a program writes outside /out is discarded, so give it a path such "
    "as /out/result.txt";

/// Returns whether a task has completed without files, but could write some that are discarded.
[[nodiscard]] bool may_have_lost_files(Session& session, const TaskInfo& task);

/// Copies the output files of a local run into a folder, and calls its finish().
[[nodiscard]] Result<> copy_files(const wasm::Outcome& outcome, ResultFolder& folder);

}  // namespace vcp::cli
