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

#include "vcp/base/async.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/coordinator/once.hpp"
#include "vcp/coordinator/options.hpp"
#include "vcp/coordinator/parts.hpp"
#include "vcp/coordinator/records.hpp"
#include "vcp/coordinator/writer.hpp"
#include "vcp/mesh/core.hpp"

namespace vcp::coordinator {

/// An answer, and whether it is the first one once more.
struct Created {
  Answer answer;
  bool replayed = false;
};

class Loop;

/// Runs the core: the queue of commands, the single writer, the views that readers copy from, and
/// the rule that no answer leaves before what it shows is on disk.
class Coordinator {
 public:
  using Writer = coordinator::Writer;  ///< what a command works on

  template <class T>
  using Command = std::move_only_function<Result<T>(Writer&)>;

  using Render = coordinator::Render;

  /// Loads everything from the store. `clock`, `random`, `backend` and `files` must outlive it.
  [[nodiscard]] static Result<std::unique_ptr<Coordinator>> open(
      asio::io_context& io, store::Backend& backend, store::ContentStore& files, const Clock& clock,
      Random& random, Options options, Observer observer);

  ~Coordinator();

  // --- Writing. Commands run one after the other; the caller resumes once everything that the
  // command did or saw is durable. `unavailable` if the queue is full, or if the store has failed.

  template <class T>
  [[nodiscard]] Async<Result<T>> apply(Command<T> command);

  /// Whether what a kept answer made is still there. If not, the answer has ended with it, and the
  /// request is one like any other.
  using Stands = std::move_only_function<bool(Writer&, const KeptAnswer&)>;

  /// A command that makes something; with `once` a repetition gives the first answer again.
  struct Creation {
    std::optional<TokenId> token = {};  ///< who asks: `unauthenticated` if it is gone by then
    std::optional<Once> once = {};
    Command<Render> command;
    Stands stands = {};  ///< empty: the answer stays whatever becomes of the thing
  };
  [[nodiscard]] Async<Result<Created>> create(Creation&& creation);

  /// Several of them, in order, in one go; an outcome each.
  [[nodiscard]] Async<Result<std::vector<Result<Created>>>> create_all(
      std::vector<Creation> creations);

  // --- Waiting.

  /// Up to `max` leases for the node, as soon as there are any, or none when the time is up.
  [[nodiscard]] Async<Result<std::vector<mesh::Offer>>> lease(NodeId node, std::uint32_t max,
                                                              Duration wait);

  /// The task once it has ended, or as it is when the time is up; null if there is none.
  [[nodiscard]] Async<Result<mesh::TaskPtr>> ended(TaskId id, Duration wait);
  [[nodiscard]] Async<Result<mesh::SetPtr>> ended(mesh::SetId id, Duration wait);

  /// Resumes once that commit is on disk; at once if it is.
  [[nodiscard]] Async<Result<>> durable(std::uint64_t commit);

  /// As `durable`, for everything that can be read by now. Once the store has failed and what did
  /// not reach it is hidden again, that is on disk.
  [[nodiscard]] Async<Result<>> durable_now();

  /// Answers what waits for leases of that node now.
  void end_polls_of(NodeId node);

  /// Answers all that wait for leases or for tasks to end, now and from now on.
  void close();

  // --- Stepping, with `Options::stepped`: whoever runs the io_context says when the rest happens,
  // all of it on one thread, so that the same choices give the same run.

  class Steps {
   public:
    /// Writes what waits for the disk.
    void commit();

    /// Runs one piece of work of the pool; false if none waits.
    bool work();

    /// When the writer wants a turn although nobody asks for one.
    [[nodiscard]] std::optional<Time> wakes_at() const;
    void wake();

   private:
    friend class Coordinator;
    explicit Steps(Coordinator& coordinator) : coordinator_(coordinator) {}
    Coordinator& coordinator_;
  };
  [[nodiscard]] Steps steps() { return Steps(*this); }

  // --- Reading.

  [[nodiscard]] const Views& views() const { return parts_.views; }
  [[nodiscard]] LiveLogs& live_logs() { return parts_.live_logs; }
  [[nodiscard]] ReceiptLog& receipts() { return parts_.receipts; }
  [[nodiscard]] Contents& contents() { return parts_.contents; }
  [[nodiscard]] ProofVerifier& proofs() { return parts_.proofs; }
  [[nodiscard]] Pools& pools() { return parts_.pools; }
  [[nodiscard]] const Clock& clock() const { return parts_.clock; }
  [[nodiscard]] Random& random() { return parts_.random; }

  /// `no_space` unless the disk has room for so many bytes more, beside its reserve. To be asked
  /// before anything is taken that does not end what is there.
  [[nodiscard]] Result<> has_room(std::uint64_t bytes = 0) const;

  /// Why writes cannot succeed at the moment, in words for clients; success if they can.
  [[nodiscard]] Result<> can_write() const;

  /// `follow` is called on the writer when the wall clock was set, with by how much. For those who
  /// keep times to come in their records. Before anything runs.
  void on_clock_set(std::function<void(Writer&, Duration)> follow);

  [[nodiscard]] Statistics statistics() const;

  /// Why nothing is written any more; nothing while all is well.
  [[nodiscard]] std::optional<Error> failure() const;

  [[nodiscard]] std::size_t queued_commands() const;
  [[nodiscard]] std::size_t queued_commits() const;

 private:
  Coordinator(asio::io_context& io, store::Backend& backend, store::ContentStore& files,
              const Clock& clock, Random& random, Options options, Observer observer);

  void enqueue(Step step);

  /// Decides one creation. Both must stay until the turn's placement is done; then `outcome` is
  /// complete.
  void decide(Turn& turn, Creation& creation, Result<Created>& outcome);
  void decide(Turn& turn, std::vector<Creation>& creations, std::vector<Result<Created>>& outcomes);

  /// Has a turn `decide` the Outcome of `asked`, which the caller gets once that is durable.
  template <class T, class Outcome, class Asked>
  [[nodiscard]] Async<T> decided(Asked&& asked);

  template <class T, class Start>
  [[nodiscard]] static Async<T> suspend(Start start);

  store::Backend& backend_;
  const std::uint64_t disk_reserve_bytes_;
  mutable std::atomic<bool> is_disk_full_ = false;  // as last logged
  Parts parts_;
  std::unique_ptr<Loop> loop_;
};

/// Suspends the calling coroutine; `start` gets what resumes it with a T, to be called later.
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
    enqueue([command = std::move(command), resume = std::move(resume)](Result<Turn*> turn) mutable {
      if (!turn) return resume(std::unexpected(turn.error()));
      (*turn)->when_durable.push_back(
          [result = command((*turn)->writer),
           resume = std::move(resume)](const Result<>& durable) mutable {
            if (durable) return resume(std::move(result));
            resume(std::unexpected(durable.error()));
          });
    });
  });
}

}  // namespace vcp::coordinator
