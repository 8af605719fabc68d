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

#include "assembly/options.hpp"
#include "command.hpp"
#include "records/records.hpp"
#include "state/services.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/scheduler/scheduler.hpp"

namespace vcp::server {

class SingleWriter;
struct Consumers;
struct CommitCycle;

/// Runs the scheduler. Owns the command queue, the single writer and the views that readers copy
/// from, and ensures that no response is sent before the state it shows is on disk.
class Coordinator {
 public:
  /// Creates a coordinator and loads its state from the store. `clock`, `random`, `backend` and
  /// `files` must outlive the coordinator.
  [[nodiscard]] static Result<std::unique_ptr<Coordinator>> open(
      asio::io_context& io, store::Backend& backend, store::ContentStore& files, const Clock& clock,
      Random& random, Options options, Observer observer);

  ~Coordinator();

  // --- Writing. Commands run sequentially. The caller resumes once everything the command wrote
  // or read is durable. Calls fail with `unavailable` if the queue is full or the store has failed.

  /// Runs a command and returns its outcome. If `token` is given and is no longer valid when the
  /// command's turn comes, fails with `unauthenticated` instead.
  template <Command C>
  [[nodiscard]] Async<OutcomeOf<C>> send(C command, std::optional<TokenId> token = std::nullopt);

  /// Like `send`, but for the server's own work, which nobody would retry. A full queue does not
  /// refuse it.
  template <Command C>
  [[nodiscard]] Async<OutcomeOf<C>> send_internal(C command);

  /// Like `send`, but returns the rendered response, or the one stored for `idempotency_key`. See
  /// Creation for the arguments.
  template <Command C, class Renderer>
  [[nodiscard]] Async<Result<Created>> create(
      Result<C>& command, Renderer render, std::optional<TokenId> token,
      const std::optional<IdempotencyKey>& idempotency_key) {
    return create(Creation(command, render, token, idempotency_key));
  }

  /// Runs several creations in order, in one commit cycle, and returns an outcome for each. Calls
  /// `started` just before, from when on nothing that is sent can overtake them.
  [[nodiscard]] Async<Result<std::vector<Result<Created>>>> create_all(
      std::vector<Creation> creations, std::function<void()> started);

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
  [[nodiscard]] WebhookOutbox& webhooks() { return *services_.webhooks; }
  [[nodiscard]] Pools& pools() { return services_.pools; }
  [[nodiscard]] const Clock& clock() const { return services_.clock; }
  [[nodiscard]] Random& random() { return services_.random; }

  /// Fails with `no_space` unless the disk has `bytes` free in addition to its reserve. Call this
  /// before accepting new data, except for data that finishes existing work.
  [[nodiscard]] Result<> has_room(std::uint64_t bytes = 0) const;

  /// Fails, with a message suitable for clients, if writes cannot currently succeed.
  [[nodiscard]] Result<> can_write() const;

  /// Makes the jobs available to commands, and has their deadlines follow adjustments of the wall
  /// clock. Must be called before any command runs.
  void attach(FlJobs& jobs);

  [[nodiscard]] Statistics statistics() const;

  /// Returns the error that stopped all writes, or nothing if the store is healthy.
  [[nodiscard]] std::optional<Error> failure() const;

  [[nodiscard]] std::size_t queued_commands() const;
  [[nodiscard]] std::size_t queued_commits() const;

 private:
  Coordinator(asio::io_context& io, store::Backend& backend, store::ContentStore& files,
              const Clock& clock, Random& random, Options options, Observer observer);

  /// A command of any type on its way through the queue, with the caller that waits for it.
  struct Envelope {
    virtual ~Envelope() = default;
    virtual void run(Transaction& transaction) = 0;
    virtual void refuse(const Error& error) = 0;  ///< replaces the outcome
    virtual void resume() = 0;

    std::optional<TokenId> token;
    bool is_internal = false;
  };
  template <Command C>
  struct EnvelopeOf;

  template <Command C>
  [[nodiscard]] Async<OutcomeOf<C>> deliver(std::unique_ptr<EnvelopeOf<C>> envelope);
  void enqueue(std::unique_ptr<Envelope> envelope);

  [[nodiscard]] Async<Result<Created>> create(Creation&& creation);

  struct Creations;

  /// Runs one creation. `creation` and `outcome` must stay alive until the cycle has placed its
  /// tasks; `outcome` is complete only then.
  void decide(CommitCycle& cycle, Creation& creation, Result<Created>& outcome);
  void decide(CommitCycle& cycle, Creations& creations, std::vector<Result<Created>>& outcomes);

  /// Queues a call to `decide` for `asked`, and returns the outcome once it is durable.
  template <class T, class Outcome, class Asked>
  [[nodiscard]] Async<T> decided(Asked&& asked);

  template <class T, class Start>
  [[nodiscard]] static Async<T> suspend(Start start);

  store::Backend& backend_;
  const std::uint64_t disk_reserve_bytes_;
  mutable std::atomic<bool> is_disk_full_ = false;  // as last logged
  Services services_;
  std::unique_ptr<SingleWriter> writer_;
  std::unique_ptr<Consumers> consumers_;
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

template <Command C>
struct Coordinator::EnvelopeOf final : Envelope {
  explicit EnvelopeOf(C&& sent) : command(std::move(sent)) {}

  void run(Transaction& transaction) override { outcome.emplace(command.run(transaction)); }
  void refuse(const Error& error) override { outcome.emplace(std::unexpect, error); }
  void resume() override { caller(std::move(*outcome)); }

  C command;
  std::optional<OutcomeOf<C>> outcome;
  std::move_only_function<void(OutcomeOf<C>)> caller;
};

template <Command C>
Async<OutcomeOf<C>> Coordinator::send(C command, std::optional<TokenId> token) {
  auto envelope = std::make_unique<EnvelopeOf<C>>(std::move(command));
  envelope->token = token;
  return deliver(std::move(envelope));
}

template <Command C>
Async<OutcomeOf<C>> Coordinator::send_internal(C command) {
  auto envelope = std::make_unique<EnvelopeOf<C>>(std::move(command));
  envelope->is_internal = true;
  return deliver(std::move(envelope));
}

template <Command C>
Async<OutcomeOf<C>> Coordinator::deliver(std::unique_ptr<EnvelopeOf<C>> envelope) {
  return suspend<OutcomeOf<C>>([this, envelope = std::move(envelope)](auto resume) mutable {
    envelope->caller = std::move(resume);
    enqueue(std::move(envelope));
  });
}

}  // namespace vcp::server
