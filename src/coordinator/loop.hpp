// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <boost/asio/basic_waitable_timer.hpp>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "gate.hpp"
#include "kept_answers.hpp"
#include "vcp/coordinator/options.hpp"
#include "vcp/coordinator/parts.hpp"
#include "vcp/coordinator/writer.hpp"
#include "watches.hpp"

namespace vcp::coordinator {

/// The single writer. Each commit cycle runs the queued steps against the core, publishes the
/// changed records and hands them to the committer. The next cycle can start while they are being
/// written. Members marked "Only for the writer" are accessed by one cycle at a time.
class Loop {
  using TaskPtr = mesh::TaskPtr;

 public:
  using PollResume = std::move_only_function<void(Result<std::vector<mesh::Offer>>)>;

  Loop(Parts& parts, asio::io_context& io, store::Backend& backend, Options options,
       const Observer& observer, std::uint64_t last_commit);

  [[nodiscard]] Result<> load();
  void start();

  void enqueue(Step step);
  [[nodiscard]] std::size_t queued() const;
  [[nodiscard]] std::size_t queued_commits() const { return committer_.queued(); }
  [[nodiscard]] DurableGate& gate() { return gate_; }
  [[nodiscard]] Statistics statistics() const;

  /// See Coordinator::on_clock_set.
  void on_clock_set(std::function<void(Writer&, Duration)> follow) {
    clock_set_ = std::move(follow);
  }

  /// Ends all polls and watches, starting with the next cycle. Works even if the queue is full.
  void close();

  // Call these only from a step.
  void poll(Turn& turn, const NodeId& node, std::uint32_t max, Duration wait, PollResume resume);
  void watch(Turn& turn, const TaskId& id, Duration wait, Watches<mesh::Task>::Resume resume);
  void watch(Turn& turn, const mesh::SetId& id, Duration wait, Watches<mesh::Set>::Resume resume);

  /// Returns the steady clock time at which `wake` is due, unless another cycle runs before then.
  [[nodiscard]] std::optional<Time> wakes_at() const;
  void wake();
  void step_commits() { committer_.step(); }

  [[nodiscard]] KeptAnswers& answers() { return answers_; }

 private:
  [[nodiscard]] Result<> restore_failures(const std::vector<std::shared_ptr<mesh::Task>>& active);
  void run();
  void turn(std::vector<Step> steps);
  [[nodiscard]] Time steady() const;
  void follow_clock(Turn& turn);
  void refuse(std::vector<Step> steps, const Error& failure);
  void roll_back();
  void record(Turn& turn, mesh::Changes& changes);
  void record_ended(Turn& turn, const mesh::Task& task);
  void record_counts(Turn& turn) const;
  void sign_log(Turn& turn);
  void count(Time at, const mesh::Transition::OfTask& change);
  void remove_unreferenced(Turn& turn);
  void record_events(Turn& turn, std::vector<mesh::Transition> transitions);
  void resume_polls(Turn& turn, std::vector<mesh::PollAnswer> answers);
  void resume_watches(Turn& turn, const mesh::Changes& changes);
  void end_watches(Turn& turn, Time due);
  template <class Record>
  static void end_watch(Turn& turn, Watches<Record>::Resume resume,
                        std::shared_ptr<const Record> record);
  void close(Turn& turn);

  // Verification.
  /// Verifies a task on a pool. `runs` are the reruns that earlier attempts completed.
  void verify(TaskPtr task, unsigned failures = 0, std::vector<mesh::OwnRun> runs = {});
  [[nodiscard]] std::string engine_of(const NodeId& node) const;
  void apply_verdict(Turn& turn, const TaskId& task, const mesh::Verdict& verdict);

  /// Retries `work` after a delay that grows with `failures`, the number of consecutive failures.
  void again_later(unsigned failures, std::function<void()> work);

  /// Collects the files of a task whose predecessors have ended, and lets it start.
  void begin(TaskPtr task, unsigned failures = 0);

  // Retention.
  struct Sweep;
  void sweep_ended(Time now);
  void walk(std::unique_ptr<Sweep> sweep);
  [[nodiscard]] std::uint64_t surplus() const;
  void forget_sets(const Sweep& sweep);
  void forget(Turn& turn, const Sweep& sweep);
  void finish_set_deletions(std::string_view only = {});
  void sweep_blobs(Time now);
  template <class Deletion>
  void run_deletion(Deletion deletion);

  void publish(const Statistics& statistics);
  void arm_timer();
  void forget_nodes();
  void sweep_answers(std::string first);

  Parts& parts_;
  asio::io_context& io_;
  store::Backend& backend_;
  const Options options_;
  std::function<void(Writer&, Duration)> clock_set_;
  DurableGate gate_;

  mutable std::mutex queue_mutex_;
  std::vector<Step> queue_;
  bool scheduled_ = false;
  bool woken_ = false;

  std::atomic<bool> closing_ = false;

  mutable std::mutex statistics_mutex_;
  Statistics statistics_;

  // --- Only for the writer.
  mesh::Core core_;
  const Duration first_ahead_;  ///< wall clock minus steady clock, at startup
  Duration ahead_{0};           ///< how much that offset has grown, as of this cycle
  Duration ahead_told_{0};      ///< the value of `ahead_` at the last adjustment
  UuidSource ids_;
  std::uint64_t last_commit_;
  EndedCounts ended_;
  bool closed_ = false;
  bool rolled_back_ = false;
  std::uint64_t next_poll_ = 0;
  std::unordered_map<mesh::PollId, PollResume> polls_;
  Watches<mesh::Task> task_watches_;  ///< deadlines in steady() time
  Watches<mesh::Set> set_watches_;    ///< deadlines in steady() time
  KeptAnswers answers_;
  Time next_sweep_;               ///< in steady() time
  std::optional<Time> wakes_at_;  ///< in steady() time

  std::atomic<bool> sweeping_ended_ = false;
  bool sweep_again_ = false;         ///< whether another sweep is needed
  std::string swept_to_;             ///< the key at which the next sweep begins
  std::uint64_t swept_in_vain_ = 0;  ///< tasks retained when a sweep last deleted none
  Time set_gone_;                    ///< the latest end time of any expired set

  asio::basic_waitable_timer<std::chrono::steady_clock,
                             asio::wait_traits<std::chrono::steady_clock>, Executor>
      timer_;

  store::Committer committer_;  ///< declared last, so that it is destroyed first
};

}  // namespace vcp::coordinator
