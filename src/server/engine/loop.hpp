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
#include "idempotency_store.hpp"
#include "options.hpp"
#include "services.hpp"
#include "transaction.hpp"
#include "watches.hpp"

namespace vcp::server {

/// The single writer. Each commit cycle runs the queued steps against the core, publishes the
/// changed records and hands them to the committer. The next cycle can start while they are being
/// written. Members marked "Only for the writer" are accessed by one cycle at a time.
class Loop {
  using TaskPtr = model::TaskPtr;

 public:
  using PollResume = std::move_only_function<void(Result<std::vector<scheduler::Offer>>)>;

  Loop(Services& services, asio::io_context& io, store::Backend& backend, Options options,
       const Observer& observer, std::uint64_t last_commit);

  [[nodiscard]] Result<> load();
  void start();

  void enqueue(Step step);

  /// Queues work of the server itself, which is accepted even if the queue is full.
  void enqueue_internal(Step step);
  [[nodiscard]] std::size_t queued() const;
  [[nodiscard]] std::size_t queued_commits() const { return committer_.queued(); }
  [[nodiscard]] DurableGate& gate() { return gate_; }
  [[nodiscard]] Statistics statistics() const;

  /// See Coordinator::on_clock_set.
  void on_clock_set(std::function<void(Transaction&, Duration)> follow) {
    clock_set_ = std::move(follow);
  }

  /// Ends all polls and watches, starting with the next cycle. Works even if the queue is full.
  void close();

  // Call these only from a step.
  void poll(CommitCycle& cycle, const NodeId& node, std::uint32_t max, Duration wait,
            PollResume resume);
  void watch(CommitCycle& cycle, const TaskId& id, Duration wait,
             Watches<model::Task>::Resume resume);
  void watch(CommitCycle& cycle, const model::SetId& id, Duration wait,
             Watches<model::Set>::Resume resume);

  /// Returns the steady clock time at which `wake` is due, unless another cycle runs before then.
  [[nodiscard]] std::optional<Time> wakes_at() const;
  void wake();
  void step_commits() { committer_.step(); }

  [[nodiscard]] IdempotencyStore& idempotency_store() { return idempotency_store_; }

 private:
  [[nodiscard]] Result<> restore_failures(const std::vector<std::shared_ptr<model::Task>>& active);
  void run();
  void run_cycle(std::vector<Step> steps);
  [[nodiscard]] Time steady() const;
  void follow_clock(CommitCycle& cycle);
  void refuse(std::vector<Step> steps, const Error& failure);
  void roll_back();
  void record(CommitCycle& cycle, scheduler::Changes& changes);
  void record_ended(CommitCycle& cycle, const model::Task& task);
  void record_counts(CommitCycle& cycle) const;
  void sign_log(CommitCycle& cycle);
  void count(Time at, const scheduler::Transition::OfTask& change);
  void remove_unreferenced(CommitCycle& cycle);
  void record_events(CommitCycle& cycle, std::vector<scheduler::Transition> transitions);
  void resume_polls(CommitCycle& cycle, std::vector<scheduler::PollResponse> answers);
  void resume_watches(CommitCycle& cycle, const scheduler::Changes& changes);
  void end_watches(CommitCycle& cycle, Time due);
  template <class Record>
  static void end_watch(CommitCycle& cycle, Watches<Record>::Resume resume,
                        std::shared_ptr<const Record> record);
  void close(CommitCycle& cycle);

  // Verification.
  /// Verifies a task on a pool. `runs` are the reruns that earlier attempts completed.
  void verify(TaskPtr task, unsigned failures = 0, std::vector<model::CoordinatorRun> runs = {});
  [[nodiscard]] std::string engine_of(const NodeId& node) const;
  void apply_verdict(CommitCycle& cycle, const TaskId& task, const scheduler::Verdict& verdict);

  /// Retries `work` after a delay that grows with `failures`, the number of consecutive failures.
  void retry_later(unsigned failures, std::function<void()> work);

  /// Collects the files of a task whose predecessors have ended, and lets it start.
  void begin(TaskPtr task, unsigned failures = 0);

  // Retention.
  struct Sweep;
  void sweep_ended(Time now);
  void walk(std::unique_ptr<Sweep> sweep);
  [[nodiscard]] std::uint64_t surplus() const;
  void forget_sets(const Sweep& sweep);
  void forget(CommitCycle& cycle, const Sweep& sweep);
  void finish_set_deletions(std::string_view only = {});
  void sweep_blobs(Time now);
  template <class Deletion>
  void run_deletion(Deletion deletion);

  void publish(const Statistics& statistics);
  void arm_timer();
  void forget_nodes();
  void sweep_responses(std::string first);

  Services& services_;
  asio::io_context& io_;
  store::Backend& backend_;
  const Options options_;
  std::function<void(Transaction&, Duration)> clock_set_;
  DurableGate gate_;

  mutable std::mutex queue_mutex_;
  std::vector<Step> queue_;
  bool scheduled_ = false;
  bool woken_ = false;

  std::atomic<bool> closing_ = false;

  mutable std::mutex statistics_mutex_;
  Statistics statistics_;

  // --- Only for the writer.
  scheduler::Scheduler scheduler_;
  const Duration first_ahead_;  ///< wall clock minus steady clock, at startup
  Duration ahead_{0};           ///< how much that offset has grown, as of this cycle
  Duration reported_ahead_{0};  ///< the value of `ahead_` at the last adjustment
  UuidSource ids_;
  std::uint64_t last_commit_;
  EndedCounts ended_;
  bool closed_ = false;
  bool rolled_back_ = false;
  std::uint64_t next_poll_ = 0;
  std::unordered_map<scheduler::PollId, PollResume> polls_;
  Watches<model::Task> task_watches_;  ///< deadlines in steady() time
  Watches<model::Set> set_watches_;    ///< deadlines in steady() time
  IdempotencyStore idempotency_store_;
  Time next_sweep_;               ///< in steady() time
  std::optional<Time> wakes_at_;  ///< in steady() time

  std::atomic<bool> sweeping_ended_ = false;
  bool sweep_again_ = false;               ///< whether another sweep is needed
  std::string swept_to_;                   ///< the key at which the next sweep begins
  std::uint64_t kept_at_empty_sweep_ = 0;  ///< tasks retained when a sweep last deleted none
  Time set_gone_;                          ///< the latest end time of any expired set

  asio::basic_waitable_timer<std::chrono::steady_clock,
                             asio::wait_traits<std::chrono::steady_clock>, Executor>
      timer_;

  store::Committer committer_;  ///< declared last, so that it is destroyed first
};

}  // namespace vcp::server
