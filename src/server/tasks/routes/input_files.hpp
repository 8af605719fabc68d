// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "rest/state.hpp"
#include "state/content/contents.hpp"
#include "submission.hpp"
#include "vcp/base/result.hpp"
#include "vcp/http/principal.hpp"
#include "vcp/model/task_spec.hpp"
#include "vcp/wasm/module_info.hpp"

/// Turns the files of a submission into the input files of its task.
namespace vcp::rest {

/// Looks up the blobs and tasks that the files come from, and makes the new task wait for those
/// tasks. Inline files are concatenated into one payload, which is still in memory.
[[nodiscard]] Result<> resolve_files(State& api, const http::Principal& who,
                                     Submission& submission);

/// Moves payloads that are too large for the task's record to the content store. Returns pins that
/// protect all of the task's stored files until it is recorded. Blocks on disk I/O.
[[nodiscard]] Result<std::vector<server::Contents::Pin>> store_files(server::Contents& contents,
                                                                     model::TaskFiles& files);

/// Checks that the module can read and write files if the task needs it to, and that `files_bytes`
/// is within the server's limit.
[[nodiscard]] Result<> check_files(const State& api, const wasm::ModuleInfo& info,
                                   const model::TaskSpec& spec);

/// Checks that the task may have the scratch space that it asks for. `info` is null for a task
/// without a module.
[[nodiscard]] Result<> check_scratch(const State& api, const wasm::ModuleInfo* info,
                                     const model::TaskSpec& spec);

}  // namespace vcp::rest
