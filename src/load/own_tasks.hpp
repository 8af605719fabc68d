// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "recorder.hpp"
#include "responses.hpp"
#include "target.hpp"

namespace vcp::load {

/// The most ids that the API takes in one request.
inline constexpr std::size_t kIdsPerRequest = 200;

/// Follows the tasks that this run has submitted, and no others.
///
/// Reading every task while the mesh works would slow it down. This class therefore waits for one
/// task in 200, reads all of them afterwards, and takes their ends from the coordinator's records.
class OwnTasks {
 public:
  /// `output` is the hash that each task's output must have, if it is known.
  OwnTasks(Target& target, const std::optional<Digest>& output)
      : target_(target), output_(output) {}

  void add(const TaskId& id, Moment due, Moment accepted) { open_.push_back({id, due, accepted}); }

  /// Records the outcome of every task. Stops waiting when none has ended for the target's
  /// patience. After an error or Ctrl-C, the remaining tasks count as failed.
  [[nodiscard]] Result<> check(Recorder& recorder);

 private:
  struct Submitted {
    TaskId id;
    Moment due;
    Moment accepted;
  };

  Result<> follow(Recorder& recorder);
  Result<json::Value> get(const std::string& path, Recorder& recorder,
                          std::chrono::seconds wait = {});
  Result<> wait_for_samples(Recorder& recorder);
  Result<bool> wait_for(const TaskId& id, Recorder& recorder);
  Result<> read_all(Recorder& recorder, bool is_last_look);
  Result<> read(std::span<const Submitted> tasks, Recorder& recorder, bool is_last_look);
  void settle(const Submitted& task, const json::Value& shown, Recorder& recorder,
              bool is_last_look);
  Moment end_of(const Submitted& task, const json::Value& shown);

  Target& target_;
  std::optional<Digest> output_;
  std::deque<Submitted> open_;  // It grows under load, where a vector's copying would show.
  Moment last_progress_;
  Clock::duration clock_offset_ = Clock::duration::max();  // our clock minus the coordinator's
};

}  // namespace vcp::load
