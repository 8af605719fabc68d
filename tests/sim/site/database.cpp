// SPDX-License-Identifier: Apache-2.0
#include "database.hpp"

#include "postgresql/database_error.hpp"

namespace vcp::sim {

void Database::set_standby(bool there) {
  has_standby_ = there;
  if (there) replicate();
}

void Database::promote_standby() {
  leader_ = safe_leader_;
  log_.resize(safe_rows_);
  has_standby_ = true;  // a new standby
}

Result<Database::Outcome> Database::take_over(const Leader& last, std::uint64_t term,
                                              const std::string& url) {
  if (leader_.term != last.term || leader_.beat != last.beat) return Outcome::refused;
  leader_.term = term;
  leader_.url = url;
  return changed();
}

Result<Database::Outcome> Database::renew(std::uint64_t term) {
  if (leader_.term != term) return Outcome::refused;
  leader_.beat = ++beats_;
  return changed();
}

Result<Database::Outcome> Database::resign(std::uint64_t term) {
  if (leader_.term != term) return Outcome::refused;
  leader_.url.clear();
  return changed();
}

Result<Database::Outcome> Database::append(Position row, std::string_view batch) {
  if (leader_.term != row.term || log_.size() < row.number) return Outcome::refused;
  if (log_.size() > row.number) return store::database_error("there is a row of that number");
  log_.push_back({.position = row, .batch = std::string(batch)});
  return changed();
}

Result<Database::Outcome> Database::settle(Position row, std::string_view batch) {
  if (leader_.term != row.term) return Outcome::refused;
  if (!has(row)) {
    const Result<Outcome> appended = append(row, batch);
    if (!appended || *appended == Outcome::refused) return appended;
  }
  return renew(row.term);
}

bool Database::has(Position row) const {
  return row.number < log_.size() && log_[row.number].position == row;
}

Database::Outcome Database::changed() {
  if (!has_standby_) return Outcome::unconfirmed;
  replicate();
  return Outcome::confirmed;
}

void Database::replicate() {
  safe_leader_ = leader_;
  for (; safe_rows_ < log_.size(); ++safe_rows_) {
    const store::Batch batch = *store::Batch::decode(log_[safe_rows_].batch);
    static_cast<void>(safe_.commit(batch));
    stored_(batch);
  }
}

}  // namespace vcp::sim
