// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/session.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"
#include "vcp/wasm/compiler.hpp"

namespace vcp::cli {

/// Which part of a task with checkpoints to rerun.
struct IntervalArguments {
  std::optional<std::uint64_t> interval = {};  ///< if unset, all of them
  std::string state = {};
  std::string save_state = {};
};

/// The outcome of rerunning one task.
struct Rerun {
  bool is_same = false;
  std::string verdict = {};    ///< one line: the matching result, or the first difference
  std::uint64_t clock_ns = 0;  ///< a segment's final clock value
  std::vector<ListedFile> given = {};
  std::vector<ListedFile> written = {};
};

/// Runs the task of a verified receipt locally and compares the results. `files` are the values of
/// `--file`, and `directory` is a private temporary directory. Fails with `conflict` if a segment's
/// initial state is unavailable.
[[nodiscard]] Result<Rerun> rerun_task(Session& session, const json::Value& receipt,
                                       const std::vector<std::string>& files,
                                       const IntervalArguments& intervals,
                                       const std::string& directory,
                                       const wasm::CompilerProgram& program);

}  // namespace vcp::cli
