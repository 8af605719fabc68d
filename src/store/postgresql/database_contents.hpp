// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_set>
#include <vector>

#include "postgresql/connection_pool.hpp"
#include "postgresql/health.hpp"
#include "postgresql/leadership.hpp"
#include "postgresql/pacing.hpp"
#include "postgresql/retrier.hpp"
#include "postgresql/shared_log.hpp"
#include "vcp/store/content.hpp"

namespace vcp::store {

/// Content in pieces in the database, for the leader. Each change is one transaction, so content is
/// there completely or not at all.
class DatabaseContents final : public ContentOrigin {
 public:
  DatabaseContents(ConnectionPool& pool, Pacer& pacer, Leadership& leadership, Retrier& retrier,
                   Health& health, const SharedLog& log)
      : pool_(pool),
        pacer_(pacer),
        leadership_(leadership),
        retrier_(retrier),
        health_(health),
        log_(log) {}

  [[nodiscard]] Result<> put(const Digest& digest, const File& file) override;
  [[nodiscard]] Result<std::optional<std::string>> piece(const Digest& digest,
                                                         std::uint64_t number) override;

  /// If the database fails, the content counts as removed and is left to `remove_leftovers`.
  /// Fails after a failed commit, which may be in the log and refer to the content.
  [[nodiscard]] Result<> remove(const Digest& digest) override;
  [[nodiscard]] Result<> for_each(const std::function<void(const Digest&)>& visit) override;

  /// Deletes what `remove` could not, for about a second or until a deletion fails. The next call
  /// goes on with the next content. One thread at a time.
  void remove_leftovers(const Patience& keeps_waiting);

 private:
  class Claim;

  [[nodiscard]] Patience patience() const;
  [[nodiscard]] Result<> run(Work work, const std::function<Result<>(Connection&)>& attempt);
  [[nodiscard]] Result<> insert(Connection& connection, const Digest& digest, const File& file);
  [[nodiscard]] Result<> erase(Connection& connection, const Digest& digest);
  [[nodiscard]] Result<> commit_as_leader(Connection& connection);
  [[nodiscard]] bool is_leftover(const Digest& digest);

  ConnectionPool& pool_;
  Pacer& pacer_;
  Leadership& leadership_;
  Retrier& retrier_;
  Health& health_;
  const SharedLog& log_;
  std::vector<Digest> untried_;  // the leftovers whose turn is still to come

  std::mutex mutex_;
  std::condition_variable released_;
  std::unordered_set<Digest> claimed_;
  std::unordered_set<Digest> leftovers_;
};

}  // namespace vcp::store
