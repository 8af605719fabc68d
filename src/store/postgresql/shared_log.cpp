// SPDX-License-Identifier: Apache-2.0
#include "postgresql/shared_log.hpp"

#include <utility>

#include "vcp/base/logging.hpp"

namespace vcp::store {

SharedLog::SharedLog(SharedTables& tables, const BootClock& clock, Replica& replica,
                     Leadership& leadership, std::function<void(std::size_t)> committed)
    : tables_(tables),
      clock_(clock),
      replica_(replica),
      leadership_(leadership),
      committed_(std::move(committed)) {}

Result<> SharedLog::commit(const Batch& batch) {
  if (failure_) return std::unexpected(*failure_);
  const Position next{.number = replica_.position().number + 1, .term = leadership_.term()};
  Result<> done = append(next, batch.encoded());
  if (done) done = replica_.apply(batch, next);
  if (done) {
    committed_(batch.bytes());
    return done;
  }
  failure_ = done.error();
  leadership_.lose();  // others may be able to write
  return done;
}

/// Returns once the row is in the log and on its standby, or this coordinator leads no more.
Result<> SharedLog::append(Position row, std::string_view batch) {
  using Outcome = SharedTables::Outcome;
  Result<Outcome> outcome = leadership_.holds() ? tables_.append(row, batch) : Outcome::refused;
  for (bool told = false; !outcome || *outcome == Outcome::unconfirmed;) {
    if (!std::exchange(told, true)) {
      spdlog::warn("it is not known whether the database has a commit: {}",
                   outcome ? "its standby did not confirm it" : outcome.error().message);
    }
    clock_.sleep(kBetweenAttempts);
    outcome = leadership_.holds() ? tables_.settle(row, batch) : Outcome::refused;
  }
  if (*outcome == Outcome::confirmed) return {};
  return fail(Code::unavailable, "this coordinator does not lead any more");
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
