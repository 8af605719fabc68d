// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"

namespace vcp::wasm {

/// A program to run, and the limits at which it is killed.
struct ChildCommand {
  std::string program;
  std::vector<std::string> arguments;
  std::vector<std::string> environment;
  std::string_view input;  ///< its standard input
  std::chrono::milliseconds timeout;
  std::size_t output_bytes;  ///< maximum size of its standard output
};

/// How a child process ended, and what it wrote.
struct ChildResult {
  bool timed_out = false;       ///< killed at the timeout
  bool wrote_too_much = false;  ///< killed for exceeding `output_bytes`
  int signal = 0;               ///< the signal that ended it, or 0
  int exit_code = 0;
  std::string output;   ///< its standard output
  std::string message;  ///< the beginning and the end of its standard error
};

/// Runs a program to completion, or kills it if a stop is requested. Fails with `unavailable` if it
/// cannot be started.
///
/// The child inherits only its three standard descriptors. They are sockets, which work on old
/// kernels and are not subject to `ulimit -f`. SIGTERM, SIGINT, SIGHUP and SIGQUIT are blocked in
/// the child: terminals and service managers send them to the whole process group, but the parent
/// should decide what happens to the work.
[[nodiscard]] Result<ChildResult> run_child(const ChildCommand& command,
                                            const std::stop_token& stop = {});

}  // namespace vcp::wasm
