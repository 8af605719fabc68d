// SPDX-License-Identifier: Apache-2.0
#include "vcp/zk/groth16.hpp"

#include <string>
#include <utility>

#include "development_secret.hpp"
#include "field/adx.hpp"
#include "field/lanes.hpp"
#include "vcp/base/try.hpp"
#include "verifier.hpp"

namespace vcp::zk {

namespace {

std::shared_ptr<const Verifier> make_verifier(const VerifyingKey& key, std::span<const G2> second) {
#if defined(__x86_64__)
  if (Adx::available()) return make_adx_verifier(key, second, Lanes::available());
#endif
  return make_portable_verifier(key, second);
}

Result<> check_g1(std::string name, const G1& point) {
  if (!on_curve(point)) return fail(Code::invalid, name + " of the key is not on the curve");
  return {};
}

Result<> check_inputs(const std::vector<G1>& ic) {
  if (ic.empty()) return fail(Code::invalid, "the key has no IC points");
  if (ic.size() > kMaxPublicSignals + 1) {
    return fail(Code::too_large,
                "the key has more than " + std::to_string(kMaxPublicSignals) + " public signals");
  }
  if (ic.front().infinity) return fail(Code::invalid, "IC[0] of the key is infinity");
  for (std::size_t i = 0; i < ic.size(); ++i) {
    VCP_TRY(check_g1("IC[" + std::to_string(i) + "]", ic[i]));
  }
  return {};
}

/// Rejects keys whose γ or δ would let anyone forge proofs.
Result<> check_forgeable(const VerifyingKey& key) {
  if (key.delta == G2::generator()) {
    return fail(Code::invalid,
                "nobody has contributed to the key, so anybody can forge proofs: make it safe with "
                "vcp circuits contribute or snarkjs zkey contribute");
  }
  if (key.gamma == key.delta || key.gamma == -key.delta) {
    return fail(Code::invalid,
                "gamma and delta of the key are equal up to sign: anybody can forge proofs");
  }
  return {};
}

Result<> check(const VerifyingKey& key) {
  if (key.alpha.infinity) return fail(Code::invalid, "alpha of the key is infinity");
  VCP_TRY(check_g1("alpha", key.alpha));
  VCP_TRY(check_g2("beta", key.beta));
  VCP_TRY(check_g2("gamma", key.gamma));
  VCP_TRY(check_g2("delta", key.delta));
  VCP_TRY(check_forgeable(key));
  return check_inputs(key.ic);
}

}  // namespace

Result<> check_g2(const std::string& name, const G2& point) {
  if (point.infinity) return fail(Code::invalid, name + " of the key is infinity");
  if (!on_curve(point)) return fail(Code::invalid, name + " of the key is not on the curve");
  if (!in_subgroup(point)) {
    return fail(Code::invalid, name + " of the key is outside the subgroup of order r");
  }
  return {};
}

bool is_development(const VerifyingKey& key) {
  static const G1 alpha = development_secret("alpha") * G1::generator();
  return key.alpha == alpha;
}

std::string_view to_string(Verdict verdict) {
  switch (verdict) {
    case Verdict::valid:
      return "the proof holds for these public signals";
    case Verdict::signal_count:
      return "the key expects a different number of public signals";
    case Verdict::infinity:
      return "a point of the proof is infinity";
    case Verdict::a_off_curve:
      return "A of the proof is not on the curve";
    case Verdict::b_off_curve:
      return "B of the proof is not on the curve";
    case Verdict::c_off_curve:
      return "C of the proof is not on the curve";
    case Verdict::b_outside_subgroup:
      return "B of the proof is outside the subgroup of order r";
    case Verdict::equation_fails:
      return "the proof does not hold for these public signals";
  }
  std::unreachable();
}

std::size_t PreparedKey::public_signals() const { return verifier_->public_signals(); }

Result<PreparedKey> prepare_extended(const VerifyingKey& key, std::span<const G2> second) {
  VCP_TRY(check(key));
  return PreparedKey(make_verifier(key, second));
}

Result<PreparedKey> prepare(const VerifyingKey& key) { return prepare_extended(key, {}); }

Verdict verify(const PreparedKey& key, const Proof& proof, std::span<const Fr> signals) {
  return key.verifier().verify({.proof = &proof, .signals = signals});
}

std::vector<Verdict> verify_batch(const PreparedKey& key, std::span<const Claim> claims,
                                  Random& random) {
  std::vector<ExtendedClaim> plain;
  plain.reserve(claims.size());
  for (const auto& [proof, signals] : claims) plain.push_back({.proof = proof, .signals = signals});
  return key.verifier().verify_batch(plain, random);
}

}  // namespace vcp::zk
