// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "machine.hpp"

namespace vcp::sim {

/// What tasks a submitter has.
struct Tastes {
  double gangs = 0;
  double quorums = 0;
  double rechecks = 0;
  double automatic = 0;
  double picky = 0;        ///< wants a region, or a GPU
  double varied = 0;       ///< another priority, memory or strategy
  double sized = 0;        ///< any amount of memory, and maybe a bound on the node
  double cancels = 0;      ///< of its tasks
  double sets = 0;         ///< tasks that belong to one
  double successors = 0;   ///< tasks that come after an earlier task or set
  double runs = 0;         ///< tasks of several segments
  double checkpoints = 0;  ///< tasks that run in stretches
  double repeats = 0;      ///< tasks with one of a few inputs, which accept an earlier result
  bool copies = false;     ///< its sets, and its other tasks as one group, get copies
  bool is_flood = false;
  bool files = false;  ///< its tasks write a file, and successors read those of their predecessors
  Duration pause{2'000};  ///< between two tasks, at most

  /// Asks for the work in which repairs have most to do: unverified stages that pass files on.
  void prefer_pipelines() {
    files = true;
    sets = 0.2;  // Most rows are submitted together with their set.
    rechecks = 0.2;
    automatic = picky = 0;
    successors = 0.4;
    quorums /= 4;
    gangs = repeats = 0;
  }
};

/// An owner's program: submits tasks, each under a key of its own, again if there is no answer;
/// waits for some, and cancels some. Now and then it begins a new set, and cancels the one before,
/// which may have ended. It also keeps trying to delete the module that its tasks run.
class Submitter {
 public:
  Submitter(const Stage& stage, std::string owner, const Tastes& tastes);

  void start() { go_on(); }
  void stop();

  /// From now on, submits many small tasks of the lowest priority.
  void flood() { tastes_ = {.is_flood = true, .pause = Duration(300)}; }

 private:
  void go_on();
  [[nodiscard]] model::TaskSpec make_spec(std::string key) const;
  void submit(const model::TaskSpec& spec, int tries);
  void wait_for(const TaskId& id);
  void cancel(const TaskId& id);
  void delete_module();
  void begin_set();
  void fill_set();
  void cancel_set(const model::SetId& id);
  void remember(const model::WorkId& id);

  const Stage& stage_;
  const std::string owner_;
  Tastes tastes_;
  std::uint64_t made_ = 0;
  std::optional<model::SetId> set_;
  std::deque<model::WorkId> earlier_;  ///< the newest tasks and sets that were acknowledged
  bool stopped_ = false;
};

}  // namespace vcp::sim
