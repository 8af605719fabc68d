// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "cli/result_folder.hpp"
#include "cli/session.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"
#include "vcp/wasm/invocation.hpp"

namespace vcp::cli {

/// Whether the files that the program writes are part of the task's result. The task is given as
/// the server shows it, here and below.
[[nodiscard]] bool keeps_files(const json::Value& task);

/// Downloads the files that a task left into a folder, with `prefix` before their paths. Fails with
/// `invalid` if the task keeps none.
[[nodiscard]] Result<> fetch_files(Session& session, const json::Value& task, ResultFolder& folder,
                                   const std::string& prefix = {});

/// Copies the files of a run on this machine into a folder, and finishes it.
[[nodiscard]] Result<> copy_files(const wasm::Outcome& outcome, ResultFolder& folder);

}  // namespace vcp::cli
