// SPDX-License-Identifier: Apache-2.0
#include "roster.hpp"

#include <vector>

namespace vcp::server {

Time FlRoster::next_expiry() const {
  return by_expiry_.empty() ? Time::max() : by_expiry_.begin()->first;
}

Result<> FlRoster::check_room(const std::string& client) const {
  if (sites_.size() < kMaxFlSites || sites_.contains(client)) return {};
  return fail(Code::no_space,
              "the job has reached its limit of " + std::to_string(kMaxFlSites) + " clients");
}

void FlRoster::restore(const FlSite& site, Time now) {
  sites_.emplace(site.client, site);
  announce(site.client, Duration(site.announced_ms), now);
}

void FlRoster::announce(const std::string& client, Duration term, Time now) {
  if (const auto old = expiries_.extract(client)) by_expiry_.erase({old.mapped(), client});
  const auto term_ms = static_cast<std::uint32_t>(term.count());
  if (term_ms > 0) {
    expiries_.emplace(client, now + term);
    by_expiry_.emplace(now + term, client);
  }
  const auto known = sites_.find(client);
  if (known == sites_.end() || known->second.announced_ms != term_ms) {
    change(client).announced_ms = term_ms;
  }
  classify(sites_.at(client));
}

void FlRoster::expire(Time now) {
  while (next_expiry() <= now) {
    const std::string client = by_expiry_.begin()->second;
    announce(client, Duration::zero(), now);
  }
}

void FlRoster::follow_clock(Duration by) {
  by_expiry_.clear();
  for (auto& [client, expiry] : expiries_) {
    expiry += by;
    by_expiry_.emplace(expiry, client);
  }
}

void FlRoster::renew_all(Time now) {
  for (const auto& [client, site] : sites_) {
    if (site.announced_ms > 0) announce(client, Duration(site.announced_ms), now);
  }
}

void FlRoster::open_round(std::uint64_t round) {
  round_ = round;
  sent_.clear();
  for (const auto& [client, expiry] : expiries_) classify(sites_.at(client));
}

void FlRoster::draw(std::uint64_t places, Random& random) {
  if (drawn_.size() >= places) return;
  std::vector<std::string> urn(undrawn_.begin(), undrawn_.end());
  for (; drawn_.size() < places && !urn.empty(); urn.pop_back()) {
    std::swap(urn[random.below(urn.size())], urn.back());
    FlSite& site = change(urn.back());
    site.last_drawn = round_;
    ++site.rounds_drawn;
    classify(site);
  }
}

void FlRoster::note_sent(const FlUpdate& update) {
  if (update.round != round_) return;
  sent_.insert(update.client);
  drawn_.erase(update.client);
  undrawn_.erase(update.client);
}

void FlRoster::note_counted(const std::string& client) {
  if (!check_room(client)) return;  // The round's record still names the client.
  FlSite& site = change(client);
  // An asynchronous round can have several updates from one client.
  if (std::exchange(site.last_counted, round_) != round_) ++site.rounds_counted;
}

void FlRoster::note_evaluated(const std::string& client, std::uint64_t round) {
  FlSite& site = change(client);
  if (site.has_evaluated(round)) return;
  if (site.has_evaluated(round - 1)) {
    std::prev(site.evaluated.upper_bound(round))->second = round;
  } else {
    site.evaluated.emplace(round, round);
  }
}

FlSite& FlRoster::change(const std::string& client) {
  changed_.insert(client);
  return sites_.try_emplace(client, FlSite{.client = client}).first->second;
}

void FlRoster::classify(const FlSite& site) {
  drawn_.erase(site.client);
  undrawn_.erase(site.client);
  if (site.announced_ms == 0 || has_sent(site.client)) return;
  (site.last_drawn == round_ ? drawn_ : undrawn_).insert(site.client);
}

}  // namespace vcp::server
