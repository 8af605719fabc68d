// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <initializer_list>
#include <span>
#include <utility>
#include <vector>

#include "arithmetic.hpp"
#include "field/glv.hpp"
#include "field/ratio.hpp"
#include "prover/ntt.hpp"
#include "prover/point_checks.hpp"
#include "vcp/base/system/threads.hpp"

namespace vcp::zk {

/// Implements SetupArithmetic for the instruction set `Isa`. The notation follows
/// docs/internals/groth16.md.
template <class Isa>
class SetupArithmeticOn final : public SetupArithmetic {
 public:
  [[nodiscard]] Result<> check(const Ptau& tau, std::size_t n, unsigned threads,
                               Random& random) const override {
    const Lagrange over_n(tau, n);
    const std::string_view over_2n = Ptau::over(2 * n, tau.lagrange, kG1Bytes);
    const std::string_view powers = tau.powers.substr(0, 2 * n * kG1Bytes);
    for (const auto& [section, points] :
         {std::pair(2, powers), std::pair(12, over_2n), std::pair(12, over_n.in_g1),
          std::pair(14, over_n.alpha), std::pair(15, over_n.beta)}) {
      if (!all_on_curve<F>(points, threads)) return wrong(section, "has a point off the curve");
    }
    if (!all_on_curve<E>(over_n.in_g2, threads)) return wrong(13, "has a point off the curve");
    if (!all_in_subgroup<E>(over_n.in_g2, threads, random)) {
      return wrong(13, "has a point outside the subgroup of order r");
    }
    if (!are_powers(powers, tau.tau, threads, random)) {
      return wrong(2, "does not contain the powers of a single tau");
    }
    for (const std::string_view points : {over_2n, over_n.in_g1}) {
      if (!interpolate(points, powers, tau.tau, threads, random)) return wrong(12, kInconsistent);
    }
    return check_multiples(tau, over_n, threads, random);
  }

  [[nodiscard]] Queries queries(const R1cs& circuit, const Ptau& tau, std::size_t n,
                                unsigned threads) const override {
    const Lagrange l(tau, n);
    const SparseMatrix* a = &circuit.a;
    const SparseMatrix* b = &circuit.b;
    const SparseMatrix* c = &circuit.c;
    const std::size_t wires = circuit.wires;
    return {.a = combine<F>(wires, {{a, l.in_g1}}, threads),
            .b1 = combine<F>(wires, {{b, l.in_g1}}, threads),
            .b2 = combine<E>(wires, {{b, l.in_g2}}, threads),
            .mixed = combine<F>(wires, {{a, l.beta}, {b, l.alpha}, {c, l.in_g1}}, threads)};
  }

  [[nodiscard]] std::string differences(std::string_view p, std::string_view q) const override {
    std::vector<Jacobian<F>> results;
    for (std::size_t i = 0; i < p.size() / kG1Bytes; ++i) {
      results.push_back(Jacobian<F>::of(unpack<Packed<F>>(p, i).affine()) +
                        -unpack<Packed<F>>(q, i).affine());
    }
    return pack(std::span<const Jacobian<F>>(results));
  }

  /// Computes the digits of k only once, and uses one inversion for all the tables of each part.
  [[nodiscard]] std::string multiples(const Fr& k, std::string_view p,
                                      unsigned threads) const override {
    static constexpr std::size_t kPart = 1024;
    static constexpr unsigned kWidth = 5;
    const Split halves = split(k.value());
    const std::array digits = {halves.k1.digits(kWidth), halves.k2.digits(kWidth)};
    const std::size_t count = p.size() / kG1Bytes;
    std::string results(p.size(), '\0');
    in_parallel(threads, (count + kPart - 1) / kPart, [&](unsigned, std::size_t part) {
      std::vector<Affine<F>> points;
      for (std::size_t i = part * kPart; i < std::min(count, (part + 1) * kPart); ++i) {
        points.push_back(unpack<Packed<F>>(p, i).affine());
      }
      std::vector<Jacobian<F>> products;
      for (const auto& table : odd_multiples(std::span<const Affine<F>>(points), kWidth)) {
        Jacobian<F> product = Jacobian<F>::infinity();
        for (std::size_t i = kHalfDigits; i-- > 0;) {
          product = product.doubled();
          table.add_p(product, digits[0][i]);
          table.add_phi(product, digits[1][i]);
        }
        products.push_back(product);
      }
      std::ranges::copy(pack(std::span<const Jacobian<F>>(products)),
                        results.begin() + static_cast<std::ptrdiff_t>(part * kPart * kG1Bytes));
    });
    return results;
  }

  [[nodiscard]] std::string in_g1(std::span<const Fr> k, unsigned threads) const override {
    return multiples_of(Affine<F>(G1::generator()), k, threads);
  }

  [[nodiscard]] std::string in_g2(std::span<const Fr> k, unsigned threads) const override {
    return multiples_of(Affine<E>(G2::generator()), k, threads);
  }

