// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "vcp/base/result.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::store {

/// Implements group commit. A single thread combines the queued batches into one synced write, then
/// runs their callbacks. Batches become durable in the order in which they were queued.
///
/// After the first failure, nothing more is written, and all queued and future batches fail with
/// the same error.
class Committer {
 public:
  /// Statistics for one synced write.
  struct Sample {
    std::size_t batches;
    std::size_t writes;
    double seconds;
  };

  /// A callback that runs on the committer's thread once the batch is on disk or has failed. It
  /// must return quickly and must not throw. It may call `commit`.
  using Done = std::move_only_function<void(const Result<>&)>;

  /// Selects whether batches are written by a background thread or by calls to `step`.
  enum class Writes { on_a_thread, when_stepped };

  /// Calls `observe`, if set, on the writing thread after each synced write. `backend` must outlive
  /// the committer, and nothing else may commit to it in the meantime.
  explicit Committer(Backend& backend, std::function<void(const Sample&)> observe = {},
                     Writes writes = Writes::on_a_thread);

  /// Writes the remaining batches and stops the thread. With `when_stepped`, they are dropped.
  ~Committer();

  /// Writes the queued batches on the calling thread. Use only with `when_stepped`.
  void step();

  /// Queues `batch` as commit `number`. Numbers must be consecutive, continuing from the store's
  /// last commit. May be called from any thread, but the calls must be made in that order.
  void commit(std::uint64_t number, Batch batch, Done done);

  /// Returns the highest commit number that is on disk. Thread-safe.
  [[nodiscard]] std::uint64_t durable() const;

  /// Returns the error that stopped the committer, if any. Thread-safe.
  [[nodiscard]] std::optional<Error> failure() const;

  /// Returns the number of batches waiting to become durable. Thread-safe.
  [[nodiscard]] std::size_t queued() const;

 private:
  class State;
  std::unique_ptr<State> state_;
};

/// Returns the number of the last commit in the store, or 0 for a new store.
[[nodiscard]] Result<std::uint64_t> last_commit(const Backend& backend);

}  // namespace vcp::store
