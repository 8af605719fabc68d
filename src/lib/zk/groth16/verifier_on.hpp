// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>

#include "field/glv.hpp"
#include "field/multiexp.hpp"
#include "field/pairing.hpp"
#include "side_by_side.hpp"
#include "vcp/base/check.hpp"
#include "verifier.hpp"

namespace vcp::zk {

/// Implements Verifier with the arithmetic of the instruction set `Isa` inlined.
template <class Isa>
class VerifierOn final : public Verifier {
 public:
  /// If `by_eight` is null, batches are verified without SIMD.
  VerifierOn(const VerifyingKey& key, std::span<const G2> second, BatchMillerLoops* by_eight)
      : by_eight_(by_eight),
        filler_{.a = key.alpha, .b = key.beta, .c = {}},
        alpha_beta_(pairing(Point(key.alpha), TwistAffine(key.beta))),
        beta_(TwistAffine(key.beta)),
        gamma_(TwistAffine(key.gamma)),
        delta_(TwistAffine(key.delta)) {
    std::vector<Point> bases(key.ic.begin(), key.ic.end());
    bases.emplace_back(key.alpha);
    bases_ = odd_multiples(std::span<const Point>(bases), kTableWidth);
    for (const G2& point : second) second_.emplace_back(TwistAffine(point));
  }

  [[nodiscard]] std::size_t public_signals() const override { return bases_.size() - 2; }

  [[nodiscard]] Verdict verify(const ExtendedClaim& claim) const override {
    const Verdict verdict = inspect(claim);
    if (verdict != Verdict::valid) return verdict;
    const Proof& proof = *claim.proof;
    Jacobian<F> input = input_sum(claim.signals);
    if (claim.extension != nullptr) input = input + Point(claim.extension->input);
    MillerLoop<F> loop;
    loop.add(Point(proof.a), TwistAffine(proof.b));
    const std::array<FixedTerm, 2> terms = {
        {{-input, &gamma_}, {-Jacobian<F>::of(Point(proof.c)), &delta_}}};
    add_fixed(loop, terms);
    const Ext12<F> f = loop.run();
    if (!loop.in_subgroup(0)) return Verdict::b_outside_subgroup;
    const bool holds = final_exponentiation(f) == alpha_beta_ && second_equation_holds(claim);
    return holds ? Verdict::valid : Verdict::equation_fails;
  }

  [[nodiscard]] std::vector<Verdict> verify_batch(std::span<const ExtendedClaim> claims,
                                                  Random& random) const override {
    std::vector<Verdict> verdicts;
    std::vector<std::size_t> well_formed;
    for (const ExtendedClaim& claim : claims) {
      verdicts.push_back(inspect(claim));
      if (verdicts.back() == Verdict::valid) well_formed.push_back(verdicts.size() - 1);
    }
    verify_subset(claims, well_formed, verdicts, random);
    return verdicts;
  }

 private:
  using F = Mont<BasePrime, Isa>;
  using S = Mont<ScalarPrime, Isa>;
  using Point = Affine<F>;
  using TwistAffine = Affine<Ext2<F>>;

  /// The window widths of the tables of odd multiples, for the key's points and for a proof's A.
  static constexpr unsigned kTableWidth = 7;
  static constexpr unsigned kProofTableWidth = 5;
  /// Smaller batches are verified one proof at a time.
  static constexpr std::size_t kMinBatchSize = 2;
  /// Smaller batches are faster without `by_eight_`.
  static constexpr std::size_t kMinBatchSizeForLanes = 4;

  struct FixedTerm {
    Jacobian<F> p;
    const FixedLines<F>* lines;
  };

  static S scalar(const Weight& r) {
    static constexpr Limbs kLambda =
        to_montgomery<ScalarPrime>(hex("b3c4d79d41a917585bfc41088d8daaa78b17ea66b99c90dd"));
    const auto small = [](std::uint64_t word) {
      return S(Limbs{word, 0, 0, 0}) * S(ScalarPrime::kR2);
    };
    return small(r.a) + small(r.b) * S(kLambda);
  }

  static Ext12<F> pairing(const Point& p, const TwistAffine& q) {
    MillerLoop<F> loop;
    loop.add(p, q);
    return final_exponentiation(loop.run());
  }

  /// Runs all checks that need no pairing.
  [[nodiscard]] Verdict inspect(const ExtendedClaim& claim) const {
    VCP_CHECK((claim.extension == nullptr ? 0 : claim.extension->terms.size()) == second_.size());
    const Proof& proof = *claim.proof;
    if (claim.signals.size() != public_signals()) return Verdict::signal_count;
    if (proof.a.infinity || proof.b.infinity || proof.c.infinity) return Verdict::infinity;
    if (!zk::on_curve(Point(proof.a))) return Verdict::a_off_curve;
    if (!zk::on_curve(TwistAffine(proof.b))) return Verdict::b_off_curve;
    if (!zk::on_curve(Point(proof.c))) return Verdict::c_off_curve;
    return Verdict::valid;
  }

