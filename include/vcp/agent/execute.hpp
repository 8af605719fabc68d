// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <stop_token>
#include <string_view>
#include <vector>

#include "vcp/agent/lease.hpp"
#include "vcp/wasm/invocation.hpp"

namespace vcp::agent {

/// Bytes that stay in place as long as their owner exists.
struct SharedBytes {
  std::string_view bytes = {};
  std::shared_ptr<const void> owner = {};
};

/// A task to run. Everything in it is valid until the run has returned.
struct Job {
  const Lease& lease;
  std::string_view module;  ///< the binary whose SHA-256 is lease.module_id
  std::string_view input;
  std::string_view witness_generator = {};  ///< named by lease.proof
  SharedBytes proving_key = {};
  std::span<const wasm::Directory> directories = {};  ///< that the module can read
  std::vector<wasm::InputFile> files = {};            ///< see files_of
  std::stop_token stop;  ///< when requested, the run must end soon, as `cancelled`
  /// Called when the node starts and finishes preparing the task, for example
  /// by compiling its module. This time does not count towards the time limit.
  std::function<void(bool preparing)> on_preparing = [](bool) {};
  /// Called with the start of standard error, as the program writes it. May be empty.
  std::function<void(std::string_view)> on_log = {};
};

/// A lease's files, taken from these contents. A content that is too short truncates them.
[[nodiscard]] std::vector<wasm::InputFile> files_of(const Lease& lease,
                                                    std::span<const std::string_view> contents);

/// Runs a task within its limits and reports how it ended. The agent fills in task_id,
/// epoch and rank. Called from several threads at once. Exceptions become a `node_error`.
using Execute = std::function<Report(const Job&)>;

}  // namespace vcp::agent
