// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/session.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"
#include "vcp/wasm/compiler.hpp"

namespace vcp::cli {

/// The outcome of running one task again.
struct Rerun {
  bool is_same = false;
  std::string verdict = {};    ///< one line: what is the same, or the first difference
  std::uint64_t clock_ns = 0;  ///< where a segment's clock ended
  std::vector<ListedFile> given = {};
  std::vector<ListedFile> written = {};
};

/// Runs the task of a verified receipt on this machine, and compares the results. `files` are the
/// arguments of `--file`, and `directory` is a private temporary one. Fails with `conflict` if the
/// state that a segment started from cannot be had.
[[nodiscard]] Result<Rerun> rerun_task(Session& session, const json::Value& receipt,
                                       const std::vector<std::string>& files,
                                       const std::string& directory,
                                       const wasm::CompilerProgram& program);

}  // namespace vcp::cli