  /// Returns IC₀ + Σ sᵢ·ICᵢ₊₁.
  [[nodiscard]] Jacobian<F> input_sum(std::span<const Fr> signals) const {
    std::vector<Split> scalars;
    scalars.reserve(signals.size() + 1);
    scalars.push_back(split({1, 0, 0, 0}));
    for (const auto& signal : signals) scalars.push_back(split(signal.value()));
    return straus(std::span(bases_).first(scalars.size()), std::span<const Split>(scalars),
                  kTableWidth);
  }

  [[nodiscard]] bool second_equation_holds(const ExtendedClaim& claim) const {
    if (claim.extension == nullptr) return true;
    std::vector<FixedTerm> terms;
    terms.reserve(second_.size());
    for (std::size_t j = 0; j < second_.size(); ++j) {
      terms.push_back({Jacobian<F>::of(Point(claim.extension->terms[j])), &second_[j]});
    }
    MillerLoop<F> loop;
    add_fixed(loop, terms);
    return final_exponentiation(loop.run()) == Ext12<F>::one();
  }

  /// Adds `terms` to the loop, using a single inversion. Skips infinity, whose pairing is one.
  static void add_fixed(MillerLoop<F>& loop, std::span<const FixedTerm> terms) {
    std::vector<F> inverses;
    for (const auto& term : terms) {
      inverses.push_back(term.p.is_infinity() ? F::zero() : term.p.y);
    }
    invert_all(std::span(inverses));
    for (std::size_t i = 0; i < terms.size(); ++i) {
      if (terms[i].p.is_infinity()) continue;
      loop.add(ScaledPoint<F>::of(terms[i].p, inverses[i]), *terms[i].lines);
    }
  }

  /// Sets the verdicts of the claims with the indices in `numbers`. All are valid if their
  /// combination holds; otherwise each half is verified recursively.
  void verify_subset(std::span<const ExtendedClaim> claims, std::span<const std::size_t> numbers,
                     std::span<Verdict> verdicts, Random& random) const {
    if (numbers.size() < kMinBatchSize) {
      for (const std::size_t n : numbers) verdicts[n] = verify(claims[n]);
      return;
    }
    if (combination_holds(claims, numbers, random)) return;
    const std::size_t half = numbers.size() / 2;
    verify_subset(claims, numbers.first(half), verdicts, random);
    verify_subset(claims, numbers.subspan(half), verdicts, random);
  }

  /// Returns true if every Bᵢ has order r and, for random rᵢ,
  /// Π e(rᵢAᵢ, Bᵢ) = e(Σrᵢ·α, β) · e(Σrᵢ·Lᵢ, γ) · e(Σrᵢ·Cᵢ, δ),
  /// where Lᵢ is the input sum of claim i. The left side may be padded with pairs (rᵢα, β), whose
  /// extra rᵢ are then included in the first sum on the right. Second equations join the product.
  [[nodiscard]] bool combination_holds(std::span<const ExtendedClaim> claims,
                                       std::span<const std::size_t> numbers, Random& random) const {
    const bool eights = by_eight_ != nullptr && numbers.size() >= kMinBatchSizeForLanes;
    const std::vector<Weight> r =
        draw(eights ? (numbers.size() + 7) / 8 * 8 : numbers.size(), random);
    const auto f = eights ? product_by_eight(claims, numbers, r) : product(claims, numbers, r);
    if (!f) return false;
    const std::vector<Split> sums = combined_scalars(claims, numbers, r);
    const std::size_t inputs = sums.size() - 1;
    const auto tables = std::span(bases_);
    const auto scalars = std::span<const Split>(sums);
    Jacobian<F> input = straus(tables.first(inputs), scalars.first(inputs), kTableWidth);
    std::vector<FixedTerm> terms;
    if (!second_.empty()) {
      input =
          input + combined(numbers, r, [&](std::size_t n) { return claims[n].extension->input; });
      terms = combined_second_equations(claims, numbers, random);
    }
    terms.push_back({-input, &gamma_});
    terms.push_back(
        {-combined(numbers, r, [&](std::size_t n) { return claims[n].proof->c; }), &delta_});
    terms.push_back({-straus(tables.last(1), scalars.last(1), kTableWidth), &beta_});
    MillerLoop<F> loop;
    add_fixed(loop, terms);
    return final_exponentiation(*f * loop.run()) == Ext12<F>::one();
  }

  /// Draws new weights, because with the rᵢ, the errors of a proof's two equations could cancel.
  [[nodiscard]] std::vector<FixedTerm> combined_second_equations(
      std::span<const ExtendedClaim> claims, std::span<const std::size_t> numbers,
      Random& random) const {
    const std::vector<Weight> weights = draw(numbers.size(), random);
    std::vector<FixedTerm> terms;
    for (std::size_t j = 0; j < second_.size(); ++j) {
      const auto term = [&](std::size_t n) { return claims[n].extension->terms[j]; };
      terms.push_back({combined(numbers, weights, term), &second_[j]});
    }
    return terms;
  }

