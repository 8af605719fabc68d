// SPDX-License-Identifier: Apache-2.0
// The part of Nodes that keeps their results, offences and credit.
#include <algorithm>
#include <utility>

#include "nodes.hpp"

namespace vcp::scheduler {
namespace {

/// The cooldown for each lease that a node hands back after it has run out of credits.
constexpr Duration kCooldown{2'000};
constexpr Duration kMaxCooldown{60'000};

/// At the lower bound, a node has 1/64 of its share.
constexpr std::int32_t kMinCredit = -6 * kCreditPerDrop;
constexpr std::int32_t kMaxCredit = 1'000'000;

}  // namespace

void Nodes::note_result(Handle node, bool trial) {
  Entry& entry = *by_handle_[node];
  Node& record = edit(entry, true);
  record.consecutive_errors = 0;
  if (trial) record.safe_mode = false;
  const std::uint32_t most = kInitialHandBackCredits + 2 * record.registration.slots;
  entry.hand_back_credits = std::min(entry.hand_back_credits + 1, most);
}

/// Charges a node for handing back a lease. There are legitimate reasons to do so occasionally: the
/// owner's schedule, a shutdown or a full disk. But if it were free, a node could skip tasks until
/// it got one that is not verified. So each result earns one credit and each hand-back costs two.
/// A node without credits gets a cooldown, which is harmless if it does not want work anyway.
void Nodes::note_hand_back(Handle node) {
  Entry& entry = *by_handle_[node];
  if (entry.hand_back_credits >= 2) {
    entry.hand_back_credits -= 2;
    return;
  }
  const Time now = clock_.now();
  const Time from = entry.record->in_cooldown ? entry.cooldown_until : now;
  set_cooldown(entry, std::max(from, std::min(from + kCooldown, now + kMaxCooldown)));
}

void Nodes::note_accepted(const Lease& lease, bool confirmed) {
  const std::optional<Handle> node = find_holder(lease);
  if (!node) return;
  Node& record = edit(*by_handle_[*node], true);
  ++record.completed;
  if (!confirmed) return;
  ++record.valid_in_a_row;
  if (record.offences() > 0) families_.put(*node, record);
}

/// A node that was caught itself has to complete whole tasks, or it could lie again much sooner.
void Nodes::note_confirmed_stretch(const Lease& lease) {
  const std::optional<Handle> node = find_holder(lease);
  if (!node || !(*this)[*node].is_on_probation() || (*this)[*node].contradicted() > 0) return;
  Node& record = edit(*by_handle_[*node], true);
  ++record.confirmed_stretches;
  families_.put(*node, record);
}

void Nodes::note_offence(const Lease& lease, Offence offence) {
  if (const std::optional<Handle> node = find_holder(lease)) {
    Node& record = edit(*by_handle_[*node], true);
    charge(record, std::move(offence));
    families_.put(*node, record);
  } else if (lease.holder) {
    Node gone = stand_in_for(lease);
    gone.registration.ephemeral = true;  // Only such nodes leave a holder in their leases.
    charge(gone, std::move(offence));
    keep_offender(std::move(gone));
  }
}

void Nodes::note_offence_of_departed(Node last, Offence offence) {
  charge(last, std::move(offence));
  last.caught_at = last.last_seen;  // Any later lease under this name belongs to another node.
  keep_offender(std::move(last));
}

void Nodes::charge(Node& record, Offence offence) {
  families_.pass_on_served_offences(record);
  ++(offence.is_doubt ? record.doubted : record.disputed);
  if (!offence.is_doubt) ++record.failed;
  record.valid_in_a_row = record.confirmed_stretches = 0;
  record.credit = std::min(record.credit, 0);
  record.caught_at = clock_.wall_clock();
  offence.shared_with = share_offences(record);
  offence.registered_at = record.registered_at;
  offences_.push_back(std::move(offence));
}

void Nodes::keep_offender(Node gone) {
  remember_offender(gone);
  removed_offenders_.push_back(std::make_shared<const Node>(std::move(gone)));
}

/// Returns how many other nodes have taken over the offences.
std::uint64_t Nodes::share_offences(const Node& offender) {
  const std::optional<TokenId>& credential = offender.registration.credential();
  if (!credential) return 0;
  std::uint64_t siblings = 0;
  for (const Handle node : families_.nodes_of(*credential)) {
    const Node& sibling = (*this)[node];
    if (sibling.valid_in_a_row > 0 || sibling.offences() >= offender.offences()) continue;
    Node& record = edit(*by_handle_[node], true);
    const std::uint64_t added = offender.offences() - record.offences();
    record.shared_offences += added;
    record.served_offences -= std::min(record.served_offences, added);  // None counts twice.
    families_.put(node, record);
    ++siblings;
  }
  return siblings;
}

void Nodes::add_credit(Handle node, std::int32_t amount) {
  Node& record = edit(*by_handle_[node], false);
  record.credit = std::clamp(record.credit + amount, kMinCredit, kMaxCredit);
  families_.put(node, record);
}

void Nodes::halve_credit(bool only_debts) {
  families_.halve_debts();
  for (const Entry* const entry : by_handle_) {
    const std::int32_t credit = entry == nullptr ? 0 : entry->record->credit;
    if (credit < 0 || (credit > 0 && !only_debts)) add_credit(entry->handle, credit / 2 - credit);
  }
}

void Nodes::note_failure(const NodeId& id) {
  if (Entry* const entry = find_entry(id)) ++edit(*entry, true).failed;
}

void Nodes::note_error(const NodeId& id) {
  Entry* const entry = find_entry(id);
  if (entry == nullptr) return;
  Node& record = edit(*entry, true);
  ++record.consecutive_errors;
  if (record.consecutive_errors >= record.registration.safety_policy.max_consecutive_errors) {
    record.safe_mode = true;
  }
}

}  // namespace vcp::scheduler
