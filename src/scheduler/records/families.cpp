// SPDX-License-Identifier: Apache-2.0
#include "families.hpp"

#include <algorithm>
#include <ranges>

#include "vcp/model/served_offences.hpp"

namespace vcp::scheduler {

void Families::Family::note_offender(const Node& node) {
  had_offender = true;
  served = std::max(served, model::lasting_offences(node));
}

void Families::Family::add(Handle handle, Standing standing) {
  nodes.emplace(handle, standing);
  debts.insert(standing.debt);
  offences.insert(standing.offences);
}

void Families::Family::remove(Handle handle) {
  const auto known = nodes.extract(handle);
  if (known.empty()) return;
  debts.erase(debts.find(known.mapped().debt));
  offences.erase(offences.find(known.mapped().offences));
}

Families::Standing Families::standing_of(const Node& node) {
  return {.debt = node.credit < 0 ? -node.credit : 0,
          .offences = node.is_on_probation() ? node.offences() : 0};
}

const Families::Family* Families::find(const TokenId& credential) const {
  const auto found = families_.find(credential);
  return found == families_.end() ? nullptr : &found->second;
}

void Families::put(Handle handle, const Node& node) {
  const std::optional<TokenId>& credential = node.registration.credential();
  if (!credential) return;
  Family& family = families_[*credential];
  if (node.contradicted() > 0) family.note_offender(node);
  const Standing standing = standing_of(node);
  const auto known = family.nodes.find(handle);
  if (known != family.nodes.end() && known->second == standing) return;
  family.remove(handle);
  family.add(handle, standing);
}

void Families::erase(Handle handle, const Node& node) {
  const std::optional<TokenId>& credential = node.registration.credential();
  if (!credential) return;
  Family& family = families_.at(*credential);
  family.remove(handle);
  if (node.registration.ephemeral) {
    family.left_behind.debt = std::max(family.left_behind.debt, standing_of(node).debt);
  }
  if (family.is_blank()) families_.erase(*credential);
}

void Families::remember_offender(const Node& node) {
  const std::optional<TokenId>& credential = node.registration.credential();
  if (!credential) return;
  Family& family = families_[*credential];
  family.note_offender(node);
  family.left_behind.offences = std::max(family.left_behind.offences, standing_of(node).offences);
}

void Families::halve_debts() {
  for (auto& [credential, family] : families_) family.left_behind.debt /= 2;
  std::erase_if(families_, [](const auto& each) { return each.second.is_blank(); });
}

void Families::pass_on_standing(Node& fresh) const {
  const std::optional<TokenId>& credential = fresh.registration.credential();
  const Family* const family = credential ? find(*credential) : nullptr;
  if (family == nullptr) return;
  Standing worst = family->left_behind;
  if (!family->nodes.empty()) {
    worst.debt = std::max(worst.debt, *family->debts.rbegin());
    worst.offences = std::max(worst.offences, *family->offences.rbegin());
  }
  fresh.credit = -worst.debt;
  fresh.shared_offences = worst.offences;
}

void Families::pass_on_served_offences(Node& caught) const {
  const std::optional<TokenId>& credential = caught.registration.credential();
  const Family* const family = credential ? find(*credential) : nullptr;
  // The node's own and shared offences may be among the served ones, and must not count twice.
  if (family == nullptr || family->served <= caught.offences() + caught.served_offences) return;
  caught.served_offences = family->served - caught.offences();
}

std::uint64_t Families::size_of(const TokenId& credential) const {
  const Family* const family = find(credential);
  return family == nullptr ? 0 : family->nodes.size();
}

std::vector<Handle> Families::nodes_of(const TokenId& credential) const {
  const Family* const family = find(credential);
  if (family == nullptr) return {};
  const auto handles = family->nodes | std::views::keys;
  return {handles.begin(), handles.end()};
}

bool Families::had_offender(const TokenId& credential) const {
  const Family* const family = find(credential);
  return family != nullptr && family->had_offender;
}

}  // namespace vcp::scheduler
