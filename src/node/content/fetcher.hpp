// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "disk_cache.hpp"
#include "leases/lease_table.hpp"
#include "shared_downloads.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/random.hpp"
#include "vcp/node/link.hpp"

namespace vcp::node {

/// Downloads the content that leases refer to, and then marks them ready. Each piece of content is
/// downloaded only once, however many leases need it. Thread-safe.
class Fetcher {
 public:
  /// `on_done` is called after each download with the number of leases that failed because of it,
  /// which is usually zero. `shared` may be null.
  Fetcher(Executor executor, Link& link, DiskCache& cache, SharedDownloads* shared,
          LeaseTable& lease_table, Random& random, std::function<void(std::size_t)> on_done);

  /// Marks `held` ready as soon as its content is available, or ends it if the content cannot be
  /// fetched.
  void provide(const LeaseEntryPtr& held);

  /// Returns the number of downloads in progress.
  [[nodiscard]] std::size_t active() const;

  /// Drops all queued downloads and stops retrying.
  void stop();

  /// Returns the bandwidth measured over recent large downloads.
  [[nodiscard]] std::optional<double> bandwidth_mbps() const;

 private:
  struct Partial;

  [[nodiscard]] std::optional<Digest> attach_cached_content(LeaseEntry& held);
  [[nodiscard]] Async<void> process_queue();
  [[nodiscard]] Async<Result<>> obtain(Digest content);
  [[nodiscard]] Async<Result<>> fetch(Digest content, Claim& claim);
  [[nodiscard]] Async<Result<>> try_fetch(Partial& partial, Claim& claim);
  [[nodiscard]] std::optional<Digest> next();
  void done(const Digest& content, const Result<>& result);
  [[nodiscard]] std::optional<std::string> too_large_reason(const Digest& content) const;
  void measured(std::uint64_t bytes, std::chrono::duration<double> time);

  Executor executor_;
  Link& link_;
  DiskCache& cache_;
  SharedDownloads* shared_;
  LeaseTable& lease_table_;
  Random& random_;
  std::function<void(std::size_t)> on_done_;

  mutable std::mutex mutex_;
  std::deque<Digest> wanted_;
  std::unordered_map<Digest, std::vector<LeaseEntryPtr>> waiting_;
  std::unordered_map<Digest, std::string> too_large_;  ///< oversized content, with its error
  std::size_t active_ = 0;
  bool stopped_ = false;
  std::optional<double> bandwidth_mbps_;
};

}  // namespace vcp::node
