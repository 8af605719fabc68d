// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"

namespace vcp::node {

/// The resources used by one or more runs.
struct Cost {
  std::uint64_t tasks = 0;
  std::chrono::milliseconds time{0};  ///< total execution time, summed over all runs
  std::uint64_t gas = 0;              ///< omits the runs whose gas was not counted
  Time last = {};                     ///< when the last run ended

  void add(const Cost& other);
};

/// How far a running stretch has come. Gas counts from the beginning of its task.
struct StretchProgress {
  std::uint64_t from_gas = 0;
  std::uint64_t gas = 0;  ///< at the newest checkpoint
  std::uint64_t until_gas = 0;

  [[nodiscard]] unsigned percent() const;
};

/// A task, or a stretch of one, that is running or has run on this node.
struct Run {
  std::string task_id;
  std::string owner;
  std::string module_id;
  Time began = {};
  std::string status = {};  ///< the outcome; empty while the task is running
  Cost cost = {};
  std::uint64_t gas_limit = 0;  ///< known only while the task is running
  std::optional<StretchProgress> stretch = {};
};

/// A record of the work that a node has done and for whom, for the node's owner to inspect. It is
/// stored as JSON in the data directory, so that it can be read whether or not the node is running.
struct Activity {
  std::string node_id = {};
  std::string coordinator = {};
  std::string state = {};          ///< "takes work", or the reason why it does not
  std::string failure = {};        ///< when and why the node failed; empty if it has not
  std::string newer_version = {};  ///< the coordinator's release, if the node's is older
  Time since = {};                 ///< when counting started
  std::map<std::string, Cost, std::less<>> owners = {};
  std::map<std::uint64_t, Run> running = {};  ///< in start order
  std::deque<Run> latest = {};                ///< finished runs, newest first

  static constexpr std::size_t kMaxLatest = 100;
  static constexpr std::size_t kMaxOwners = 1'000;

  /// Records a finished run. The numbers of owners and runs are bounded: the least recently served
  /// owner is merged into the entry "(others)", and the oldest run is dropped.
  void add(Run run);

  [[nodiscard]] std::string to_json() const;

  /// Parses the output of to_json(). Fails with `malformed` for anything else.
  [[nodiscard]] static Result<Activity> parse(std::string_view json);
};

}  // namespace vcp::node
