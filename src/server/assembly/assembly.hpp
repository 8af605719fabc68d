// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>

#include "consumers.hpp"
#include "engine/coordinator.hpp"
#include "engine/scheduler_reader.hpp"
#include "options.hpp"
#include "retries/steps/search.hpp"
#include "state/event_loop.hpp"

namespace vcp::server {

/// Owns the parts of a coordinator, connects them, and takes them apart in a safe order.
///
/// Coroutines and pool jobs refer to the parts, and to each other's frames, without owning them.
/// They can, because stopping always takes three steps: `join` ends the threads, `discard_work`
/// destroys the suspended coroutines, and only then is any part destroyed. An owner that adds parts
/// of its own calls both before it destroys those; otherwise the destructor does.
class Assembly {
 public:
  /// Loads the state from the store. All references must outlive the result.
  [[nodiscard]] static Result<std::unique_ptr<Assembly>> open(store::Backend& backend,
                                                              store::ContentStore& files,
                                                              const Clock& clock, Random& random,
                                                              const Options& options,
                                                              const Observer& observer = {});
  Assembly(const Assembly&) = delete;
  Assembly& operator=(const Assembly&) = delete;
  ~Assembly() { discard_work(); }

  /// Ends all current and future waits for leases, logs, tasks and sets. Thread-safe.
  void close();

  /// Waits for the running pool jobs and commits. No thread may run `io` from now on.
  void join();

  /// Joins, and destroys all coroutines. No other thread may post to `io` meanwhile.
  void discard_work();

  // --- For `Options::stepped`. The caller that runs `io` also drives commits, pool jobs and
  // timers, all on one thread, so that the same schedule always gives the same run.

  void step_commits() { writer_.committer().step(); }

  /// Runs one queued pool job. Returns false if there is none.
  bool step_pools();

  /// Returns when `step_timer` should be called to run a cycle even if no command arrives.
  [[nodiscard]] std::optional<Time> wakes_at() const { return writer_.wakes_at(); }
  void step_timer() { writer_.queue().wake(); }

  EventLoop io;
  Services services;

 private:
  Assembly(store::Backend& backend, store::ContentStore& files, const Clock& clock, Random& random,
           const Options& options, const Observer& observer, std::uint64_t last_commit);

  store::Backend& backend_;
  SingleWriter writer_;

 public:
  Consumers consumers;
  Coordinator coordinator{writer_, consumers.responses, services};
  const SchedulerReader reader{writer_, io, services.clock};
  const Core core{coordinator,    services.views, services.contents,
                  services.pools, services.clock, services.random};
  RecentSearches repair_searches;
};

}  // namespace vcp::server
