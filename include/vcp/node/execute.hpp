// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <stop_token>
#include <string_view>
#include <vector>

#include "vcp/base/byte_source.hpp"
#include "vcp/base/checkpoint.hpp"
#include "vcp/node/lease.hpp"
#include "vcp/wasm/invocation.hpp"

namespace vcp::node {

/// A view of bytes that remains valid as long as `owner` is alive.
struct SharedBytes {
  std::string_view bytes = {};
  std::shared_ptr<const void> owner = {};
};

/// A task to run. All references and views in it remain valid until the run returns.
struct Job {
  const Lease& lease;
  std::string_view module;  ///< the binary whose SHA-256 is lease.module_id
  std::string_view input;
  std::string_view witness_generator = {};  ///< named by lease.proof
  SharedBytes proving_key = {};
  std::span<const wasm::Directory> directories = {};   ///< directories the module may read
  std::vector<wasm::InputFile> files = {};             ///< see files_of
  std::uint64_t available_scratch_bytes = UINT64_MAX;  ///< a run that needs more is handed back
  std::stop_token stop;  ///< a stop request must end the run promptly, as `cancelled`
  /// Called when the node starts and finishes preparing the task, for example
  /// by compiling its module. This time does not count towards the time limit.
  std::function<void(bool preparing)> on_preparing = [](bool) {};
  /// Called with the first bytes of standard error as the program writes them. May be null.
  std::function<void(std::string_view)> on_log = {};

  // The members below matter only if the lease has a stretch.
  ByteSource state = {};  ///< the file of lease.stretch->from, which the run checks
  /// A stop request ends the run promptly: as `paused` at its newest checkpoint, if it has one.
  std::stop_token hand_over = {};
  /// Asked before the newest state grows to `bytes` on disk. May be null, for no limit. From the
  /// first call on, `state` is not read again.
  std::function<bool(std::uint64_t bytes)> make_room = {};
  /// Called with each checkpoint as the program passes it. May be null.
  std::function<void(const Checkpoint&)> on_checkpoint = {};
};

/// Returns the lease's input files as views into `contents`. Files that extend past the end of
/// their content are truncated.
[[nodiscard]] std::vector<wasm::InputFile> files_of(const Lease& lease,
                                                    std::span<const std::string_view> contents);

/// Runs a task within its limits and reports how it ended. The agent fills in task_id,
/// epoch and rank. Called concurrently from several threads. Exceptions become a `node_error`.
using Execute = std::function<Report(const Job&)>;

}  // namespace vcp::node
