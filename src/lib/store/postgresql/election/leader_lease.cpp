// SPDX-License-Identifier: Apache-2.0
#include "leader_lease.hpp"

#include "postgresql/database_error.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {

bool LeaderLease::holds() const {
  BootClock::time_point until = until_;
  while (clock_.now() >= until) {
    // The caller may now shut down permanently, so a late renewal must not revive the lease.
    if (until_.compare_exchange_strong(until, BootClock::time_point::min())) return false;
  }
  return true;
}

Result<> LeaderLease::renew(SharedTables& tables) {
  BootClock::time_point until = until_;
  const BootClock::time_point sent = clock_.now();
  VCP_TRY_ASSIGN(const SharedTables::Outcome renewed, tables.renew(term_));
  // A renewal that the standby has not confirmed could be lost, so it does not extend the lease.
  if (renewed == SharedTables::Outcome::unconfirmed) return standby_did_not_confirm();
  if (renewed == SharedTables::Outcome::refused) {
    lose();
  } else if (until != BootClock::time_point::min()) {
    until_.compare_exchange_strong(until, sent + kLeaseDuration);
  }
  return {};
}

void LeaderLease::resign(SharedTables& tables) {
  if (!holds()) return;
  lose();
  (void)tables.resign(term_);  // on failure, the followers wait for the timeout instead
}

}  // namespace vcp::store
