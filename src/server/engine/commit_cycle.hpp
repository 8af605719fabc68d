// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "gate.hpp"
#include "idempotency_key.hpp"
#include "transaction.hpp"

namespace vcp::server {

/// The state of one commit cycle: its transaction, and the work that waits for its later stages.
struct CommitCycle {
  /// A response that is rendered after placement. Placement may still change the created object,
  /// and a repeated request must get the same response.
  struct PendingResponse {
    Render render;
    const std::optional<IdempotencyKey>& idempotency_key;
    StoredResponse& response;
  };

  /// Passes `value` to `resume` once the commit is durable, or the error if the commit fails.
  template <class Resume, class T>
  void respond(Resume resume, T value) {
    when_durable.emplace_back(
        [resume = std::move(resume), value = std::move(value)](const Result<>& durable) mutable {
          if (durable) return resume(std::move(value));
          resume(std::unexpected(durable.error()));
        });
  }

  /// Runs `work` on the io_context once the commit is durable, after its responses are released.
  template <class Work>
  void follow_up(Work work) {
    follow_ups.emplace_back([work = std::move(work)](const Result<>& durable) mutable {
      if (durable) work();
    });
  }

  Transaction transaction;
  std::vector<PendingResponse> after_placement = {};
  std::vector<DurableGate::Resume> when_durable = {};
  std::vector<DurableGate::Resume> follow_ups = {};
};

/// A queued callback. It receives the cycle it runs in, or the error that prevents it from running.
using Step = std::move_only_function<void(Result<CommitCycle*>)>;

}  // namespace vcp::server
