// SPDX-License-Identifier: Apache-2.0
#include "shared_log.hpp"

#include <utility>

#include "database_error.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {

SharedLog::SharedLog(SharedTables& tables, Retrier& retrier, Replica& replica, LeaderLease& lease,
                     std::function<void(std::size_t)> committed)
    : tables_(tables),
      retrier_(retrier),
      replica_(replica),
      lease_(lease),
      committed_(std::move(committed)) {}

Result<> SharedLog::commit(const Batch& batch) {
  if (failure_) return std::unexpected(*failure_);
  const Position next{.number = replica_.position().number + 1, .term = lease_.term()};
  Result<> done = append(next, batch.encoded());
  if (done) {
    done = replica_.apply(batch, next);
    if (done) {
      committed_(batch.bytes());
      return done;
    }
    spdlog::error("cannot write this coordinator's copy of the records: {}", done.error().message);
    lease_.lose();  // another coordinator may be able to write
  }
  failure_ = done.error();
  has_failed_ = true;
  return done;
}

/// Appends the row with retries. Succeeds once both the primary and its standby have it.
Result<> SharedLog::append(Position row, std::string_view batch) {
  using Outcome = SharedTables::Outcome;
  bool was_sent = false;
  return retrier_.run(Work::commit, [&]() -> Result<> {
    VCP_TRY_ASSIGN(const Outcome outcome, std::exchange(was_sent, true)
                                              ? tables_.settle(row, batch)
                                              : tables_.append(row, batch));
    if (outcome == Outcome::unconfirmed) return standby_did_not_confirm();
    if (outcome == Outcome::confirmed) return {};
    lease_.lose();
    return leadership_lost();
  });
}

std::optional<Error> SharedLog::outage() const {
  std::optional<Error> outage = retrier_.health().outage();
  if (!outage && !lease_.holds()) return leadership_lost().error();
  return outage;
}

Result<std::optional<std::string>> SharedLog::get(Table table, std::string_view key) const {
  return replica_.records().get(table, key);
}

Result<> SharedLog::scan(
    Table table, std::string_view first, std::string_view last, Order order,
    const std::function<bool(std::string_view, std::string_view)>& visit) const {
  return replica_.records().scan(table, first, last, order, visit);
}

Result<> SharedLog::copy_to(const std::filesystem::path& directory,
                            const std::function<Result<>(std::uint64_t)>& may_write) const {
  return replica_.records().copy_to(directory, may_write);
}

}  // namespace vcp::store
