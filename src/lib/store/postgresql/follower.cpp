// SPDX-License-Identifier: Apache-2.0
#include "follower.hpp"

#include <utility>

#include "database_error.hpp"
#include "postgresql/election/leader_lease.hpp"
#include "vcp/base/logging.hpp"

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
  Result<Leader> leader = tables_.leader();
  if (!leader) return std::unexpected(leader.error());
  const BootClock::time_point now = clock_.now();
  if (const Result<> agreed = check_(*leader); !agreed) return std::unexpected(agreed.error());
  if (!since_ || leader->term != last_.term || leader->beat != last_.beat) since_ = now;
  last_ = std::move(*leader);
  if (const Result<> followed = follow(); !followed) return std::unexpected(followed.error());
  if (!may_lead) return false;
  const Result<std::uint64_t> own = replica_.own_term();
  if (!own) return std::unexpected(own.error());
  const bool is_vacant = last_.url.empty() || (last_.term != 0 && *own == last_.term);
  if (!is_vacant && clock_.now() < *since_ + kTakeoverTimeout) return false;
  return take_over();
}

/// Applies all log rows that the replica lacks. A replica that has diverged from the log or is too
/// far behind is rebuilt from the snapshot.
Result<> Follower::follow() {
  const Result<bool> joins = tables_.has(replica_.position());
  if (!joins) return std::unexpected(joins.error());
  if (!*joins) {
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
    if (!from) return std::unexpected(from.error());
    if (const Result<> begun = replica_.apply({}, *from); !begun) return begun;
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
  if (const Result<> noted = replica_.note_own_term(term); !noted) {
    return std::unexpected(noted.error());
  }
  asked_ = clock_.now();
  const Result<SharedTables::Outcome> taken = tables_.take_over(last_, term, url_);
  if (!taken) return std::unexpected(taken.error());
  // An unconfirmed takeover is retried by the next poll, which recognizes the term as its own.
  if (*taken == SharedTables::Outcome::unconfirmed) return standby_did_not_confirm();
  if (*taken == SharedTables::Outcome::refused) return false;
  last_.term = term;
  // The old term can no longer commit, but it may have committed since the last read.
  if (const Result<> followed = follow(); !followed) return std::unexpected(followed.error());
  return true;
}

}  // namespace vcp::store
