// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/check_record.hpp"

#include <algorithm>
#include <string>

#include "vcp/base/big_endian.hpp"

namespace vcp::model {

namespace {

void count_party(std::vector<std::uint64_t>& fingerprints, std::string_view name) {
  const std::uint64_t fingerprint = read_u64(sha256(name).view());
  const auto place = std::ranges::lower_bound(fingerprints, fingerprint);
  const bool is_new = place == fingerprints.end() || *place != fingerprint;
  if (is_new && fingerprints.size() < kMaxCountedParties) fingerprints.insert(place, fingerprint);
}

}  // namespace

void CheckpointHash::add(const Checkpoint& checkpoint) {
  std::string bytes(sha256.view());
  append_u64(bytes, checkpoint.gas);
  bytes += checkpoint.hash.view();
  sha256 = vcp::sha256(bytes);
  ++count;
}

void CheckRecord::note_votes(std::uint32_t votes) {
  fewest_votes = std::min(fewest_votes.value_or(votes), votes);
}

void CheckRecord::note_node(const NodeId& node, std::string_view owner) {
  count_party(nodes, node.value);
  count_party(owners, owner);
}

void CheckRecord::note_rerun(IntervalRange range) {
  const auto touches = [&range](const IntervalRange& other) {
    return other.first <= range.last + 1 && range.first <= other.last + 1;
  };
  for (const IntervalRange& other : rerun) {
    if (!touches(other)) continue;
    range = {.first = std::min(range.first, other.first), .last = std::max(range.last, other.last)};
  }
  std::erase_if(rerun, touches);
  rerun.insert(std::ranges::lower_bound(rerun, range.first, {}, &IntervalRange::first), range);
  if (rerun.size() <= kMaxRerunRanges) return;
  // The latest range stays, because it tells checkers whether the coordinator saw the ending.
  const auto dropped = rerun.end() - 2;
  rerun_omitted += dropped->last - dropped->first + 1;
  rerun.erase(dropped);
}

bool CheckRecord::is_all_rerun() const {
  return rerun.size() == 1 && rerun.front().first == 1 && rerun.front().last == verified.count + 1;
}

}  // namespace vcp::model
