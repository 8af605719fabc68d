// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <concepts>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "assembly/assembly.hpp"
#include "engine/transaction.hpp"
#include "sim/paths.hpp"
#include "sim/schedule.hpp"
#include "sim/watcher.hpp"
#include "vcp/log/merkle.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::sim {

/// What the server promises, checked from outside: by what its readers see after every step, by
/// what it answers at the moment that it does, and by what the disk has after a crash.
class Promises {
 public:
  struct CopyCounts {
    std::size_t started = 0;
    std::size_t won = 0;
  };

  Promises(const Schedule& schedule, const scheduler::Settings& settings)
      : schedule_(schedule), settings_(settings) {}

  /// The first promise that was broken, if one was.
  [[nodiscard]] const std::optional<std::string>& broken() const { return broken_; }

  /// If it does not hold, the words say what does not; tasks and nodes may be among them.
  template <class... Words>
  void require(bool holds, const Words&... words) {
    if (!holds && !broken_) broken_ = (std::string() + ... + word(words));
  }

  /// Adds the promises of a feature. `watcher` must outlive all calls.
  void add(Watcher& watcher) { watchers_.push_back(&watcher); }

  /// Shows the watchers a batch that has just become durable.
  void became_durable(const store::Batch& batch, const Durable& durable) {
    for (Watcher* watcher : watchers_) watcher->stored(batch, durable);
  }

  /// Notes a durable receipt that is not a task's, and must have this leaf of the log.
  void expect_leaf(std::uint64_t leaf, const Digest& receipt) {
    require(other_receipts_.emplace(leaf, receipt).second, "two receipts have one leaf");
  }

  /// The server was started on what is in `stored`, and has done nothing yet.
  void started(server::Assembly& parts, const store::Backend& stored);

  /// Its readers may see something new. Once its disk has failed, only what that has. Nothing is
  /// expected of any server but the last that was started.
  void look(const server::Assembly& parts, bool disk_failed = false);

  /// A commit may take as long as this.
  void allow_commits(Duration slowest) { slowest_commit_ = slowest; }

  // --- What it answers.

  void submitted(const TaskId& id, const std::string& key);
  void reused(const model::Task& task, const server::Transaction& transaction);
  void refused_by_quota(const std::string& owner);
  void showed(const model::Task& task);
  void offered(const std::vector<scheduler::Offer>& offers);
  void took_report(const scheduler::Report& report);

  // --- Who asks it for leases.

  void asked(const NodeId& node) { ++asking_[node]; }
  void answered(const NodeId& node) { asking_[node] = std::max(asking_[node] - 1, 0); }

  /// Tasks that were acknowledged and have not ended. Only while the server is up.
  [[nodiscard]] std::size_t unfinished() const { return now_.tasks.size(); }

  void require_all_ended();

  /// All tasks have ended: what the disk has of them must agree with itself and what was said.
  void check_records();

  /// From now on owners with tasks that any node could run must get their shares.
  void expect_fairness() { fair_ = true; }

  /// From now on only tasks of the lowest priority arrive, and must not keep others from starting.
  void expect_no_starvation() { forbids_starving_ = true; }
  void note_liar(const NodeId& node) { liars_.insert(node); }
  [[nodiscard]] bool is_liar(const NodeId& node) const { return liars_.contains(node); }

  void reach(Path path, std::size_t times = 1) { reached_[std::to_underlying(path)] += times; }
  [[nodiscard]] const PathCounts& reached() const { return reached_; }

  /// Adds a fact to the fingerprint.
  void note(std::uint64_t fact);

  /// Of everything that happened so far: equal for equal runs.
  [[nodiscard]] std::uint64_t fingerprint() const { return fingerprint_; }
  [[nodiscard]] std::size_t ended() const { return ended_.size(); }
  [[nodiscard]] CopyCounts copies() const { return copies_; }  ///< as of `check_records`