  [[nodiscard]] bool is_divided_by_delta(const Zkey& first, const Zkey& key, unsigned threads,
                                         Random& random) const override {
    const std::vector<S> for_c = draw(first.c.size() / kG1Bytes, random);
    const std::vector<S> for_h = draw_quotient(first.domain_size, random);
    const auto combined = [&](const Zkey& of) {
      return sum<F>(of.c, for_c, threads) + sum<F>(of.h, for_h, threads);
    };
    return same_ratio(combined(key), combined(first), G2::generator(), key.verifying.delta);
  }

 private:
  using F = Mont<BasePrime, Isa>;
  using E = Ext2<F>;
  using S = Mont<ScalarPrime, Isa>;

  /// The values Lⱼ at τ of the Lagrange polynomials over n points, and their multiples by α and β.
  struct Lagrange {
    Lagrange(const Ptau& tau, std::size_t n)
        : in_g1(Ptau::over(n, tau.lagrange, kG1Bytes)),
          in_g2(Ptau::over(n, tau.lagrange2, kG2Bytes)),
          alpha(Ptau::over(n, tau.alpha_lagrange, kG1Bytes)),
          beta(Ptau::over(n, tau.beta_lagrange, kG1Bytes)) {}

    std::string_view in_g1;
    std::string_view in_g2;
    std::string_view alpha;
    std::string_view beta;
  };

  static constexpr const char* kInconsistent = "does not match the powers in section 2";

  static Result<> wrong(int section, const std::string& what) {
    return fail(Code::invalid, "section " + std::to_string(section) + " " + what);
  }

  /// Returns random 128-bit scalars, not in Montgomery form. A linear combination that uses them
  /// misses an error with probability 2^-128.
  static std::vector<S> draw(std::size_t count, Random& random) {
    std::vector<Limbs> limbs(count);
    random.fill(std::as_writable_bytes(std::span(limbs)));
    std::vector<S> scalars;
    scalars.reserve(count);
    for (const Limbs& k : limbs) scalars.push_back(S(Limbs{k[0], k[1], 0, 0}));
    return scalars;
  }

  /// Returns random scalars with Σ k[j]·ωʲ = 0. They are the values of a polynomial that lacks the
  /// highest coefficient, like every quotient that a prover combines with H.
  static std::vector<S> draw_quotient(std::size_t n, Random& random) {
    const S omega = Domain<S>::primitive_root(static_cast<unsigned>(std::countr_zero(n)));
    std::vector<S> k = draw(n, random);
    S rest = S::zero();
    for (std::size_t j = n - 1; j > 0; --j) rest = (rest + k[j]) * omega;
    k.at(0) = -rest;
    return k;
  }

  /// Returns Σ k[i]·points[i] over the first k.size() points.
  template <class Coordinate>
  static auto sum(std::string_view points, std::span<const S> k, unsigned threads) {
    const std::string_view scalars(reinterpret_cast<const char*>(k.data()), k.size_bytes());
    return to_public(Msm<Coordinate>(points, scalars).run(threads).affine());
  }

  /// Returns true if the first point is the generator and the ratio of neighbours is τ.
  static bool are_powers(std::string_view points, const G2& tau, unsigned threads, Random& random) {
    if (!points.starts_with(packed(G1::generator()))) return false;
    const std::vector<S> k = draw(points.size() / kG1Bytes - 1, random);
    return same_ratio(sum<F>(points, k, threads), sum<F>(points.substr(kG1Bytes), k, threads),
                      G2::generator(), tau);
  }

  /// Checks that Lⱼ in G2, αLⱼ and βLⱼ are consistent with Lⱼ in G1.
  static Result<> check_multiples(const Ptau& tau, const Lagrange& l, unsigned threads,
                                  Random& random) {
    const std::vector<S> k = draw(l.in_g1.size() / kG1Bytes, random);
    const G1 one = G1::generator();
    const G2 one2 = G2::generator();
    const G2 in_g2 = sum<E>(l.in_g2, k, threads);
    if (!same_ratio(one, sum<F>(l.in_g1, k, threads), one2, in_g2)) return wrong(13, kInconsistent);
    if (!same_ratio(tau.alpha, sum<F>(l.alpha, k, threads), one2, in_g2))
      return wrong(14, kInconsistent);
    if (!same_ratio(tau.beta, sum<F>(l.beta, k, threads), one2, in_g2))
      return wrong(15, kInconsistent);
    return {};
  }

