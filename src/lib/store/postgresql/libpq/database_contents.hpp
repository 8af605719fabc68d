// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <condition_variable>
#include <functional>
#include <optional>
#include <string>
#include <unordered_set>
#include <vector>

#include "connection_pool.hpp"
#include "pacing.hpp"
#include "postgresql/election/leader_lease.hpp"
#include "postgresql/health.hpp"
#include "postgresql/retrier.hpp"
#include "postgresql/shared_log.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/store/content.hpp"

namespace vcp::store {

/// The leader's access to content, which the database stores in pieces. Each change is a single
/// transaction, so partial content is never visible.
class DatabaseContents final : public ContentOrigin {
 public:
  DatabaseContents(ConnectionPool& pool, Pacer& pacer, LeaderLease& lease, Retrier& retrier,
                   Health& health, const SharedLog& log)
      : pool_(pool), pacer_(pacer), lease_(lease), retrier_(retrier), health_(health), log_(log) {}

  [[nodiscard]] std::string name() const override { return "the database"; }
  [[nodiscard]] Result<> put(const Digest& digest, const File& file) override;
  [[nodiscard]] Result<> get(const Digest& digest, const Sink& sink) override;

  /// Removes content. On a database error, it is treated as removed and left to `remove_leftovers`.
  /// Fails after a failed commit, because that commit may be in the log and refer to the content.
  [[nodiscard]] Result<> remove(const Digest& digest) override;
  [[nodiscard]] Result<> for_each(const std::function<void(const Digest&)>& visit) override;

  /// Retries the deletions that `remove` could not complete, for about a second or until one fails.
  /// The next call resumes with the next digest. Only one thread may call this at a time.
  void remove_leftovers(const WaitPolicy& keeps_waiting);

 private:
  class DigestLock;

  /// Returns piece `number` of the content, counting from 0, or nullopt past the last piece.
  [[nodiscard]] Result<std::optional<std::string>> piece(const Digest& digest,
                                                         std::uint64_t number);
  [[nodiscard]] WaitPolicy wait_policy() const;
  [[nodiscard]] Result<> run(Work work, const std::function<Result<>(Connection&)>& attempt);
  [[nodiscard]] Result<> insert(Connection& connection, const Digest& digest, const File& file);
  [[nodiscard]] Result<> erase(Connection& connection, const Digest& digest);
  [[nodiscard]] Result<> commit_as_leader(Connection& connection);
  [[nodiscard]] bool is_leftover(const Digest& digest);

  ConnectionPool& pool_;
  Pacer& pacer_;
  LeaderLease& lease_;
  Retrier& retrier_;
  Health& health_;
  const SharedLog& log_;
  std::vector<Digest> untried_;  // leftovers not yet retried in this round

  Mutex mutex_;
  std::condition_variable released_;
  std::unordered_set<Digest> claimed_ VCP_GUARDED_BY(mutex_);
  std::unordered_set<Digest> leftovers_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::store
