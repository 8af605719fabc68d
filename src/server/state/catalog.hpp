// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "records/records.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::server {

/// An in-memory index of uploads by owner and digest. `T` is Module, Blob or Circuit. Any thread
/// may read it; only the writer modifies it.
template <class T>
class Catalog {
 public:
  using Ptr = std::shared_ptr<const T>;

  static constexpr bool kHasNames = requires(const T& entry) { entry.name; };
  static constexpr bool kCanBePublished = requires(const T& entry) { entry.is_published(); };

  [[nodiscard]] Ptr find(const std::string& owner, const Digest& digest) const {
    const SharedLock lock(mutex_);
    const auto found = entries_.find({owner, digest});
    return found == entries_.end() ? nullptr : found->second;
  }

  /// Returns the owner's entry with the given name, or null.
  [[nodiscard]] Ptr find_named(const std::string& owner, const std::string& name) const
    requires kHasNames
  {
    const SharedLock lock(mutex_);
    const auto found = names_.find({owner, name});
    return found == names_.end() ? nullptr : entries_.at({owner, found->second});
  }

  /// Returns the owner's entry with this digest, or else the published one, or null.
  [[nodiscard]] Ptr find_usable(const std::string& owner, const Digest& digest) const
    requires kCanBePublished
  {
    Ptr own = find(owner, digest);
    return own ? own : find(std::string(kPublisher), digest);
  }

  /// Returns the owner's entry with this name, or else the published one, or null.
  [[nodiscard]] Ptr find_usable(const std::string& owner, const std::string& name) const
    requires kCanBePublished
  {
    Ptr own = find_named(owner, name);
    return own ? own : find_named(std::string(kPublisher), name);
  }

  /// Returns an entry with this digest regardless of its owner, or null.
  [[nodiscard]] Ptr find(const Digest& digest) const {
    const auto found = find_all(digest, 1);
    return found.empty() ? nullptr : found.front();
  }

  [[nodiscard]] std::vector<Ptr> find_all(const Digest& digest,
                                          std::size_t limit = SIZE_MAX) const {
    std::vector<Ptr> found;
    const SharedLock lock(mutex_);
    auto at = owners_.lower_bound({digest, ""});
    for (; at != owners_.end() && at->first == digest && found.size() < limit; ++at) {
      found.push_back(entries_.at({at->second, digest}));
    }
    return found;
  }

  /// Returns the number of entries that the owner has.
  [[nodiscard]] std::size_t count(const std::string& owner) const {
    const SharedLock lock(mutex_);
    const auto found = counts_.find(owner);
    return found == counts_.end() ? 0 : found->second;
  }

  /// Returns up to `limit` entries that follow `after`, ordered by owner and digest. The list of
  /// one owner begins with the published entries.
  [[nodiscard]] std::vector<Ptr> list(const std::optional<std::string>& owner,
                                      const std::optional<std::pair<std::string, Digest>>& after,
                                      std::size_t limit) const {
    std::vector<Ptr> page;
    const SharedLock lock(mutex_);
    const auto append = [&](const std::optional<std::string>& only) VCP_REQUIRES_SHARED(mutex_) {
      const Key first{only.value_or(""), Digest{}};
      auto at =
          after && *after >= first ? entries_.upper_bound(*after) : entries_.lower_bound(first);
      for (; at != entries_.end() && page.size() < limit; ++at) {
        if (only && at->first.first != *only) break;
        page.push_back(at->second);
      }
    };
    // The publisher sorts before all owners.
    if (kCanBePublished && owner && *owner != kPublisher) append(std::string(kPublisher));
    append(owner);
    return page;
  }

  // Only the writer may call the following methods.

  void put(T entry) {
    const MutexLock lock(mutex_);
    insert(std::move(entry));
  }

  void erase(const std::string& owner, const Digest& digest) {
    const MutexLock lock(mutex_);
    forget_name({owner, digest});
    if (entries_.erase({owner, digest}) == 0) return;
    owners_.erase({digest, owner});
    VCP_CHECK(counts_[owner] > 0);
    --counts_[owner];
  }

