// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <bit>
#include <utility>

#include "arithmetic.hpp"
#include "field/adx.hpp"
#include "field/ratio.hpp"
#include "first_key.hpp"
#include "prover/resources.hpp"
#include "transcript.hpp"
#include "vcp/base/try.hpp"
#include "vcp/zk/setup.hpp"

namespace vcp::zk {

namespace {

constexpr std::size_t kMaxDomain = std::size_t{1} << 27;  // as in `Zkey`
constexpr std::size_t kHashChunkPoints = std::size_t{1} << 14;

/// The order in which `snarkjs groth16 setup` writes the sections.
constexpr std::array<std::uint32_t, 10> kSnarkjsSetupOrder = {1, 2, 4, 3, 9, 8, 5, 6, 7, 10};

Result<> check_secret(const std::string& name, const G1& point) {
  const auto wrong = [&name](const std::string& what) {
    return fail(Code::invalid, name + " is " + what);
  };
  if (point.infinity) return wrong("zero");
  if (!on_curve(point)) return wrong("not on the curve");
  if (point == G1::generator()) return wrong("one: nobody contributed to it");
  return {};
}

/// Checks the individual points. SetupArithmetic checks the arrays.
Result<> check_secrets(const Ptau& tau) {
  ByteReader powers(tau.powers.substr(kG1Bytes, kG1Bytes), "section 2");
  const G1 first = read_g1(powers);
  VCP_TRY(powers.finish());
  for (const auto& [name, point] :
       {std::pair("tau", first), std::pair("alpha", tau.alpha), std::pair("beta", tau.beta)}) {
    VCP_TRY(check_secret(name, point));
  }
  if (!in_subgroup(tau.tau) || !in_subgroup(tau.beta2)) {
    return fail(Code::invalid, "tau or beta is outside the subgroup of order r");
  }
  if (same_ratio(G1::generator(), tau.beta, G2::generator(), tau.beta2)) return {};
  return fail(Code::invalid, "beta is not the same in G1 and G2");
}

/// Returns the domain size that snarkjs uses for the constraints plus the `add_public_rows` rows.
std::size_t domain_for(const R1cs& circuit) {
  const std::size_t rows = circuit.a.rows() + circuit.public_outputs + circuit.public_inputs + 1;
  return std::max(std::bit_ceil(rows), std::size_t{2});
}

/// Adds a row to A for the constant one and for each public signal. This makes their polynomials
/// linearly independent, so that one signal cannot be substituted for another.
void add_public_rows(R1cs& circuit, std::uint32_t public_signals) {
  for (std::uint32_t wire = 0; wire <= public_signals; ++wire) {
    circuit.a.add({.wire = wire, .coefficient = Fr(1)});
    circuit.a.end_row();
  }
}

/// Returns section 4: the entries of A and B, row by row.
std::string coefficients(const R1cs& circuit) {
  static const Fr r = Fr::reduce({~0ULL, ~0ULL, ~0ULL, ~0ULL}) + Fr(1);  // 2^256
  std::string entries;
  std::uint32_t count = 0;
  const auto append = [&](std::uint32_t matrix, std::size_t row, const Term& term) {
    const Fr::Limbs value = (term.coefficient * r).montgomery();
    entries.append(little_endian(matrix)).append(little_endian(row));
    entries.append(little_endian(term.wire));
    entries.append(reinterpret_cast<const char*>(value.data()), sizeof value);
    ++count;
  };
  for (std::size_t row = 0; row < circuit.a.rows(); ++row) {
    for (const Term& term : circuit.a.row(row)) append(0, row, term);
    if (row >= circuit.b.rows()) continue;
    for (const Term& term : circuit.b.row(row)) append(1, row, term);
  }
  return entries.insert(0, little_endian(count));
}

/// Returns the points at odd indices.
std::string odd_points(std::string_view points) {
  std::string odd;
  odd.reserve(points.size() / 2);
  for (std::size_t at = kG1Bytes; at < points.size(); at += 2 * kG1Bytes) {
    odd.append(points, at, kG1Bytes);
  }
  return odd;
}

template <class Point>
void add_points(Transcript& transcript, std::string_view points, Point (*read)(ByteReader&)) {
  ByteReader in(points, "a key");
  while (in.remaining() > 0) transcript.add(read(in));
}

template <class Point>
void add_array(Transcript& transcript, std::string_view points, Point (*read)(ByteReader&)) {
  transcript.add_count(points.size() / packed(Point{}).size());
  add_points(transcript, points, read);
}

std::string circuit_hash(const Zkey& key, std::string_view ic, std::string_view vanishing) {
  Transcript transcript;
  transcript.add(key.verifying.alpha);
  transcript.add(key.beta);
  transcript.add(key.verifying.beta);
  transcript.add(key.verifying.gamma);
  transcript.add(key.delta);
  transcript.add(key.verifying.delta);
  add_array(transcript, ic, read_g1);
  transcript.add_count(key.domain_size - 1);
  add_points(transcript, vanishing, read_g1);
  add_array(transcript, key.c, read_g1);
  add_array(transcript, key.a, read_g1);
  add_array(transcript, key.b1, read_g1);
  add_array(transcript, key.b2, read_g2);
  return transcript.digest();
}

std::vector<G1> read_points(std::string_view points) {
  std::vector<G1> list;
  for (ByteReader in(points, "IC"); in.remaining() > 0;) list.push_back(read_g1(in));
  return list;
}

}  // namespace

// snarkjs announces n − 1 points, but reads whole chunks of 2^14. From n = 2^15 on, a file for n
// constraints is therefore one point short, and snarkjs hashes whatever follows.
std::size_t Qap::hashed_points() const { return n <= kHashChunkPoints ? n - 1 : n; }

std::uint32_t Qap::power_for_key() const { return static_cast<std::uint32_t>(std::countr_zero(n)); }

std::uint32_t Qap::power_for_hash() const {
  return hashed_points() < n ? power_for_key() : power_for_key() + 1;
}

Result<Qap> read_qap(std::string_view r1cs) {
  auto circuit = read_r1cs(r1cs);
  if (!circuit) return fail(circuit.error().code, "the circuit: " + circuit.error().message);
  const std::uint32_t public_signals = circuit->public_outputs + circuit->public_inputs;
  if (public_signals > kMaxPublicSignals) {
    return fail(Code::invalid, "the circuit has more than " + std::to_string(kMaxPublicSignals) +
                                   " public signals");
  }
  const std::size_t n = domain_for(*circuit);
  if (n > kMaxDomain) {
    return fail(Code::invalid, "the circuit has 2^27 or more constraints and public signals");
  }
  add_public_rows(*circuit, public_signals);
  return Qap{.circuit = std::move(*circuit), .n = n};
}

// Every error states the required size, so that users do not prepare or download another file only
// to learn that it is too small.
Result<Ptau> read_powers_for(const Qap& qap, std::uint32_t power, std::string_view ptau) {
  const std::string needs =
      "the circuit needs powers of tau for 2^" + std::to_string(power) + " constraints";
  auto tau = read_ptau(ptau);
  if (!tau) {
    return fail(tau.error().code, "the powers of tau: " + tau.error().message + "; " + needs);
  }
  if (tau->power >= power) return tau;
  return fail(
      Code::invalid,
      needs + ", and these are for 2^" + std::to_string(tau->power) +
          (power > qap.power_for_key() ? " (a circuit this large needs twice its own size)" : ""));
}

Result<KeyPoints> derive_points(const Qap& qap, const Ptau& tau, unsigned threads, Random& random) {
  const auto arithmetic = make_setup_arithmetic();
  Result<> good = check_secrets(tau);
  if (good) good = arithmetic->check(tau, qap.n, threads, random);
  if (!good) return fail(good.error().code, "the powers of tau: " + good.error().message);
  const std::string_view high = tau.powers.substr(qap.n * kG1Bytes, qap.hashed_points() * kG1Bytes);
  return KeyPoints{.alpha = tau.alpha,
                   .beta = tau.beta,
                   .beta2 = tau.beta2,
                   .queries = arithmetic->queries(qap.circuit, tau, qap.n, threads),
                   .h = odd_points(Ptau::over(2 * qap.n, tau.lagrange, kG1Bytes)),
                   .vanishing = arithmetic->differences(high, tau.powers.substr(0, high.size()))};
}

NewKey make_first_key(const Qap& qap, const KeyPoints& points) {
  const R1cs& circuit = qap.circuit;
  const std::uint32_t public_signals = circuit.public_outputs + circuit.public_inputs;
  const std::string entries = coefficients(circuit);
  const std::string_view mixed = points.queries.mixed;
  const std::string_view ic = mixed.substr(0, (public_signals + 1) * kG1Bytes);
  const Zkey key{.verifying = {.alpha = points.alpha,
                               .beta = points.beta2,
                               .gamma = G2::generator(),
                               .delta = G2::generator(),
                               .ic = read_points(ic)},
                 .beta = points.beta,
                 .delta = G1::generator(),
                 .wires = circuit.wires,
                 .public_signals = public_signals,
                 .domain_size = static_cast<std::uint32_t>(qap.n),
                 .coefficients = entries,
                 .a = points.queries.a,
                 .b1 = points.queries.b1,
                 .b2 = points.queries.b2,
                 .c = mixed.substr(ic.size()),
                 .h = points.h};
  const std::string hash = circuit_hash(key, ic, points.vanishing);
  return {.zkey = to_zkey(key, hash + little_endian(0), kSnarkjsSetupOrder), .hash = hash};
}

std::unique_ptr<const SetupArithmetic> make_setup_arithmetic() {
#if defined(__x86_64__)
  if (Adx::available()) return make_adx_setup_arithmetic();
#endif
  return make_portable_setup_arithmetic();
}

Result<NewKey> set_up(std::string_view r1cs, std::string_view ptau, unsigned threads,
                      Random& random) {
  return with_resources([&]() -> Result<NewKey> {
    VCP_TRY_ASSIGN(const auto qap, read_qap(r1cs));
    VCP_TRY_ASSIGN(const auto tau, read_powers_for(qap, qap.power_for_hash(), ptau));
    VCP_TRY_ASSIGN(const auto points, derive_points(qap, tau, threads, random));
    return make_first_key(qap, points);
  });
}

}  // namespace vcp::zk