  static std::vector<Weight> draw(std::size_t count, Random& random) {
    std::vector<Weight> r(count);
    random.fill(std::as_writable_bytes(std::span(r)));
    for (auto& weight : r) weight.a |= std::uint64_t{1} << 63;
    return r;
  }

  /// Returns the product of the Miller loops of (rᵢAᵢ, Bᵢ), or nullopt if some Bᵢ does not have
  /// order r.
  static std::optional<Ext12<F>> product(std::span<const ExtendedClaim> claims,
                                         std::span<const std::size_t> numbers,
                                         std::span<const Weight> r) {
    MillerLoop<F> loop;
    const std::vector<Point> multiples = multiples_of_a(claims, numbers, r);
    for (std::size_t i = 0; i < numbers.size(); ++i) {
      loop.add(multiples[i], TwistAffine(claims[numbers[i]].proof->b));
    }
    const Ext12<F> f = loop.run();
    for (std::size_t i = 0; i < numbers.size(); ++i) {
      if (!loop.in_subgroup(i)) return std::nullopt;
    }
    return f;
  }

  /// Computes product() eight pairs at a time, padding the last group with pairs (rᵢα, β).
  [[nodiscard]] std::optional<Ext12<F>> product_by_eight(std::span<const ExtendedClaim> claims,
                                                         std::span<const std::size_t> numbers,
                                                         std::span<const Weight> r) const {
    std::vector<ScaledPair> pairs;
    for (std::size_t i = 0; i < r.size(); ++i) {
      const Proof& proof = i < numbers.size() ? *claims[numbers[i]].proof : filler_;
      pairs.push_back({.k = r[i], .p = &proof.a, .q = &proof.b});
    }
    const std::optional<Fp12> f = by_eight_(pairs);
    if (!f) return std::nullopt;
    const auto fp6 = [&f](std::size_t i) -> Ext6<F> {
      return {Ext2<F>::of((*f)[i]), Ext2<F>::of((*f)[i + 1]), Ext2<F>::of((*f)[i + 2])};
    };
    return Ext12<F>{fp6(0), fp6(3)};
  }

  static std::vector<Point> multiples_of_a(std::span<const ExtendedClaim> claims,
                                           std::span<const std::size_t> numbers,
                                           std::span<const Weight> r) {
    std::vector<Point> points;
    for (const std::size_t n : numbers) points.emplace_back(claims[n].proof->a);
    const auto tables = odd_multiples(std::span<const Point>(points), kProofTableWidth);
    std::vector<Jacobian<F>> multiples;
    for (std::size_t i = 0; i < points.size(); ++i) {
      const std::array<Split, 1> scalar = {r[i].split()};
      multiples.push_back(straus(std::span(tables).subspan(i, 1), std::span<const Split>(scalar),
                                 kProofTableWidth));
    }
    return to_affine(std::span<const Jacobian<F>>(multiples));
  }

  /// Returns Σ rᵢ·point_of(numbers[i]).
  template <class PointOf>
  static Jacobian<F> combined(std::span<const std::size_t> numbers, std::span<const Weight> r,
                              const PointOf& point_of) {
    std::vector<Point> points;
    std::vector<std::uint64_t> scalars;
    for (std::size_t i = 0; i < numbers.size(); ++i) {
      points.emplace_back(point_of(numbers[i]));
      points.push_back(phi(points.back()));
      scalars.push_back(r[i].a);
      scalars.push_back(r[i].b);
    }
    return short_multiexp(std::span<const Point>(points), std::span<const std::uint64_t>(scalars));
  }

  /// Returns the scalars for IC₀, IC₁, …, followed by the scalar for α.
  [[nodiscard]] std::vector<Split> combined_scalars(std::span<const ExtendedClaim> claims,
                                                    std::span<const std::size_t> numbers,
                                                    std::span<const Weight> r) const {
    std::vector<S> sums(public_signals() + 2, S::zero());
    for (const Weight& weight : r) sums.back() = sums.back() + scalar(weight);
    for (std::size_t i = 0; i < numbers.size(); ++i) {
      const S weight = scalar(r[i]);
      const auto signals = claims[numbers[i]].signals;
      sums.front() = sums.front() + weight;
      for (std::size_t j = 0; j < signals.size(); ++j) {
        sums[j + 1] = sums[j + 1] + weight * S(signals[j]);
      }
    }
    std::vector<Split> scalars;
    for (const auto& sum : sums) scalars.push_back(split(sum.residue().value()));
    return scalars;
  }

  BatchMillerLoops* by_eight_;
  Proof filler_;  ///< padding, with A = α and B = β
  Ext12<F> alpha_beta_;
  FixedLines<F> beta_;
  FixedLines<F> gamma_;
  FixedLines<F> delta_;
  std::vector<FixedLines<F>> second_;
  std::vector<OddMultiples<F>> bases_;  ///< tables for the IC points, followed by α
};

}  // namespace vcp::zk
