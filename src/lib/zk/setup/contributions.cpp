// SPDX-License-Identifier: Apache-2.0
#include "contributions.hpp"

#include "field/ratio.hpp"
#include "vcp/base/hash.hpp"

namespace vcp::zk {

namespace {

constexpr unsigned kMaxLogBeaconHashes = 26;

void add_contribution(Transcript& transcript, const Contribution& contribution) {
  transcript.add(contribution.delta);
  transcript.add(contribution.s);
  transcript.add(contribution.sx);
  transcript.add(contribution.spx);
  transcript.add(contribution.transcript);
}

/// Returns true if `next` proves that its author multiplied `delta` by a factor that they knew.
bool follows(const Contribution& next, const G1& delta, const Transcript& before) {
  if (!on_curve(next.delta) || !on_curve(next.s) || !on_curve(next.sx)) return false;
  if (!in_subgroup(next.spx)) return false;
  if (next.transcript != transcript_of(before, next.s, next.sx)) return false;
  const G2 sp = point_from(next.transcript);
  return same_ratio(next.s, next.sx, sp, next.spx) && same_ratio(delta, next.delta, sp, next.spx);
}

bool is_derived_from(const Contribution& contribution, const Beacon& beacon) {
  Digest digest = sha256(beacon.value);
  for (std::uint64_t i = 1; i < std::uint64_t{1} << beacon.log_iterations; ++i) {
    digest = sha256(digest.view());
  }
  const auto [x, s] = beacon_secret_from(digest.view());
  return contribution.s == s && contribution.sx == x * s;
}

}  // namespace

std::string hash_of(const Contribution& contribution) {
  Transcript transcript;
  add_contribution(transcript, contribution);
  return transcript.digest();
}

std::string transcript_of(const Transcript& before, const G1& s, const G1& sx) {
  Transcript transcript = before;
  transcript.add(s);
  transcript.add(sx);
  return transcript.digest();
}

Result<Transcript> check_contributions(const Contributions& contributions, const G1& delta) {
  Transcript transcript;
  transcript.add(contributions.circuit);
  G1 last = G1::generator();
  for (std::size_t i = 0; i < contributions.list.size(); ++i) {
    const Contribution& next = contributions.list[i];
    if (!follows(next, last, transcript)) {
      return fail(Code::invalid,
                  "contribution " + std::to_string(i + 1) +
                      " of the key does not follow from the previous state of the key");
    }
    add_contribution(transcript, next);
    last = next.delta;
  }
  if (last != delta) {
    return fail(Code::invalid, "delta of the key does not match its contributions");
  }
  return transcript;
}

Result<> check_beacons(const Contributions& contributions) {
  std::uint64_t hashes_left = std::uint64_t{1} << kMaxLogBeaconHashes;
  for (std::size_t i = 0; i < contributions.list.size(); ++i) {
    const Contribution& next = contributions.list[i];
    if (!next.beacon) continue;
    const std::string subject = "contribution " + std::to_string(i + 1) + " of the key";
    const unsigned exponent = next.beacon->log_iterations;
    if (exponent > kMaxLogBeaconHashes || std::uint64_t{1} << exponent > hashes_left) {
      return fail(Code::too_large, subject + " is a beacon of 2^" + std::to_string(exponent) +
                                       " hashes, but at most 2^" +
                                       std::to_string(kMaxLogBeaconHashes) +
                                       " are recomputed for a key: use snarkjs zkey verify");
    }
    hashes_left -= std::uint64_t{1} << exponent;
    if (!is_derived_from(next, *next.beacon)) {
      return fail(Code::invalid, subject + " was not derived from the beacon that it names");
    }
  }
  return {};
}

}  // namespace vcp::zk
