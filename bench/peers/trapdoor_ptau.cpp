// SPDX-License-Identifier: Apache-2.0
//   trapdoor_ptau POWER OUT.ptau
// Makes prepared powers of tau for 2^POWER constraints in seconds where a ceremony takes an hour,
// from secrets that it draws and forgets: enough to measure with, and nothing to prove with.
#include <charconv>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iostream>

#include "field/portable.hpp"
#include "formats/ceremony.hpp"
#include "prover/ntt.hpp"
#include "setup/arithmetic.hpp"
#include "setup/known_tau.hpp"
#include "vcp/base/random.hpp"

namespace {

using namespace vcp;
using namespace vcp::zk;

using S = Mont<ScalarPrime, Portable>;

Fr draw(Random& random) {
  Fr::Limbs limbs{};
  random.fill(std::as_writable_bytes(std::span(limbs)));
  return Fr::reduce(limbs);
}

/// Returns factor times the Lagrange polynomials at τ, for n = 1, 2, 4 … up to `last`.
std::vector<Fr> lagrange(std::size_t last, const Fr& tau, const Fr& factor) {
  std::vector<Fr> values;
  for (std::size_t n = 1; n <= last; n *= 2) {
    for (const Fr& value : lagrange_at(tau, n)) values.push_back(factor * value);
  }
  return values;
}

std::string make_powers(unsigned power, Random& random) {
  const auto arithmetic = make_setup_arithmetic();
  const auto in_g1 = [&](const std::vector<Fr>& k) { return arithmetic->in_g1(k, 1); };
  const auto in_g2 = [&](const std::vector<Fr>& k) { return arithmetic->in_g2(k, 1); };
  const Fr tau = draw(random);
  const Fr alpha = draw(random);
  const Fr beta = draw(random);
  const std::size_t n = std::size_t{1} << power;
  // snarkjs takes zero for the power 2n − 1, which is not in the file.
  std::vector<Fr> twice = lagrange(2 * n, tau, Fr(1));
  const S omega = Domain<S>::primitive_root(power + 1);
  Fr missing = powers_of(tau, 2 * n, Fr(1)).back() * Fr(2 * n).inverse();
  for (std::size_t i = 0; i < 2 * n; ++i, missing = missing * omega.residue()) {
    Fr& value = twice[2 * n - 1 + i];
    value = value - missing;
  }
  const std::string header =
      prime_bytes(BasePrime::kModulus) + little_endian(power) + little_endian(power);
  const std::string tau_g1 = in_g1(powers_of(tau, 2 * n - 1, Fr(1)));
  const std::string tau_g2 = in_g2(powers_of(tau, n, Fr(1)));
  const std::string alpha_tau = in_g1(powers_of(tau, n, alpha));
  const std::string beta_tau = in_g1(powers_of(tau, n, beta));
  const std::string beta_g2 = in_g2({beta});
  const std::string no_contributions = little_endian(0);
  const std::string lagrange_g1 = in_g1(twice);
  const std::string lagrange_g2 = in_g2(lagrange(n, tau, Fr(1)));
  const std::string alpha_lagrange = in_g1(lagrange(n, tau, alpha));
  const std::string beta_lagrange = in_g1(lagrange(n, tau, beta));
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
