// SPDX-License-Identifier: Apache-2.0
#include "accounts.hpp"

#include <algorithm>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "counter.hpp"

namespace vcp::scheduler {
namespace {

/// A node may hold this multiple of its part of the open tasks, and one more. The excess lets the
/// share of a node grow to what it can do.
constexpr double kOpenTasksPerShare = 1.5;

/// Slow growth gives the audits time to catch colluders before they hold most shares.
constexpr double kGrowthPerRound = 1.25;

double open_limit(const Account& account, double part) {
  return kOpenTasksPerShare * part * static_cast<double>(account.open);
}

/// Returns the account for classes that leave another. A node can bring that about by coming and
/// going, so they keep the figures that decide how long a drawn node is awaited.
std::shared_ptr<Account> split_from(const Account& old) {
  return std::make_shared<Account>(
      Account{.closed = old.closed,
              .typical_run = old.typical_run,
              .local_credit = old.local_credit,
              .ceilings = old.is_common ? decltype(old.ceilings)() : old.ceilings});
}

}  // namespace

void Accounts::add_node(Handle node) {
  if (node >= opened_.size()) opened_.resize(node + 1);
  common_->ceilings[node] = std::max(nodes_[node].share(), 1.0);
}

void Accounts::remove_node(Handle node) {
  for (TaskClass* const each : classes_.with_quorums()) {
    each->quorums->pool.erase(node);
    each->quorums->account->local_credit.erase(node);
    each->quorums->account->ceilings.erase(node);
  }
}

/// Among classes with the same pool, the one that was indexed first keeps its account.
void Accounts::assign() {
  const std::uint64_t online = nodes_.counts().nodes[std::to_underlying(NodeStatus::online)];
  std::unordered_map<std::uint64_t, std::shared_ptr<Account>> by_pool;
  std::unordered_set<const Account*> taken;
  for (TaskClass* const each : classes_.with_quorums()) {
    Quorums& quorums = *each->quorums;
    if (2 * quorums.pool.members().size() > online) {
      move(quorums, common_);
      continue;
    }
    std::shared_ptr<Account>& account = by_pool[quorums.pool.fingerprint()];
    if (!account) {
      const bool is_free = !quorums.account->is_common && taken.insert(&*quorums.account).second;
      account = is_free ? quorums.account : split_from(*quorums.account);
    }
    move(quorums, account);
  }
}

void Accounts::move(Quorums& quorums, const std::shared_ptr<Account>& account) const {
  if (quorums.account == account) return;
  const bool has_other_shares =
      !quorums.account->ceilings.empty() || (!account->is_common && !account->ceilings.empty());
  quorums.account = account;
  if (!has_other_shares) return;
  const std::vector<Handle> members = quorums.pool.members();
  for (const Handle node : members) put(node, quorums, quorums.pool.is_ready(node));
}

void Accounts::note_backlogs() {
  for (TaskClass* const each : classes_.with_quorums()) each->quorums->account->has_backlog = false;
  for (TaskClass* const each : classes_.with_quorums()) {
    if (each->turns.empty() || each->quorums->pool.is_mostly_ready()) continue;
    each->quorums->account->has_backlog = true;
  }
}

void Accounts::put(Handle node, Quorums& quorums, bool is_ready) const {
  const Node& record = nodes_[node];
  Account& account = *quorums.account;
  if (record.credit < 0 || record.is_on_probation()) account.local_credit.erase(node);
  const double share = std::min(full_share(node, account), ceiling(node, account));
  quorums.pool.put(node, record, is_ready, share - record.share());
}

void Accounts::raise_ceiling(Handle node, Account& account) const {
  const double old = ceiling(node, account);
  account.ceilings[node] = std::clamp(full_share(node, account), old, kGrowthPerRound * old);
}

double Accounts::full_share(Handle node, const Account& account) const {
  const auto credit = account.local_credit.find(node);
  return nodes_[node].share() + (credit == account.local_credit.end() ? 0 : credit->second);
}

double Accounts::ceiling(Handle node, const Account& account) const {
  const auto own = account.ceilings.find(node);
  return own == account.ceilings.end() ? common_->ceilings.at(node) : own->second;
}

/// A task stays open until it ends, so answering at once or handing it back frees nothing. A node
/// gets the one task beyond its limit in only one account, or many small ones would lift the limit.
bool Accounts::may_open(Handle node, const Quorums& quorums) const {
  if (nodes_[node].credit <= -2 * kCreditPerDrop) return false;
  double room = open_limit(*quorums.account, quorums.pool.part_of(node));
  bool is_beyond_elsewhere = false;
  for (const Opened& each : opened_[node]) {
    if (each.account == quorums.account.get()) {
      room -= each.tasks;
    } else if (each.tasks > open_limit(*each.account, each.part)) {
      is_beyond_elsewhere = true;
    }
  }
  return room >= (is_beyond_elsewhere ? 1 : 0);
}

void Accounts::open(Handle node, const Quorums& quorums) {
  std::vector<Opened>& all = opened_[node];
  auto opened = std::ranges::find(all, quorums.account.get(), &Opened::account);
  if (opened == all.end()) opened = all.insert(opened, {.account = quorums.account.get()});
  opened->part = quorums.pool.part_of(node);
  ++opened->tasks;
  ++quorums.account->open;
}

void Accounts::close(Handle node, Account& account) {
  std::vector<Opened>& all = opened_[node];
  const auto opened = std::ranges::find(all, &account, &Opened::account);
  if (--opened->tasks == 0) all.erase(opened);
  adjust(account.open, -1);
  ++account.closed;
}

}  // namespace vcp::scheduler
