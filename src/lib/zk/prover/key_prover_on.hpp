// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "field/glv.hpp"
#include "key_prover.hpp"
#include "msm.hpp"
#include "ntt.hpp"
#include "point_checks.hpp"
#include "resources.hpp"
#include "vcp/base/system/threads.hpp"

namespace vcp::zk {

/// Implements KeyProver for the instruction set `Isa`. It first computes a proof without
/// randomness,
///
///   A = α + Σ wᵢAᵢ,   B = β + Σ wᵢBᵢ,   C = Σ wᵢCᵢ + Σ hⱼHⱼ,
///
/// where hⱼ is a·b − c evaluated at σω^j, with σ² = ω. Here a, b and c are the lowest-degree
/// polynomials whose values at the powers of ω are Σ Aᵢwᵢ, Σ Bᵢwᵢ and their product. It returns
/// (A/r, r(B + sδ), C + sA), which hides the witness as well as Groth's blinding does, but needs no
/// second sum for B in G1. docs/internals/groth16.md has the argument.
template <class Isa>
class KeyProverOn final : public KeyProver {
 public:
  explicit KeyProverOn(const Zkey& key)
      : key_(key), domain_(static_cast<unsigned>(std::countr_zero(key.domain_size))) {}

  [[nodiscard]] Result<> check(unsigned threads, Random& random) const override {
    static constexpr const char* kOffCurve = "that is not on the curve";
    for (const auto& [section, points] : {std::pair(5, key_.a), std::pair(6, key_.b1),
                                          std::pair(8, key_.c), std::pair(9, key_.h)}) {
      if (!all_on_curve<F>(points, threads)) return wrong(section, kOffCurve);
    }
    if (!all_on_curve<E>(key_.b2, threads)) return wrong(7, kOffCurve);
    if (all_in_subgroup<E>(key_.b2, threads, random)) return {};
    return wrong(7, "outside the subgroup of order r");
  }

  [[nodiscard]] Proof prove(std::string_view witness, const Blinding& blinding, unsigned threads,
                            const std::stop_token& stop) const override {
    const auto sum = [&]<class Coordinate>(std::type_identity<Coordinate>, std::string_view points,
                                           std::string_view scalars) {
      if (stop.stop_requested()) throw Stopped();
      return Msm<Coordinate>(points, scalars).run(threads);
    };
    constexpr std::type_identity<F> in_g1;
    constexpr std::type_identity<E> in_g2;
    const auto sum_h = sum_of_h(witness, threads);
    const std::string_view secret = witness.substr((key_.public_signals + 1) * sizeof(Limbs));
    const auto sum_c = sum(in_g1, key_.c, secret);
    const auto sum_a = sum(in_g1, key_.a, witness);
    const auto sum_b = sum(in_g2, key_.b2, witness);

    const auto& [r, s] = blinding;
    const TwistPoint delta(key_.verifying.delta);
    const auto a = (sum_a + Point(key_.verifying.alpha)).affine();
    const auto b = (sum_b + TwistPoint(key_.verifying.beta) + multiply(s, delta)).affine();
    return {.a = to_public(multiply(r.inverse(), a).affine()),
            .b = to_public(multiply(r, b).affine()),
            .c = to_public((sum_c + sum_h + multiply(s, a)).affine())};
  }

 private:
  using F = Mont<BasePrime, Isa>;
  using E = Ext2<F>;
  using S = Mont<ScalarPrime, Isa>;
  using Point = Affine<F>;
  using TwistPoint = Affine<E>;

  [[nodiscard]] Jacobian<F> sum_of_h(std::string_view witness, unsigned threads) const {
    const SecretVector<S> h = evaluate_h(witness, threads);
    const std::string_view scalars(reinterpret_cast<const char*>(h.data()), h.size() * sizeof(S));
    return Msm<F>(key_.h, scalars).run(threads);
  }

  /// Returns the hⱼ, not in Montgomery form.
  [[nodiscard]] SecretVector<S> evaluate_h(std::string_view witness, unsigned threads) const {
    SecretVector<S> a(domain_.size(), S::zero());
    SecretVector<S> b(domain_.size(), S::zero());
    SecretVector<S> c(domain_.size());
    in_parallel(threads, threads, [&](unsigned, std::size_t i) {
      const std::size_t begin = domain_.size() * i / threads;
      const std::size_t end = domain_.size() * (i + 1) / threads;
      multiply_rows(witness, begin, end, a, b);
      for (std::size_t j = begin; j < end; ++j) c[j] = a[j] * b[j];
    });
    for (SecretVector<S>* values : {&a, &b, &c}) domain_.to_odd_coset(*values, threads);
    in_parallel(threads, threads, [&](unsigned, std::size_t i) {
      const S plain(Limbs{1, 0, 0, 0});
      const std::size_t end = domain_.size() * (i + 1) / threads;
      for (std::size_t j = domain_.size() * i / threads; j < end; ++j) {
        a[j] = (a[j] * b[j] - c[j]) * plain;
      }
    });
    return a;
  }

  /// Multiplies rows [begin, end) of A and B by the witness. Indices are checked again here,
  /// because another process could have modified the mapped file.
  void multiply_rows(std::string_view witness, std::size_t begin, std::size_t end, std::span<S> a,
                     std::span<S> b) const {
    for (std::size_t i = 0; i < key_.coefficient_count(); ++i) {
      const Coefficient entry = key_.coefficient(i);
      if (entry.constraint < begin || entry.constraint >= end || entry.wire >= key_.wires) continue;
      S& sum = (entry.matrix == 0 ? a : b)[entry.constraint];
      sum = sum + S(entry.value) * S(unpack<Limbs>(witness, entry.wire));
    }
  }

  static Result<> wrong(int section, const std::string& what) {
    return fail(Code::invalid, "section " + std::to_string(section) + " has a point " + what);
  }

  Zkey key_;
  Domain<S> domain_;
};

}  // namespace vcp::zk
