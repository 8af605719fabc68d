// SPDX-License-Identifier: Apache-2.0
#include "known_tau.hpp"

#include <bit>
#include <span>

#include "field/portable.hpp"
#include "prover/ntt.hpp"

namespace vcp::zk {

std::vector<Fr> powers_of(const Fr& tau, std::size_t count, Fr factor) {
  std::vector<Fr> values;
  values.reserve(count);
  for (; values.size() < count; factor = factor * tau) values.push_back(factor);
  return values;
}

// Lⱼ(τ) = ωʲ·(τⁿ − 1) / (n·(τ − ωʲ))
std::vector<Fr> lagrange_at(const Fr& tau, std::size_t n) {
  using Scalar = Mont<ScalarPrime, Portable>;
  const Fr omega =
      Domain<Scalar>::primitive_root(static_cast<unsigned>(std::countr_zero(n))).residue();
  std::vector<Scalar> inverses;
  inverses.reserve(n);
  for (const Fr& root : powers_of(omega, n, Fr(1))) inverses.emplace_back(tau - root);
  invert_all(std::span(inverses));
  const Fr vanishing = power(Scalar(tau), Limbs{n, 0, 0, 0}).residue() - Fr(1);
  std::vector<Fr> values = powers_of(omega, n, vanishing * Fr(n).inverse());
  for (std::size_t j = 0; j < n; ++j) values[j] = values[j] * inverses[j].residue();
  return values;
}

}  // namespace vcp::zk
