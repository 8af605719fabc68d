// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <boost/asio/async_result.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "idempotency_key.hpp"
#include "options.hpp"
#include "records/records.hpp"
#include "services.hpp"
#include "transaction.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/scheduler/scheduler.hpp"

namespace vcp::server {

/// The response to a creation request, and whether it is a replay of an earlier response.
struct Created {
  StoredResponse response;
  bool replayed = false;
};

class Loop;

/// Runs the core. Owns the command queue, the single writer and the views that readers copy from,
/// and ensures that no response is sent before the state it shows is on disk.
class Coordinator {
 public:
  using Transaction = server::Transaction;

  template <class T>
  using Command = std::move_only_function<Result<T>(Transaction&)>;

  using Render = server::Render;

  /// Creates a coordinator and loads its state from the store. `clock`, `random`, `backend` and
  /// `files` must outlive the coordinator.
  [[nodiscard]] static Result<std::unique_ptr<Coordinator>> open(
      asio::io_context& io, store::Backend& backend, store::ContentStore& files, const Clock& clock,
      Random& random, Options options, Observer observer);

  ~Coordinator();

  // --- Writing. Commands run sequentially. The caller resumes once everything the command wrote
  // or read is durable. Calls fail with `unavailable` if the queue is full or the store has failed.

  template <class T>
  [[nodiscard]] Async<Result<T>> apply(Command<T> command);

  /// Returns whether the object that an earlier request created still exists. If it does not, the
  /// stored response is ignored and the request is treated as new.
  using StillExists = std::move_only_function<bool(Transaction&, const OriginalResponse&)>;

  /// A command that creates something. If it has an idempotency key, repeating it returns the
  /// original response.
  struct Creation {
    /// The caller's token. If it is no longer valid when the command runs, the creation fails with
    /// `unauthenticated`.
    std::optional<TokenId> token = {};
    std::optional<IdempotencyKey> idempotency_key = {};
    Command<Render> command;
    StillExists still_exists = {};  ///< if empty, the response is always replayed
  };
  [[nodiscard]] Async<Result<Created>> create(Creation&& creation);

  /// Runs several creations in order, in one commit cycle, and returns an outcome for each.
  [[nodiscard]] Async<Result<std::vector<Result<Created>>>> create_all(
      std::vector<Creation> creations);

  // --- Waiting.

  /// Returns up to `max` leases for the node as soon as any are available, or none after `wait`.
  [[nodiscard]] Async<Result<std::vector<scheduler::Offer>>> lease(NodeId node, std::uint32_t max,
                                                                   Duration wait);

  /// Waits up to `wait` for the task or set to end, and returns its current record. Returns null
  /// if it does not exist.
  [[nodiscard]] Async<Result<model::TaskPtr>> ended(TaskId id, Duration wait);
  [[nodiscard]] Async<Result<model::SetPtr>> ended(model::SetId id, Duration wait);

  /// Waits until `commit` is on disk. Returns immediately if it already is.
  [[nodiscard]] Async<Result<>> durable(std::uint64_t commit);

  /// Waits until everything that readers can currently see is on disk. After a store failure, this
  /// succeeds again once the lost changes have been rolled back.
  [[nodiscard]] Async<Result<>> durable_now();

  /// Ends the node's pending lease polls.
  void end_polls_of(NodeId node);

  /// Ends all current and future waits for leases, tasks and sets.
  void close();

  // --- Stepping, for `Options::stepped`. The caller that runs the io_context also drives commits,
  // pool jobs and timers, all on one thread, so that the same schedule always gives the same run.

  class Steps {
   public:
    /// Writes the queued commits.
    void commit();

    /// Runs one queued pool job. Returns false if there is none.
    bool work();

    /// Returns when `wake` should be called to run a cycle even if no command arrives.
    [[nodiscard]] std::optional<Time> wakes_at() const;
    void wake();

