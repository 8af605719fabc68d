// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <condition_variable>
#include <filesystem>
#include <mutex>
#include <string>
#include <thread>

#include "activity.hpp"
#include "vcp/agent/execute.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"

namespace vcp::node {

/// Keeps the record of what this node runs, for `vcp-node status` and in the log. Any thread.
class Recorder {
 public:
  static constexpr std::string_view kFile = "activity.json";

  /// Goes on with the record in the data directory, if there is one. The clock must outlive it.
  Recorder(const std::filesystem::path& data_dir, std::string coordinator, const Clock& clock);

  ~Recorder() { close(); }

  /// Writes the record for the last time. What still runs is no longer told of.
  void close();

  /// `run`, each call of which is recorded. The recorder must outlive it.
  [[nodiscard]] agent::Execute recording(agent::Execute run);

  /// Whether the node takes work, in words.
  void set_state(std::string state);
  void set_node_id(const std::string& node_id);

  /// Notes the error that ends the node, and returns it with the time, as one line.
  std::string set_failure(const Error& error);

 private:
  std::uint64_t begin(const agent::Lease& lease);
  void end(std::uint64_t run, const agent::Report& report);
  void log(const Run& run);
  void log_rest();
  void write(const std::stop_token& stop);
  void save();

  const std::filesystem::path file_;
  const Clock& clock_;

  std::mutex mutex_;  // guards what follows
  std::condition_variable_any wake_;
  Activity activity_;
  std::uint64_t next_run_ = 0;
  bool changed_ = true;
  bool state_changed_ = false;  ///< which is saved at once
  std::size_t lines_ = 0;       ///< in this minute
  Cost rest_;                   ///< of the runs that had no line in it

  std::jthread writer_;  // last: it uses the rest
};

}  // namespace vcp::node
