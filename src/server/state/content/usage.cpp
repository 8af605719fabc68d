// SPDX-License-Identifier: Apache-2.0
#include "usage.hpp"

#include <algorithm>

#include "records/keys.hpp"
#include "records/records.hpp"
#include "state/keys_after.hpp"
#include "usage_records.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using store::Table;

// --- Records

std::string holding_key(std::string_view owner, const Digest& digest) {
  return std::string(kHoldingPrefix) + owned_key(owner, digest.view());
}

Result<Holding> read_holding(const store::Backend& backend, std::string_view key) {
  constexpr std::size_t kNumber = sizeof(std::uint64_t);
  VCP_TRY_ASSIGN(const auto stored, backend.get(Table::meta, key));
  if (!stored) return Holding{};
  const std::string_view bytes = *stored;
  if (bytes.size() != 3 * kNumber + 1) return fail(Code::corrupt, "its record is damaged");
  const Duration used_at(static_cast<std::int64_t>(read_u64(bytes.substr(2 * kNumber))));
  return Holding{.size = read_u64(bytes),
                 .references = read_u64(bytes.substr(kNumber)),
                 .used_at = Time(used_at),
                 .uploaded = bytes.back() != '\0'};
}

void put_holding(store::Batch& batch, std::string_view key, const Holding& holding) {
  if (holding.references == 0) return batch.erase(Table::meta, key);
  batch.put(Table::meta, key, [&holding](std::string& out) {
    append_u64(out, holding.size);
    append_u64(out, holding.references);
    append_u64(out, static_cast<std::uint64_t>(holding.used_at.time_since_epoch().count()));
    out.push_back(holding.uploaded ? '\1' : '\0');
  });
}

void put_total(store::Batch& batch, std::string_view owner, std::uint64_t bytes) {
  batch.put(Table::meta, std::string(kTotalPrefix).append(owner),
            [bytes](std::string& out) { append_u64(out, bytes); });
}

// --- Usage

std::uint64_t Usage::of(std::string_view owner) const {
  const MutexLock lock(mutex_);
  const auto found = bytes_.find(owner);
  return found == bytes_.end() ? 0 : found->second;
}

Usage::ByOwner Usage::all() const {
  const MutexLock lock(mutex_);
  return bytes_;
}

std::vector<std::string> Usage::owners(const std::string& after, std::size_t count) const {
  const MutexLock lock(mutex_);
  return keys_after(bytes_, after, count);
}

Holding Usage::holding(std::string_view owner, const Digest& digest) const {
  const std::string key = holding_key(owner, digest);
  {
    const MutexLock lock(mutex_);
    if (const auto found = fresh_.find(key); found != fresh_.end()) return found->second.holding;
  }
  const Result<Holding> stored = read_holding(backend_, key);
  if (stored) return *stored;
  // This affects only the usage total. Contents uses its own counts to decide what to remove.
  spdlog::error("content {} may be miscounted for owner {}: {}", digest.to_string(), owner,
                stored.error().message);
  return {};
}

Result<> Usage::load() {
  ByOwner stored;
  bool counted = false;
  const auto visit = [&](std::string_view key, std::string_view bytes) {
    if (!key.starts_with(kTotalPrefix)) return false;
    counted = true;
    key.remove_prefix(kTotalPrefix.size());
    if (!key.empty() && bytes.size() == sizeof(std::uint64_t)) {
      stored.emplace(key, read_u64(bytes));
    }
    return true;
  };
  VCP_TRY(backend_.scan(Table::meta, kTotalPrefix, "", store::Order::ascending, visit));
  const MutexLock lock(mutex_);
  bytes_ = std::move(stored);
  fresh_.clear();
  changed_.clear();
  if (!counted) changed_.insert("");  // The first commit marks a new store as counted.
  return {};
}

void Usage::put(store::Batch& batch, std::uint64_t commit, const std::string& owner,
                const Digest& digest, const Holding& before, const Holding& after) {
  std::string key = holding_key(owner, digest);
  put_holding(batch, key, after);
  const MutexLock lock(mutex_);
  fresh_.insert_or_assign(std::move(key), Fresh{after, commit});
  if ((before.references == 0) == (after.references == 0)) return;
  std::uint64_t& total = bytes_[owner];
  total = after.references > 0 ? total + after.size : total - std::min(total, before.size);
  changed_.insert(owner);
}

void Usage::resize(const std::string& owner, std::uint64_t before, std::uint64_t after) {
  if (before == after) return;
  const MutexLock lock(mutex_);
  std::uint64_t& total = bytes_[owner];
  total = total - std::min(total, before) + after;
  changed_.insert(owner);
}

void Usage::record(store::Batch& batch) {
  const MutexLock lock(mutex_);
  for (const std::string& owner : changed_) {
    const auto found = bytes_.find(owner);
    if (found != bytes_.end() && found->second == 0) {
      batch.erase(Table::meta, std::string(kTotalPrefix) + owner);
      bytes_.erase(found);
    } else {
      put_total(batch, owner, found == bytes_.end() ? 0 : found->second);
    }
  }
  changed_.clear();
}

void Usage::forget(std::uint64_t commit) {
  const MutexLock lock(mutex_);
  std::erase_if(fresh_, [commit](const auto& entry) { return entry.second.commit <= commit; });
}

}  // namespace vcp::server