   private:
    friend class Coordinator;
    explicit Steps(Coordinator& coordinator) : coordinator_(coordinator) {}
    Coordinator& coordinator_;
  };
  [[nodiscard]] Steps steps() { return Steps(*this); }

  // --- Reading.

  [[nodiscard]] const Views& views() const { return services_.views; }
  [[nodiscard]] LiveLogs& live_logs() { return services_.live_logs; }
  [[nodiscard]] ReceiptLog& receipts() { return services_.receipts; }
  [[nodiscard]] Contents& contents() { return services_.contents; }
  [[nodiscard]] ProofVerifier& proofs() { return services_.proofs; }
  [[nodiscard]] Pools& pools() { return services_.pools; }
  [[nodiscard]] const Clock& clock() const { return services_.clock; }
  [[nodiscard]] Random& random() { return services_.random; }

  /// Fails with `no_space` unless the disk has `bytes` free in addition to its reserve. Call this
  /// before accepting new data, except for data that finishes existing work.
  [[nodiscard]] Result<> has_room(std::uint64_t bytes = 0) const;

  /// Fails, with a message suitable for clients, if writes cannot currently succeed.
  [[nodiscard]] Result<> can_write() const;

  /// Registers a callback that the writer calls with the size of each wall clock adjustment, for
  /// components that store deadlines in their records. Must be called before any command runs.
  void on_clock_set(std::function<void(Transaction&, Duration)> follow);

  [[nodiscard]] Statistics statistics() const;

  /// Returns the error that stopped all writes, or nothing if the store is healthy.
  [[nodiscard]] std::optional<Error> failure() const;

  [[nodiscard]] std::size_t queued_commands() const;
  [[nodiscard]] std::size_t queued_commits() const;

 private:
  Coordinator(asio::io_context& io, store::Backend& backend, store::ContentStore& files,
              const Clock& clock, Random& random, Options options, Observer observer);

  void enqueue(Step step);

  /// Runs one creation. `creation` and `outcome` must stay alive until the cycle has placed its
  /// tasks; `outcome` is complete only then.
  void decide(CommitCycle& cycle, Creation& creation, Result<Created>& outcome);
  void decide(CommitCycle& cycle, std::vector<Creation>& creations,
              std::vector<Result<Created>>& outcomes);

  /// Queues a call to `decide` for `asked`, and returns the outcome once it is durable.
  template <class T, class Outcome, class Asked>
  [[nodiscard]] Async<T> decided(Asked&& asked);

  template <class T, class Start>
  [[nodiscard]] static Async<T> suspend(Start start);

  store::Backend& backend_;
  const std::uint64_t disk_reserve_bytes_;
  mutable std::atomic<bool> is_disk_full_ = false;  // as last logged
  Services services_;
  std::unique_ptr<Loop> loop_;
};

/// Suspends the calling coroutine and passes `start` a callback that resumes it with a T. The
/// callback must not be called before `start` returns.
template <class T, class Start>
Async<T> Coordinator::suspend(Start start) {
  return asio::async_initiate<const asio::use_awaitable_t<Executor>, void(T)>(
      [](auto handler, Start begin) {
        begin([handler = std::move(handler)](T value) mutable {
          std::move(handler)(std::move(value));
        });
      },
      use_async, std::move(start));
}

template <class T>
Async<Result<T>> Coordinator::apply(Command<T> command) {
  return suspend<Result<T>>([this, command = std::move(command)](auto resume) mutable {
    enqueue([command = std::move(command),
             resume = std::move(resume)](Result<CommitCycle*> cycle) mutable {
      if (!cycle) return resume(std::unexpected(cycle.error()));
      (*cycle)->when_durable.push_back(
          [result = command((*cycle)->transaction),
           resume = std::move(resume)](const Result<>& durable) mutable {
            if (durable) return resume(std::move(result));
            resume(std::unexpected(durable.error()));
          });
    });
  });
}

}  // namespace vcp::server
