// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "result_folder.hpp"
#include "session.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"
#include "vcp/wasm/invocation.hpp"

namespace vcp::cli {

/// Returns whether the files that the program writes are part of the task's result. Here and below,
/// `task` is the server's JSON for the task.
[[nodiscard]] bool keeps_files(const json::Value& task);

/// Downloads a task's output files into a folder, prepending `prefix` to their paths. Fails with
/// `invalid` if the task keeps no files.
[[nodiscard]] Result<> fetch_files(Session& session, const json::Value& task, ResultFolder& folder,
                                   const std::string& prefix = {});

/// Copies the output files of a local run into a folder, and calls its finish().
[[nodiscard]] Result<> copy_files(const wasm::Outcome& outcome, ResultFolder& folder);

}  // namespace vcp::cli