  /// Replaces all entries.
  void assign(std::vector<T> entries) {
    const MutexLock lock(mutex_);
    entries_.clear();
    owners_.clear();
    counts_.clear();
    names_.clear();
    for (T& entry : entries) insert(std::move(entry));
  }

 private:
  using Key = std::pair<std::string, Digest>;

  void insert(T entry) VCP_REQUIRES(mutex_) {
    Key key{entry.owner, entry.digest};
    auto record = std::make_shared<const T>(std::move(entry));
    forget_name(key);
    if constexpr (kHasNames) {
      if (!record->name.empty()) names_[{record->owner, record->name}] = record->digest;
    }
    const auto [at, is_new] = entries_.insert_or_assign(std::move(key), std::move(record));
    if (!is_new) return;
    const auto& [owner, digest] = at->first;
    owners_.emplace(digest, owner);
    ++counts_[owner];
  }

  void forget_name(const Key& key) VCP_REQUIRES(mutex_) {
    if constexpr (kHasNames) {
      const auto known = entries_.find(key);
      if (known != entries_.end()) names_.erase({key.first, known->second->name});
    }
  }

  mutable SharedMutex mutex_;
  std::map<Key, Ptr> entries_ VCP_GUARDED_BY(mutex_);
  std::set<std::pair<Digest, std::string>> owners_ VCP_GUARDED_BY(mutex_);
  /// Maps an owner and a name to a digest.
  std::map<std::pair<std::string, std::string>, Digest> names_ VCP_GUARDED_BY(mutex_);
  std::unordered_map<std::string, std::size_t> counts_ VCP_GUARDED_BY(mutex_);  ///< per owner
};

/// An in-memory index of all tokens that have not been revoked.
class TokenRegistry {
 public:
  using Ptr = std::shared_ptr<const Token>;

  /// Returns the token whose SHA-256 is `secret`, or null if it is unknown or has expired.
  [[nodiscard]] Ptr authenticate(const Digest& secret, Time now) const;

  [[nodiscard]] Ptr find(const TokenId& id) const;

  /// Fails with `unauthenticated` if the token was revoked or has expired.
  [[nodiscard]] Result<> check(const TokenId& id, Time now) const;

  [[nodiscard]] Ptr find_for_node(const NodeId& node) const;

  /// Returns the first `count` tokens from `first` on that `admits` accepts, in creation order.
  [[nodiscard]] std::vector<Ptr> list(const TokenId& first, std::size_t count,
                                      const std::function<bool(const Token&)>& admits) const;

  /// Returns the tokens issued to the job's clients.
  [[nodiscard]] std::vector<Ptr> of_job(const FlJobId& job) const;

  /// Returns the next owners, by name, that have tokens.
  [[nodiscard]] std::vector<std::string> owners(const std::string& after, std::size_t count) const;

  /// Returns the token's children, their children and so on, in no particular order.
  [[nodiscard]] std::vector<Ptr> descendants(const TokenId& id) const;

  /// Returns the number of tokens issued to clients of the owner's FL jobs.
  [[nodiscard]] std::size_t count_clients(const std::string& owner) const;

  // Only the writer may call the following methods.
  void put(Token token);
  void erase(const TokenId& id);
  void assign(std::vector<Token> tokens);  ///< replaces all tokens

 private:
  struct Counts {
    std::size_t tokens = 0;
    std::size_t clients = 0;  ///< those of them that are for clients of FL jobs
  };

  void insert(Token token) VCP_REQUIRES(mutex_);

  mutable SharedMutex mutex_;
  std::map<TokenId, Ptr> by_id_ VCP_GUARDED_BY(mutex_);
  std::unordered_map<Digest, Ptr> by_secret_ VCP_GUARDED_BY(mutex_);
  std::unordered_map<std::string, Ptr> by_node_ VCP_GUARDED_BY(mutex_);
  std::set<std::pair<TokenId, TokenId>> children_ VCP_GUARDED_BY(mutex_);  ///< parent and child
  std::set<std::pair<FlJobId, TokenId>> by_job_ VCP_GUARDED_BY(mutex_);
  std::map<std::string, Counts> by_owner_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::server
