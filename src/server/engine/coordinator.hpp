// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "command.hpp"
#include "records/records.hpp"
#include "state/services.hpp"
#include "suspend.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"

namespace vcp::server {

class SingleWriter;
class IdempotencyStore;
struct CommitCycle;

/// The way to the single writer. It ensures that no response is sent before the state it shows is
/// on disk. Thread-safe.
class Coordinator {
 public:
  Coordinator(SingleWriter& writer, IdempotencyStore& responses, const Services& services)
      : writer_(writer), responses_(responses), services_(services) {}

  // --- Writing. Commands run sequentially. The caller resumes once everything the command wrote
  // or read is durable. Calls fail with `unavailable` if the queue is full or the store has failed.

  /// Runs a command and returns its outcome. If `token` is given and is no longer valid when the
  /// command's turn comes, fails with `unauthenticated` instead.
  template <Command C>
  [[nodiscard]] Async<OutcomeOf<C>> send(C command, std::optional<TokenId> token = std::nullopt);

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

  /// Waits until `commit` is on disk. Returns immediately if it already is.
  [[nodiscard]] Async<Result<>> durable(std::uint64_t commit);

  /// Waits until everything that readers can currently see is on disk. After a store failure, this
  /// succeeds again once the lost changes have been rolled back.
  [[nodiscard]] Async<Result<>> durable_now();

  // --- Health.

  /// Fails, with a message suitable for clients, if writes cannot currently succeed.
  [[nodiscard]] Result<> can_write() const;

  /// Returns the error that stopped all writes, or nothing if the store is healthy.
  [[nodiscard]] std::optional<Error> failure() const;

  [[nodiscard]] std::size_t queued_commands() const;
  [[nodiscard]] std::size_t queued_commits() const;

 private:
  /// A command of any type on its way through the queue, with the caller that waits for it.
  struct Envelope {
    virtual ~Envelope() = default;
    virtual void run(Transaction& transaction) = 0;
    virtual void refuse(const Error& error) = 0;  ///< replaces the outcome
    virtual void resume() = 0;

    std::optional<TokenId> token;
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

  SingleWriter& writer_;
  IdempotencyStore& responses_;
  const Services& services_;
};

/// The parts that every kind of work outside the writer uses. All of them are thread-safe.
struct Core {
  Coordinator& coordinator;
  const Views& views;
  Contents& contents;
  Pools& pools;
  const Clock& clock;
  Random& random;
};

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
Async<OutcomeOf<C>> Coordinator::deliver(std::unique_ptr<EnvelopeOf<C>> envelope) {
  return suspend<OutcomeOf<C>>([this, envelope = std::move(envelope)](auto resume) mutable {
    envelope->caller = std::move(resume);
    enqueue(std::move(envelope));
  });
}

}  // namespace vcp::server
