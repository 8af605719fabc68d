// SPDX-License-Identifier: Apache-2.0
//   trapdoor_ptau POWER OUT.ptau
// Makes prepared powers of tau for 2^POWER constraints in seconds where a ceremony takes an hour,
// from secrets that it draws and forgets: enough to measure with, and nothing to prove with.
#include <charconv>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iostream>

#include "field/group.hpp"
#include "formats/ceremony.hpp"
#include "prover/ntt.hpp"
#include "prover/packed.hpp"
#include "vcp/base/random.hpp"

namespace {

using namespace vcp;
using namespace vcp::zk;

using F = Mont<BasePrime, Portable>;
using S = Mont<ScalarPrime, Portable>;

/// Multiples of one point, by a table of those of each byte of a scalar.
template <class E>
class Multiples {
 public:
  explicit Multiples(const Affine<E>& point) {
    std::vector<Jacobian<E>> table;
    Jacobian<E> base = Jacobian<E>::of(point);
    for (std::size_t i = 0; i < kScalarBytes; ++i) {
      Jacobian<E> sum = Jacobian<E>::infinity();
      for (std::size_t byte = 0; byte < 256; ++byte, sum = sum + base) table.push_back(sum);
      base = sum;
    }
    table_ = to_affine(std::span<const Jacobian<E>>(table));
  }

  /// Packed, as in a file.
  [[nodiscard]] std::string of(const std::vector<Fr>& scalars) const {
    std::vector<Jacobian<E>> products;
    for (const Fr& scalar : scalars) {
      const std::string bytes = scalar.to_le();
      Jacobian<E> sum = Jacobian<E>::infinity();
      for (std::size_t i = 0; i < kScalarBytes; ++i) {
        sum = sum + table_[256 * i + static_cast<unsigned char>(bytes[i])];
      }
      products.push_back(sum);
    }
    std::string packed;
    for (const Affine<E>& product : to_affine(std::span<const Jacobian<E>>(products))) {
      const auto item = Packed<E>::of(product);
      packed.append(reinterpret_cast<const char*>(&item), sizeof item);
    }
    return packed;
  }

 private:
  static constexpr std::size_t kScalarBytes = 32;

  std::vector<Affine<E>> table_;
};

Fr draw(Random& random) {
  Fr::Limbs limbs{};
  random.fill(std::as_writable_bytes(std::span(limbs)));
  return Fr::reduce(limbs);
}

/// factor·τⁱ for each i below count.
std::vector<Fr> powers(const Fr& tau, std::size_t count, Fr factor) {
  std::vector<Fr> values;
  for (std::size_t i = 0; i < count; ++i, factor = factor * tau) values.push_back(factor);
  return values;
}

/// Appends factor times the Lagrange polynomials over the n-th roots of unity at τ.
void append_lagrange(std::vector<Fr>& out, std::size_t n, const Fr& tau, const Fr& factor) {
  const S omega = Domain<S>::primitive_root(static_cast<unsigned>(std::countr_zero(n)));
  S vanishing(tau);
  for (std::size_t i = 1; i < n; i *= 2) vanishing = vanishing.squared();
  std::vector<S> values;
  S root = S::one();
  for (std::size_t i = 0; i < n; ++i, root = root * omega) values.push_back(S(tau) - root);
  invert_all(std::span(values));
  root = (vanishing - S::one()) * S(Fr(n).inverse()) * S(factor);
  for (const S& value : values) {
    out.push_back((root * value).residue());
    root = root * omega;
  }
}

/// Those for n = 1, 2, 4 … up to `last`.
std::vector<Fr> lagrange(std::size_t last, const Fr& tau, const Fr& factor) {
  std::vector<Fr> values;
  for (std::size_t n = 1; n <= last; n *= 2) append_lagrange(values, n, tau, factor);
  return values;
}

std::string make_powers(unsigned power, Random& random) {
  const Multiples<F> in_g1{Affine<F>(G1::generator())};
  const Multiples<Ext2<F>> in_g2{Affine<Ext2<F>>(G2::generator())};
  const Fr tau = draw(random);
  const Fr alpha = draw(random);
  const Fr beta = draw(random);
  const std::size_t n = std::size_t{1} << power;
  // snarkjs takes zero for the power 2n − 1, which is not in the file.
  std::vector<Fr> twice = lagrange(2 * n, tau, Fr(1));
  const S omega = Domain<S>::primitive_root(power + 1);
  Fr missing = powers(tau, 2 * n, Fr(1)).back() * Fr(2 * n).inverse();
  for (std::size_t i = 0; i < 2 * n; ++i, missing = missing * omega.residue()) {
    Fr& value = twice[2 * n - 1 + i];
    value = value - missing;
  }
  const std::string header =
      prime_bytes(BasePrime::kModulus) + little_endian(power) + little_endian(power);
  const std::string tau_g1 = in_g1.of(powers(tau, 2 * n - 1, Fr(1)));
  const std::string tau_g2 = in_g2.of(powers(tau, n, Fr(1)));
  const std::string alpha_tau = in_g1.of(powers(tau, n, alpha));
  const std::string beta_tau = in_g1.of(powers(tau, n, beta));
  const std::string beta_g2 = in_g2.of({beta});
  const std::string no_contributions = little_endian(0);
  const std::string lagrange_g1 = in_g1.of(twice);
  const std::string lagrange_g2 = in_g2.of(lagrange(n, tau, Fr(1)));
  const std::string alpha_lagrange = in_g1.of(lagrange(n, tau, alpha));
  const std::string beta_lagrange = in_g1.of(lagrange(n, tau, beta));
  return to_binfile("ptau", 1,
                    {{1, header},
                     {2, tau_g1},
                     {3, tau_g2},
                     {4, alpha_tau},
                     {5, beta_tau},
                     {6, beta_g2},
                     {7, no_contributions},
                     {12, lagrange_g1},
                     {13, lagrange_g2},
                     {14, alpha_lagrange},
                     {15, beta_lagrange}});
}

}  // namespace

int main(int argc, char** argv) {
  unsigned power = 0;
  if (argc == 3) std::from_chars(argv[1], argv[1] + std::strlen(argv[1]), power);
  if (power < 1 || power > 24) {
    std::cerr << "usage: trapdoor_ptau POWER OUT.ptau, for 2^1 to 2^24 constraints\n";
    return EXIT_FAILURE;
  }
  SystemRandom random;
  std::ofstream out(argv[2], std::ios::binary);
  out << make_powers(power, random);
  return out.flush() ? EXIT_SUCCESS : EXIT_FAILURE;
}
