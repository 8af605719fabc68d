// SPDX-License-Identifier: Apache-2.0
// Verifies presentations, and explains the invalid ones.
#include <algorithm>

#include "circuit_state.hpp"
#include "vcp/zk/circuit.hpp"

namespace vcp::zk {
namespace {

Outcome outcome_of(Verdict verdict) {
  if (verdict == Verdict::valid) return {.valid = true, .reason = {}};
  return {.valid = false, .reason = std::string(to_string(verdict))};
}

bool is_flawed(const Presentation& presentation) { return !presentation.flaw.empty(); }

ExtendedClaim claim_of(const Presentation& presentation) {
  if (presentation.committed) return presentation.committed->hashed.claim(presentation.proof);
  return {.proof = &presentation.proof, .signals = presentation.signals};
}

/// Returns advice if the proof would hold with another hash than the key's. It stays invalid.
std::string name_other_hash(const Presentation& presentation) {
  const Presentation::Committed& committed = *presentation.committed;
  const Circuit::State& key = committed.circuit.state();
  for (std::size_t i = 0; i < names_of(key.hash).size(); ++i) {
    const auto hash = static_cast<HashToField>(i);
    if (hash == key.hash) continue;
    const HashedCommitments hashed =
        hash_commitments(key.commitments, hash, committed.commitments, presentation.signals);
    if (presentation.key->verifier().verify(hashed.claim(presentation.proof)) != Verdict::valid)
      continue;
    return "the proof was made with the hash " + json::quote(to_string(hash)) +
           ", but the key's is " + json::quote(to_string(key.hash)) +
           ": choose it with the key, by hash_to_field or --hash-to-field";
  }
  return {};
}

/// A hash that is not supported cannot be told from a false proof, so the reason names both.
std::string suspect_hash(const Presentation& presentation) {
  return "; the cause may also be the key's hash for commitments, " +
         json::quote(to_string(presentation.committed->circuit.state().hash)) +
         ", if the prover used one that is not supported, such as that for recursion";
}

/// Adds advice on the hash to the outcome of an invalid proof with commitments, and advice to that
/// of an invalid receipt if it holds under the other decoding.
Outcome explain(const Presentation& presentation, Outcome outcome) {
  if (!outcome.valid && presentation.committed) {
    if (auto advice = name_other_hash(presentation); !advice.empty()) {
      outcome.reason = advice;
    } else if (outcome.reason == to_string(Verdict::equation_fails)) {
      outcome.reason += suspect_hash(presentation);
    }
  }
  if (outcome.valid || !presentation.alternative) return outcome;
  const auto& [other, advice] = *presentation.alternative;
  if (!verify(other).valid) return outcome;
  return {.valid = false, .reason = advice.pointer + ": " + advice.detail, .misread = advice};
}

/// The presentations that have no flaw and share one key.
struct KeyGroup {
  PreparedKey key;
  std::vector<std::size_t> members;
  std::vector<ExtendedClaim> claims;
};

std::vector<KeyGroup> group_by_key(std::span<const Presentation> presentations) {
  std::vector<KeyGroup> groups;
  for (std::size_t i = 0; i < presentations.size(); ++i) {
    if (is_flawed(presentations[i])) continue;
    const PreparedKey& key = *presentations[i].key;
    auto group = std::ranges::find_if(
        groups, [&](const KeyGroup& known) { return &known.key.verifier() == &key.verifier(); });
    if (group == groups.end()) {
      group = groups.insert(group, KeyGroup{.key = key, .members = {}, .claims = {}});
    }
    group->members.push_back(i);
    group->claims.push_back(claim_of(presentations[i]));
  }
  return groups;
}

}  // namespace

Outcome verify(const Presentation& presentation) {
  if (is_flawed(presentation)) return {.valid = false, .reason = presentation.flaw};
  const Verdict verdict = presentation.key->verifier().verify(claim_of(presentation));
  return explain(presentation, outcome_of(verdict));
}

std::vector<Outcome> verify_batch(std::span<const Presentation> presentations, Random& random) {
  std::vector<Outcome> outcomes(presentations.size());
  for (std::size_t i = 0; i < presentations.size(); ++i) {
    outcomes[i].reason = presentations[i].flaw;
    outcomes[i].is_unreadable = presentations[i].is_unreadable;
  }
  for (const KeyGroup& group : group_by_key(presentations)) {
    const auto verdicts = group.key.verifier().verify_batch(group.claims, random);
    for (std::size_t i = 0; i < verdicts.size(); ++i) {
      const std::size_t at = group.members[i];
      outcomes[at] = explain(presentations[at], outcome_of(verdicts[i]));
    }
  }
  return outcomes;
}

}  // namespace vcp::zk
