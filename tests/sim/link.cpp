// SPDX-License-Identifier: Apache-2.0
#include "link.hpp"

#include <algorithm>

#include "postgresql/database_error.hpp"

namespace vcp::sim {
namespace {

constexpr Duration kAskPatience{50};
constexpr std::uint64_t kSlowest = 7'000;

}  // namespace

using store::Leader;
using store::Position;

Result<Leader> Link::leader() {
  return ask<Leader>([this]() -> Result<Leader> { return database_.leader(); });
}

Result<Link::Outcome> Link::take_over(const Leader& last, std::uint64_t term,
                                      const std::string& url) {
  return ask<Outcome>([=, this] { return database_.take_over(last, term, url); });
}

Result<Link::Outcome> Link::renew(std::uint64_t term) {
  return ask<Outcome>([=, this] { return database_.renew(term); });
}

Result<Link::Outcome> Link::resign(std::uint64_t term) {
  return ask<Outcome>([=, this] { return database_.resign(term); });
}

Result<Link::Outcome> Link::append(Position row, std::string_view batch) {
  return ask<Outcome>(
      [=, this, bytes = std::string(batch)] { return database_.append(row, bytes); });
}

Result<Link::Outcome> Link::settle(Position row, std::string_view batch) {
  return ask<Outcome>(
      [=, this, bytes = std::string(batch)] { return database_.settle(row, bytes); });
}

Result<bool> Link::has(Position row) {
  return ask<bool>([=, this]() -> Result<bool> { return database_.has(row); });
}

Result<> Link::rows_after(std::uint64_t number, const VisitRow& visit) {
  using Rows = std::vector<Database::Row>;
  const Result<Rows> rows = ask<Rows>([=, this]() -> Result<Rows> {
    const Rows& log = database_.log();
    const auto from = std::min<std::size_t>(number + 1, log.size());
    return Rows(log.begin() + static_cast<std::ptrdiff_t>(from), log.end());
  });
  if (!rows) return std::unexpected(rows.error());
  for (const Database::Row& row : *rows) {
    if (Result<> visited = visit(row.position, row.batch); !visited) return visited;
  }
  return {};
}

Result<Position> Link::snapshot(const std::function<Result<>(Position)>& begin,
                                const std::function<Result<>(std::string_view)>& /*visit*/) {
  if (const Result<> begun = begin({}); !begun) return std::unexpected(begun.error());
  return Position{};
}

template <class T>
Result<T> Link::ask(std::function<Result<T>()> transaction) {
  const auto exchange = std::make_shared<Exchange<T>>();
  const bool is_answered = random_.uniform() >= weather_.lost;
  const auto arrive = [this, exchange, transaction = std::move(transaction), is_answered] {
    if (!database_.is_up()) return;
    carry([this, exchange, answer = transaction(), is_answered] {
      if (!is_answered || exchange->answer) return;
      exchange->answer = answer;
      if (exchange->waits) thread_.wake();
    });
  };
  if (is_answered || random_.below(2) == 0) carry(arrive);
  if (random_.uniform() < weather_.doubled) carry(arrive);

  const Time sent = schedule_.steady();
  while (!thread_.ending() && !exchange->answer && database_.is_up() &&
         patience_(schedule_.steady() - sent)) {
    exchange->waits = true;
    thread_.wait_until(schedule_.steady() + kAskPatience);
    exchange->waits = false;
  }
  if (thread_.ending() || !exchange->answer) return store::database_error("no answer in time");
  return *exchange->answer;
}

/// Messages in flight when the link is cut arrive once it is restored, even if the caller has
/// stopped waiting.
void Link::carry(Schedule::Action message) {
  const std::uint64_t slowest = random_.uniform() < weather_.slow ? kSlowest : 4;
  schedule_.at(
      std::max(schedule_.steady(), outage_.cut_until) + Duration(1 + random_.below(slowest)),
      std::move(message));
}

}  // namespace vcp::sim
