// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "disk_cache.hpp"
#include "kept_states.hpp"
#include "leases/lease_table.hpp"
#include "shared_downloads.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/node/link.hpp"

namespace vcp::node {

/// Downloads the content and the states that leases refer to, and then marks them ready. Each piece
/// of content is downloaded only once, however many leases need it. Thread-safe.
class Fetcher {
 public:
  /// `on_done` is called after each download with the number of leases that failed because of it,
  /// which is usually zero. `shared` may be null.
  Fetcher(Executor executor, Link& link, DiskCache& cache, KeptStates& states,
          SharedDownloads* shared, LeaseTable& lease_table, Random& random,
          std::function<void(std::size_t)> on_done);

  /// Marks `held` ready as soon as its content is available, or ends it if the content cannot be
  /// fetched.
  void provide(const LeaseEntryPtr& held);

  /// Starts to download content that no lease needs yet.
  void fetch_ahead(const Digest& content) { enqueue({.id = content}, nullptr); }

  /// Returns the number of downloads in progress.
  [[nodiscard]] std::size_t active() const;

  /// Drops all queued downloads and stops retrying.
  void stop();

  /// Returns the bandwidth measured over recent large downloads.
  [[nodiscard]] std::optional<double> bandwidth_mbps() const;

 private:
  struct Partial;

  struct Wanted {
    Digest id;
    LeaseEntryPtr state_of = nullptr;  ///< set if it is the state from which this lease continues
  };

  [[nodiscard]] std::optional<Wanted> attach_what_is_here(const LeaseEntryPtr& held);
  void enqueue(Wanted wanted, const LeaseEntryPtr& waiter);
  [[nodiscard]] Async<void> process_queue();
  [[nodiscard]] Async<Result<>> obtain(const Wanted& wanted);
  [[nodiscard]] Async<Result<>> fetch(const Wanted& wanted, FileClaim& claim);
  [[nodiscard]] Async<Result<>> try_fetch(Partial& partial, FileClaim& claim);
  [[nodiscard]] Result<> store(Partial& partial, DiskCache::Incoming& file);
  [[nodiscard]] std::optional<Wanted> next();
  void done(const Wanted& wanted, const Result<>& result);
  [[nodiscard]] std::optional<std::string> too_large_reason(const Digest& content) const;
  void measured(std::uint64_t bytes, std::chrono::duration<double> time);

  Executor executor_;
  Link& link_;
  DiskCache& cache_;
  KeptStates& states_;
  SharedDownloads* shared_;
  LeaseTable& lease_table_;
  Random& random_;
  std::function<void(std::size_t)> on_done_;

  mutable Mutex mutex_;
  std::deque<Wanted> wanted_ VCP_GUARDED_BY(mutex_);
  std::unordered_map<Digest, std::vector<LeaseEntryPtr>> waiting_ VCP_GUARDED_BY(mutex_);
  std::unordered_map<Digest, std::string> too_large_
      VCP_GUARDED_BY(mutex_);  ///< oversized content, with its error
  std::size_t active_ VCP_GUARDED_BY(mutex_) = 0;
  bool stopped_ VCP_GUARDED_BY(mutex_) = false;
  std::optional<double> bandwidth_mbps_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::node
