// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/base/time.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::server {

/// One owner's references to one content file.
struct Holding {
  std::uint64_t size = 0;
  std::uint64_t references = 0;  ///< 0 if the owner does not have the content
  Time used_at = {};             ///< the last upload or use
  bool uploaded = false;         ///< uploaded as a blob and not used since
};

/// Tracks how many bytes of content each owner stores: uploads, models, task inputs and
/// outputs, and the logs of attempts. Content counts once per owner, however many of the owner's
/// records refer to it. The totals are in memory; the holdings are in the store.
class Usage {
 public:
  using ByOwner = std::map<std::string, std::uint64_t, std::less<>>;

  explicit Usage(const store::Backend& backend) : backend_(backend) {}

  // Thread-safe.

  [[nodiscard]] std::uint64_t of(std::string_view owner) const;
  [[nodiscard]] ByOwner all() const;
  [[nodiscard]] std::vector<std::string> owners(const std::string& after, std::size_t count) const;

  /// Returns the holding as of the latest commit, durable or not. May read from the store.
  [[nodiscard]] Holding holding(std::string_view owner, const Digest& digest) const;

  // Only for the writer.

  /// Reads the totals from the store, and discards all changes that have not been written to it.
  [[nodiscard]] Result<> load();

  /// Updates a holding in the batch of commit `commit`, and adjusts the owner's total.
  void put(store::Batch& batch, std::uint64_t commit, const std::string& owner,
           const Digest& digest, const Holding& before, const Holding& after);

  /// Adjusts the owner's total for bytes that are kept in a record, and so have no holding.
  void resize(const std::string& owner, std::uint64_t before, std::uint64_t after);

  /// Adds the totals that have changed since the last call to the batch.
  void record(store::Batch& batch);

  /// Drops cached holdings of commits up to `commit`, which can now be read from the store.
  void forget(std::uint64_t commit);

 private:
  struct Fresh {
    Holding holding;
    std::uint64_t commit;
  };

  const store::Backend& backend_;
  mutable Mutex mutex_;
  ByOwner bytes_ VCP_GUARDED_BY(mutex_);
  std::set<std::string> changed_ VCP_GUARDED_BY(mutex_);
  // By key; may not be in the store yet.
  std::unordered_map<std::string, Fresh> fresh_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::server
