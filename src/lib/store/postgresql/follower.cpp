// SPDX-License-Identifier: Apache-2.0
#include "follower.hpp"

#include <utility>

#include "database_error.hpp"
#include "postgresql/election/leader_lease.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {

Follower::Follower(SharedTables& tables, const BootClock& clock, Random& random, Replica& replica,
                   std::string url, Check check)
    : tables_(tables),
      clock_(clock),
      random_(random),
      replica_(replica),
      url_(std::move(url)),
      check_(std::move(check)) {}

Result<bool> Follower::poll(bool may_lead) {
  VCP_TRY_ASSIGN(Leader leader, tables_.leader());
  const BootClock::time_point now = clock_.now();
  VCP_TRY(check_(leader));
  if (!since_ || leader.term != last_.term || leader.beat != last_.beat) since_ = now;
  last_ = std::move(leader);
  VCP_TRY(follow());
  if (!may_lead) return false;
  VCP_TRY_ASSIGN(const std::uint64_t own, replica_.own_term());
  const bool is_vacant = last_.url.empty() || (last_.term != 0 && own == last_.term);
  if (!is_vacant && clock_.now() < *since_ + kTakeoverTimeout) return false;
  return take_over();
}

/// Applies all log rows that the replica lacks. A replica that has diverged from the log or is too
/// far behind is rebuilt from the snapshot.
Result<> Follower::follow() {
  VCP_TRY_ASSIGN(const bool joins, tables_.has(replica_.position()));
  if (!joins) {
    spdlog::info("reading all records from the database");
    const Result<Position> from = tables_.snapshot(
        [this](Position covered) {
          // The log is truncated only up to the snapshot, so any later missing row was lost.
          const bool has_lost_rows = replica_.position().number >= covered.number;
          return has_lost_rows ? replica_.set_aside() : replica_.clear();
        },
        [this](std::string_view bytes) -> Result<> {
          const Result<Batch> batch = Batch::decode(std::string(bytes));
          return batch ? replica_.records().commit(*batch) : std::unexpected(batch.error());
        });
    VCP_TRY(from);
    VCP_TRY(replica_.apply({}, *from));
  }
  return tables_.rows_after(
      replica_.position().number, [this](Position row, std::string_view bytes) -> Result<> {
        if (row.number != replica_.position().number + 1) {
          return fail(Code::unavailable,
                      "the database's log was truncated while it was being read");
        }
        const Result<Batch> batch = Batch::decode(std::string(bytes));
        return batch ? replica_.apply(*batch, row) : std::unexpected(batch.error());
      });
}

/// Starts a new term, unless the previous leader has renewed its lease in the meantime.
Result<bool> Follower::take_over() {
  const std::uint64_t term = random_.next() | 1U;  // 0 means no leader
  VCP_TRY(replica_.note_own_term(term));
  asked_ = clock_.now();
  VCP_TRY_ASSIGN(const SharedTables::Outcome taken, tables_.take_over(last_, term, url_));
  // An unconfirmed takeover is retried by the next poll, which recognizes the term as its own.
  if (taken == SharedTables::Outcome::unconfirmed) return standby_did_not_confirm();
  if (taken == SharedTables::Outcome::refused) return false;
  last_.term = term;
  // The old term can no longer commit, but it may have committed since the last read.
  VCP_TRY(follow());
  return true;
}

}  // namespace vcp::store