 private:
  struct Snapshot {
    std::map<TaskId, model::TaskPtr> tasks;  ///< those that have not ended
    std::map<NodeId, model::NodePtr> nodes;
  };

  /// How a task came to its end, once anybody was told.
  struct End {
    model::TaskStatus status;
    std::optional<Digest> output;

    friend bool operator==(const End&, const End&) = default;
  };

  /// A wait beside nodes that could run the task.
  struct NeedlessWait {
    Time since;
    /// It is unset while a draw or a reservation may explain the wait.
    std::optional<Time> unexcused_since = {};
  };

  struct BackOff {
    Time until;    ///< This is on the wall clock.
    Time seen_at;  ///< This is on the steady clock.
  };

  [[nodiscard]] static std::string word(std::string_view text) { return std::string(text); }
  [[nodiscard]] static std::string word(std::integral auto number) {
    return std::to_string(number);
  }
  [[nodiscard]] static std::string word(const NodeId& node) { return node.value; }
  [[nodiscard]] static std::string word(Epoch epoch) {
    return "epoch " + std::to_string(std::to_underlying(epoch));
  }
  [[nodiscard]] static std::string word(const model::Task& task);

  [[nodiscard]] Snapshot take() const;
  [[nodiscard]] model::TaskPtr stored(const TaskId& id) const;
  [[nodiscard]] static End end_of(const model::Task& task);

  void check_against_disk();
  void check_counts();
  void check_nodes();
  void check_quotas();
  void check_task(const model::Task& task);
  void check_gang(const model::Task& task);
  void check_copies(const model::Task& task);
  void check_step(const model::Task* before, const model::Task& task);
  void check_grant(const model::Task& task, const model::Lease& lease);
  void check_end(const model::Task& task);
  void check_accepted(const model::Task& task, std::uint32_t rank);
  [[nodiscard]] std::vector<Digest> stored_leaves() const;
  void check_log();
  void check_published();
  void check_sets();
  void check_segment(const model::Task& task);
  void check_back_offs();
  void check_waiting();
  [[nodiscard]] bool could_run(const model::Task& task, const NodeId& id) const;
  [[nodiscard]] bool told_by_another_clock(const model::Task& task) const;
  [[nodiscard]] bool backs_off(const model::Task& task) const;
  [[nodiscard]] bool waits_for_others(const model::Task& task) const;
  [[nodiscard]] bool waits_needlessly(const model::Task& task) const;
  [[nodiscard]] bool may_yield_to_reservation(const model::Task& task) const;
  [[nodiscard]] bool is_runnable(const model::Task& task) const;
  void check_starvation();
  void check_shares();

  const Schedule& schedule_;
  const store::Backend* disk_ = nullptr;
  const scheduler::Settings& settings_;
  server::Assembly* parts_ = nullptr;
  Duration slowest_commit_;
  std::optional<std::string> broken_;
  bool saw_failure_ = false;  ///< of the disk
  std::uint64_t fingerprint_ = 0;
  CopyCounts copies_;
  PathCounts reached_{};
  std::vector<Watcher*> watchers_;
  std::map<std::uint64_t, Digest> other_receipts_;  ///< by leaf

  Snapshot before_;
  Snapshot now_;
  std::map<std::string, std::uint64_t> running_;  ///< tasks of each owner
  std::map<TaskId, std::string> acknowledged_;    ///< with the key it was submitted under
  std::map<TaskId, End> ended_;                   ///< as somebody was told
  std::set<Epoch> offered_;
  log::TreeHead published_;       ///< of the log of receipts, the last that readers saw
  std::map<NodeId, int> asking_;  ///< requests that were not granted anything yet, as far as known
  std::map<TaskId, NeedlessWait> needless_waits_;
  std::map<TaskId, BackOff> back_offs_;

  bool fair_ = false;
  std::set<NodeId> liars_;
  bool forbids_starving_ = false;
  std::map<TaskId, Time> runnable_since_;  ///< or since an urgent task last started
};

}  // namespace vcp::sim
