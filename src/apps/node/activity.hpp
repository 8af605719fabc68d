// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"

namespace vcp::node {

/// What runs have taken of the machine.
struct Cost {
  std::uint64_t tasks = 0;
  std::chrono::milliseconds time{0};  ///< on one thread
  std::uint64_t gas = 0;
  Time last = {};  ///< when the last of them ended

  void add(const Cost& other);
};

/// A task that runs or ran here.
struct Run {
  std::string task_id;
  std::string owner;
  std::string module_id;
  Time began = {};
  std::string status = {};  ///< how it ended; empty while it runs
  Cost cost = {};
};

/// What a node has done for whom, as its owner may see it. A JSON file in the data directory keeps
/// it, so that it can be read while the node runs and after.
struct Activity {
  std::string node_id = {};
  std::string coordinator = {};
  std::string state = {};    ///< "takes work", or why it does not
  std::string failure = {};  ///< when and why it stopped by itself; empty if it did not
  Time since = {};           ///< what is counted began then
  std::map<std::string, Cost, std::less<>> owners = {};
  std::map<std::uint64_t, Run> running = {};  ///< by the order of their beginning
  std::deque<Run> latest = {};                ///< that ended, the newest first

  static constexpr std::size_t kMaxLatest = 100;
  static constexpr std::size_t kMaxOwners = 1'000;

  /// Enters a run that ended. The owners and runs that are kept have bounds: whoever was served
  /// longest ago makes room, and counts under the name "(others)".
  void add(Run run);

  [[nodiscard]] std::string to_json() const;

  /// Reads that; `malformed` if it is something else.
  [[nodiscard]] static Result<Activity> parse(std::string_view json);
};

}  // namespace vcp::node
