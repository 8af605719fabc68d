// SPDX-License-Identifier: Apache-2.0
// Creates keys from public numbers instead of a ceremony.
#include <vector>

#include "first_key.hpp"
#include "groth16/development_secret.hpp"
#include "known_tau.hpp"
#include "prover/resources.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/try.hpp"

namespace vcp::zk {

namespace {

/// Returns the value at τ of each wire's polynomial in a matrix.
std::vector<Fr> columns_at(const std::vector<Fr>& lagrange, const SparseMatrix& matrix,
                           std::size_t wires) {
  std::vector<Fr> values(wires);
  for (std::size_t row = 0; row < matrix.rows(); ++row) {
    for (const auto& [wire, coefficient] : matrix.row(row)) {
      values[wire] = values[wire] + coefficient * lagrange[row];
    }
  }
  return values;
}

KeyPoints development_points(const Qap& qap, unsigned threads) {
  const Fr tau = development_secret("tau");
  const Fr alpha = development_secret("alpha");
  const Fr beta = development_secret("beta");
  const R1cs& circuit = qap.circuit;
  const std::vector<Fr> over_n = lagrange_at(tau, qap.n);
  const std::vector<Fr> a = columns_at(over_n, circuit.a, circuit.wires);
  const std::vector<Fr> b = columns_at(over_n, circuit.b, circuit.wires);
  std::vector<Fr> mixed = columns_at(over_n, circuit.c, circuit.wires);
  for (std::size_t i = 0; i < mixed.size(); ++i) mixed[i] = mixed[i] + beta * a[i] + alpha * b[i];

  const std::vector<Fr> over_2n = lagrange_at(tau, 2 * qap.n);
  std::vector<Fr> h(qap.n);
  for (std::size_t j = 0; j < h.size(); ++j) h[j] = over_2n[2 * j + 1];
  Fr tau_to_the_n = tau;
  for (std::size_t i = 1; i < qap.n; i *= 2) tau_to_the_n = tau_to_the_n * tau_to_the_n;
  const std::vector<Fr> vanishing = powers_of(tau, qap.hashed_points(), tau_to_the_n - Fr(1));

  const auto arithmetic = make_setup_arithmetic();
  return {.alpha = alpha * G1::generator(),
          .beta = beta * G1::generator(),
          .beta2 = beta * G2::generator(),
          .queries = {.a = arithmetic->in_g1(a, threads),
                      .b1 = arithmetic->in_g1(b, threads),
                      .b2 = arithmetic->in_g2(b, threads),
                      .mixed = arithmetic->in_g1(mixed, threads)},
          .h = arithmetic->in_g1(h, threads),
          .vanishing = arithmetic->in_g1(vanishing, threads)};
}

}  // namespace

Result<NewKey> set_up_for_development(std::string_view r1cs, unsigned threads) {
  return with_resources([&]() -> Result<NewKey> {
    VCP_TRY_ASSIGN(const auto qap, read_qap(r1cs));
    const NewKey first = make_first_key(qap, development_points(qap, threads));
    // Verifiers refuse a key without a contribution. Seeding it with the circuit's hash makes the
    // key reproducible, and gives different circuits different verification keys.
    SeededRandom random(read_u64(first.hash));
    return contribute(first.zkey, "unsafe development key", threads, random);
  });
}

}  // namespace vcp::zk
