// SPDX-License-Identifier: Apache-2.0
// Checks a finished key against its circuit and powers of tau.
#include <algorithm>
#include <utility>

#include "contributions.hpp"
#include "first_key.hpp"
#include "prover/key_prover.hpp"
#include "prover/resources.hpp"
#include "vcp/base/try.hpp"

namespace vcp::zk {

namespace {

/// Compares the parts of a key that no contribution changes.
Result<> check_fixed_parts(const Zkey& first, const Zkey& key) {
  if (key.wires != first.wires || key.public_signals != first.public_signals ||
      key.domain_size != first.domain_size || key.coefficients != first.coefficients) {
    return fail(Code::invalid, "the key was made for another circuit");
  }
  if (key.verifying.alpha != first.verifying.alpha || key.beta != first.beta ||
      key.verifying.beta != first.verifying.beta) {
    return fail(Code::invalid, "the key was made from other powers of tau");
  }
  if (key.verifying.gamma != first.verifying.gamma || key.verifying.ic != first.verifying.ic ||
      key.a != first.a || key.b1 != first.b1 || key.b2 != first.b2) {
    return fail(Code::invalid, "the key was made for another circuit, or was altered");
  }
  return {};
}

/// Checks that the contributions, and nothing else, lead from the first key to this one.
Result<> check_derivation(const Zkey& first, const Zkey& key, const Contributions& contributions,
                          unsigned threads, Random& random) {
  VCP_TRY(check_fixed_parts(first, key));
  VCP_TRY(prepare(key.verifying));
  VCP_TRY(check_key(key, *make_key_prover(key), threads, random));
  if (!make_setup_arithmetic()->is_divided_by_delta(first, key, threads, random)) {
    return fail(Code::invalid, "the key was made for another circuit, or was altered");
  }
  VCP_TRY(check_contributions(contributions, key.delta));
  const auto is_beacon = [](const Contribution& each) { return each.beacon.has_value(); };
  if (std::ranges::all_of(contributions.list, is_beacon)) {
    return fail(Code::invalid,
                "all contributions to the key are beacons, whose secrets are public, so anybody "
                "can forge proofs");
  }
  return check_beacons(contributions);
}

Result<KeyReport> report_on(const Qap& qap, std::string_view ptau, const Zkey& key,
                            const Contributions& contributions, unsigned threads, Random& random) {
  VCP_TRY_ASSIGN(const auto tau, read_powers_for(qap, qap.power_for_key(), ptau));
  VCP_TRY_ASSIGN(const auto points, derive_points(qap, tau, threads, random));
  const NewKey made = make_first_key(qap, points);
  VCP_TRY_ASSIGN(const auto first, read_zkey(made.zkey));
  if (Result<> derived = check_derivation(first, key, contributions, threads, random); !derived) {
    if (derived.error().code != Code::invalid) return std::unexpected(std::move(derived.error()));
    return KeyReport{.flaw = std::move(derived.error().message)};
  }
  KeyReport report;
  if (tau.power >= qap.power_for_hash()) {
    if (contributions.circuit != made.hash) {
      return KeyReport{.flaw = "the contributions were made for a key with another circuit hash"};
    }
    report.circuit_hash = made.hash;
  }
  for (const Contribution& each : contributions.list) {
    report.contributions.push_back(
        {.name = each.name, .hash = hash_of(each), .beacon = each.beacon});
  }
  return report;
}

}  // namespace

Result<KeyReport> verify_key(const KeyFiles& files, unsigned threads, Random& random) {
  return with_resources([&]() -> Result<KeyReport> {
    VCP_TRY_ASSIGN(const auto qap, read_qap(files.r1cs));
    const auto key = read_zkey(files.zkey);
    if (!key) return fail(key.error().code, "the key: " + key.error().message);
    const auto contributions = read_contributions(files.zkey);
    if (!contributions) {
      return fail(contributions.error().code, "the key: " + contributions.error().message);
    }
    if (is_development(key->verifying)) {
      return KeyReport{.flaw = "it is an unsafe development key: anyone can forge its proofs"};
    }
    return report_on(qap, files.ptau, *key, *contributions, threads, random);
  });
}

}  // namespace vcp::zk
