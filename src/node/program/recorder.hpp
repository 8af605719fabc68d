// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <condition_variable>
#include <filesystem>
#include <string>
#include <thread>

#include "activity.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/base/time.hpp"
#include "vcp/node/execute.hpp"

namespace vcp::node {

/// Records the tasks that this node runs, for `vcp-node status` and in the log. Thread-safe.
class Recorder {
 public:
  static constexpr std::string_view kFile = "activity.json";

  /// Continues the record in the data directory, if there is one. `clock` must outlive this object.
  Recorder(const std::filesystem::path& data_dir, std::string coordinator, const Clock& clock);

  ~Recorder() { close(); }

  /// Writes the record for the last time. Tasks that finish later are not saved.
  void close();

  /// Wraps `run` so that each call is recorded. The recorder must outlive the returned function.
  [[nodiscard]] Execute recording(Execute run);

  /// Sets the text that says whether the node is accepting work.
  void set_state(std::string state);
  void set_node_id(const std::string& node_id);
  void set_newer_version(const std::string& version);

  /// Records the error that stopped the node, and returns it with a timestamp as a single line.
  std::string set_failure(const Error& error);

 private:
  std::uint64_t begin(const Lease& lease);
  Job with_progress(const Job& job, std::uint64_t run);
  void end(std::uint64_t run, const Report& report);
  void log(const Run& run) VCP_REQUIRES(mutex_);
  void log_summary();
  void write(const std::stop_token& stop);
  void save();

  const std::filesystem::path file_;
  const Clock& clock_;

  Mutex mutex_;
  std::condition_variable_any wake_;
  Activity activity_ VCP_GUARDED_BY(mutex_);
  std::uint64_t next_run_ VCP_GUARDED_BY(mutex_) = 0;
  bool changed_ VCP_GUARDED_BY(mutex_) = true;
  bool state_changed_ VCP_GUARDED_BY(mutex_) = false;  ///< state changes are saved immediately
  std::size_t lines_ VCP_GUARDED_BY(mutex_) = 0;       ///< runs logged individually in this minute
  Cost rest_ VCP_GUARDED_BY(mutex_);                   ///< total cost of this minute's other runs

  std::jthread writer_;  // declared last, because it uses the other members
};

}  // namespace vcp::node
