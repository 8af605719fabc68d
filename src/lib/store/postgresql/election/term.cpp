// SPDX-License-Identifier: Apache-2.0
#include "term.hpp"

#include <chrono>
#include <optional>

#include "postgresql/database_error.hpp"
#include "postgresql/libpq/probe.hpp"
#include "postgresql/libpq/schema.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/threads.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

constexpr std::chrono::seconds kProbeInterval{1};
constexpr std::chrono::seconds kStepDownTimeout{20};

}  // namespace

SharedStore::Term::Term(SharedStore& store, std::uint64_t term, BootClock::time_point begun)
    : clock_(*store.clock_),
      pool_(*store.pool_),
      health_(*store.health_),
      lease_(*store.clock_, term, begun),
      retrier_(*store.clock_, lease_, health_),
      renewals_(pool_, lease_, health_),
      pacer_([this] { return flush(); }),
      committing_(pool_, wait_policy(), &pacer_),
      log_(committing_, retrier_, *store.replica_, lease_,
           [this](std::size_t bytes) { snapshots_.add_to_log(bytes); }),
      contents_(pool_, pacer_, lease_, retrier_, health_, log_),
      snapshots_(pool_, pacer_, lease_, health_, *store.replica_,
                 store.options_.snapshot_after_bytes),
      recovery_([this](const std::stop_token& stop) { recover_until_ended(stop); }) {}

Result<> SharedStore::Term::set_note(std::string_view note) {
  return set("update vcp_mesh set note = $1 where term = $2 returning term", note);
}

Result<> SharedStore::Term::set_complete(bool complete) {
  return set("update vcp_mesh set schema = $1 where term = $2 returning term",
             complete ? kSchema : kIncompleteSchema);
}

Result<> SharedStore::Term::set(const char* statement, const Connection::Value& value) {
  Result<> done = retrier_.run(Work::commit, [&] {
    return pool_.use(wait_policy(), [&](Connection& connection) -> Result<> {
      VCP_TRY_ASSIGN(const auto changed, connection.run(statement, {value, lease_.term()}));
      if (connection.warned()) return standby_did_not_confirm();
      if (changed.count() == 0) return leadership_lost();
      return {};
    });
  });
  if (!done) lease_.lose();
  return done;
}

Result<Renewals::Duration> SharedStore::Term::flush() {
  if (is_ending_ || retrier_.is_overdue()) {
    return fail(Code::unavailable, "the server is shutting down");
  }
  VCP_TRY(renewals_.flush());
  return renewals_.round_trip();
}

WaitPolicy SharedStore::Term::wait_policy() const {
  return [this](auto silence) { return !is_ending_ && retrier_.keeps_waiting(silence); };
}

/// Probes the database periodically. A load balancer sends no requests to a server that is not
/// ready, so only probes can detect that an outage is over.
void SharedStore::Term::recover_until_ended(const std::stop_token& stop) {
  while (lease_.holds() && !stop.stop_requested()) {
    recover(Work::commit);
    // After a failed commit, the in-memory state is ahead of the log. A new term reloads it.
    if (log_.has_failed() && !health_.error(Work::commit) && !retrier_.is_overdue()) {
      lease_.lose();
    }
    recover(Work::upload);
    recover(Work::download);
    contents_.remove_leftovers(wait_policy());
    step_down_if_cut_off();
    sleep_for(kProbeInterval, stop);
  }
}

void SharedStore::Term::recover(Work work) {
  if (!retrier_.given_up(work) || is_ending_) return;
  const Result<> probed =
      pool_.use(wait_policy(), [work](Connection& connection) { return probe(connection, work); });
  if (probed) {
    health_.succeeded(work);
  } else if (lease_.holds() && !is_ending_) {
    health_.gave_up(work, probed.error());
  }
}

/// Renewals continue on their old connection even if this machine cannot open new ones, say because
/// its password or certificate has expired. Another coordinator may not have that problem.
void SharedStore::Term::step_down_if_cut_off() {
  if (!health_.outage() || !pool_.cannot_connect()) {
    cut_off_since_.reset();
  } else if (!cut_off_since_) {
    cut_off_since_ = clock_.now();
  } else if (clock_.now() >= *cut_off_since_ + kStepDownTimeout) {
    spdlog::warn("giving up leadership because no new connection to the database can be opened");
    lease_.lose();
  }
}

}  // namespace vcp::store
