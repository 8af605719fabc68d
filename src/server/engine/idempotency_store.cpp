// SPDX-License-Identifier: Apache-2.0
#include "idempotency_store.hpp"

#include <algorithm>

#include "records/keys.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using store::Table;

namespace {
constexpr std::size_t kSweepBatch = 1'000;
}  // namespace

std::string IdempotencyKey::name() const { return owned_key(owner, owned_key(scope, key)); }

Result<std::optional<OriginalResponse>> IdempotencyStore::find(
    const IdempotencyKey& idempotency_key, Time now) const {
  const std::string key = idempotency_key.name();
  if (const auto fresh = fresh_.find(key); fresh != fresh_.end() && !gate_.passed(fresh->second)) {
    return fail(Code::conflict, Cause::request_in_progress,
                "a request with this Idempotency-Key is still in progress");
  }
  const auto read = [&](const std::string& name) -> Result<std::optional<IdempotencyRecord>> {
    VCP_TRY_ASSIGN(const auto stored, backend_.get(Table::idempotency, name));
    if (!stored) return std::nullopt;
    VCP_TRY_ASSIGN(auto record, decode_idempotency_record(*stored));
    if (record.expires_at <= expire_by(now)) return std::nullopt;
    return record;
  };
  auto record = read(key);
  if (record && !*record) {
    // Release 0.1.0 shared keys among all of an owner's tokens, so an entry for a different request
    // may belong to another token.
    record = read(owned_key(idempotency_key.owner, idempotency_key.key));
    if (record && *record && (*record)->request != idempotency_key.request) return std::nullopt;
  }
  VCP_TRY(record);
  if (!*record) return std::nullopt;
  if ((*record)->request != idempotency_key.request) {
    return fail(Code::invalid, "this Idempotency-Key was used for another request");
  }
  return OriginalResponse{.response = std::move((*record)->response),
                          .made_at = (*record)->expires_at - keep_};
}

void IdempotencyStore::claim(const IdempotencyKey& idempotency_key, std::uint64_t commit) {
  std::string key = idempotency_key.name();
  claims_.emplace_back(commit, key);
  fresh_.insert_or_assign(std::move(key), commit);
}

void IdempotencyStore::on_commit(scheduler::Changes& /*changes*/, CommitCycle& cycle) {
  for (const auto& pending : cycle.after_placement) {
    if (!pending.idempotency_key) continue;
    const IdempotencyRecord record{.request = pending.idempotency_key->request,
                                   .expires_at = cycle.transaction.now + keep_,
                                   .response = pending.response};
    cycle.transaction.batch.put(Table::idempotency, pending.idempotency_key->name(),
                                encode(record));
  }
  forget_durable_claims();
}

/// Drops the claims whose responses can now be read from the store.
void IdempotencyStore::forget_durable_claims() {
  for (; !claims_.empty() && gate_.passed(claims_.front().first); claims_.pop_front()) {
    const auto fresh = fresh_.find(claims_.front().second);
    const bool latest = fresh != fresh_.end() && fresh->second == claims_.front().first;
    if (latest) fresh_.erase(fresh);
  }
}

// --- Expiry

/// Keeps a forward jump from expiring responses early: a repeated request would count as new.
void IdempotencyStore::on_clock_set(Transaction& /*transaction*/, Duration by) {
  const Time steady = clock_.steady();
  const Duration before = steady < set_until_ ? set_forward_ : Duration(0);
  set_forward_ = std::max(before + by, Duration(0));
  set_until_ = steady + keep_;
}

/// Returns the expiry cutoff: `now`, minus any recent forward jump of the clock.
Time IdempotencyStore::expire_by(Time now) const {
  return clock_.steady() < set_until_ ? now - set_forward_ : now;
}

struct IdempotencyStore::EraseExpired {
  IdempotencyStore& responses;
  std::vector<std::string> keys;

  void run(Transaction& transaction) const { responses.erase_expired(transaction, keys); }
};

/// Scans for one batch of expired responses on the pool, and queues a command that erases them.
void IdempotencyStore::scan_from(std::string first, Time now) {
  pool_.post([this, first = std::move(first), cutoff = expire_by(now)] {
    std::vector<std::string> expired;
    const auto visit = [&](std::string_view key, std::string_view bytes) {
      const auto record = decode_idempotency_record(bytes);
      if (record && record->expires_at <= cutoff) expired.emplace_back(key);
      return expired.size() < kSweepBatch;
    };
    const Result<> scanned =
        backend_.scan(Table::idempotency, first, "", store::Order::ascending, visit);
    if (!scanned) spdlog::warn("cannot scan for expired responses: {}", scanned.error().message);
    queue_.send(EraseExpired{*this, std::move(expired)});
  });
}

void IdempotencyStore::erase_expired(Transaction& transaction,
                                     const std::vector<std::string>& keys) {
  for (const std::string& key : keys) {
    // The key may have been reused since the scan.
    const auto stored = backend_.get(Table::idempotency, key);
    if (fresh_.contains(key) || !stored || !*stored) continue;
    const auto record = decode_idempotency_record(**stored);
    if (record && record->expires_at <= expire_by(transaction.now)) {
      transaction.batch.erase(Table::idempotency, key);
    }
  }
  if (keys.size() == kSweepBatch) scan_from(keys.back() + '\0', transaction.now);
}

}  // namespace vcp::server