  /// Returns true if the points are the Lagrange polynomials at τ, by testing Σ f(ωʲ)·Lⱼ = Σ fᵢ·τⁱ
  /// for a random polynomial f. With 2N coefficients, the file has no power of τ for the last one.
  /// snarkjs takes it as zero when it prepares a file, whereas a file that was cut from a larger
  /// one has the true power in its Lagrange points. Nothing else is accepted.
  static bool interpolate(std::string_view lagrange, std::string_view powers, const G2& tau,
                          unsigned threads, Random& random) {
    const std::size_t n = lagrange.size() / kG1Bytes;
    const auto log_n = static_cast<unsigned>(std::countr_zero(n));
    std::vector<S> f = draw(n, random);
    const G1 from_values = sum<F>(lagrange, f, threads);
    Domain<S>(log_n).inverse(f, threads);  // linear, so it works outside Montgomery form too
    std::vector<S> coefficients(n);
    for (std::size_t i = 0; i < n; ++i) coefficients[reversed(i, log_n)] = f[i];
    const std::span<const S> all(coefficients);
    const std::size_t known = std::min(n, powers.size() / kG1Bytes);
    const G1 rest = Fr(n) * from_values + -sum<F>(powers, all.first(known), threads);
    if (rest.infinity || known == n) return rest.infinity;
    const G1 one_power_lower = sum<F>(powers.substr((known - 1) * kG1Bytes), all.last(1), 1);
    return same_ratio(one_power_lower, rest, G2::generator(), tau);
  }

  static std::size_t reversed(std::size_t i, unsigned bits) {
    std::size_t result = 0;
    for (; bits > 0; --bits, i >>= 1) result = result << 1 | (i & 1);
    return result;
  }

  /// Returns, for each wire, the sum of coefficient·points[row] over its entries in the matrices.
  template <class Coordinate>
  static std::string combine(
      std::size_t wires,
      std::initializer_list<std::pair<const SparseMatrix*, std::string_view>> products,
      unsigned threads) {
    std::vector<Jacobian<Coordinate>> sums(wires, Jacobian<Coordinate>::infinity());
    const std::size_t parts = 16 * std::size_t{threads};
    in_parallel(threads, parts, [&](unsigned, std::size_t part) {
      for (const auto& [matrix, points] : products) {
        for (std::size_t i = 0; i < matrix->rows(); ++i) {
          for (const auto& [wire, coefficient] : matrix->row(i)) {
            if (wire % parts != part) continue;
            add_multiple(sums[wire], coefficient, unpack<Packed<Coordinate>>(points, i).affine());
          }
        }
      }
    });
    return pack(std::span<const Jacobian<Coordinate>>(sums));
  }

  /// Adds k·p to `sum`. Optimised for small positive and negative k, which are the most common.
  template <class Coordinate>
  static void add_multiple(Jacobian<Coordinate>& sum, const Fr& k, const Affine<Coordinate>& p) {
    const Limbs value = k.value();
    const Limbs opposite = (-k).value();
    const bool negative = less(opposite, value);
    const Limbs& size = negative ? opposite : value;
    const Affine<Coordinate> q = negative ? -p : p;
    if (size == Limbs{1, 0, 0, 0}) {
      sum = sum + q;
    } else if (less(size, {std::uint64_t{1} << 32, 0, 0, 0})) {
      sum = sum + multiply(size, q);
    } else {
      sum = sum + multiply(k, p);
    }
  }

  /// Returns k[i]·point for each i, from a table with the multiples for each byte of a scalar.
  template <class Coordinate>
  static std::string multiples_of(const Affine<Coordinate>& point, std::span<const Fr> k,
                                  unsigned threads) {
    using Point = Jacobian<Coordinate>;
    static constexpr std::size_t kPart = 1024;
    static constexpr std::size_t kByteValues = 256;
    std::vector<Point> rows;
    for (Point base = Point::of(point); rows.size() < kNumberBytes * kByteValues;) {
      rows.push_back(Point::infinity());
      for (std::size_t i = 1; i < kByteValues; ++i) rows.push_back(rows.back() + base);
      base = rows.back() + base;
    }
    const auto table = to_affine(std::span<const Point>(rows));
    std::vector<Point> products(k.size(), Point::infinity());
    in_parallel(threads, (k.size() + kPart - 1) / kPart, [&](unsigned, std::size_t part) {
      for (std::size_t i = part * kPart; i < std::min(k.size(), (part + 1) * kPart); ++i) {
        const auto bytes = std::bit_cast<std::array<std::uint8_t, kNumberBytes>>(k[i].value());
        for (std::size_t j = 0; j < bytes.size(); ++j) {
          products[i] = products[i] + table[j * kByteValues + bytes[j]];
        }
      }
    });
    return pack(std::span<const Point>(products));
  }

  template <class Coordinate>
  static std::string pack(std::span<const Jacobian<Coordinate>> points) {
    std::string bytes;
    bytes.reserve(points.size() * sizeof(Packed<Coordinate>));
    for (const auto& point : to_affine(points)) {
      const auto item = Packed<Coordinate>::of(point);
      bytes.append(reinterpret_cast<const char*>(&item), sizeof item);
    }
    return bytes;
  }
};

}  // namespace vcp::zk
