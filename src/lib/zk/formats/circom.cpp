// SPDX-License-Identifier: Apache-2.0
#include "circom.hpp"

#include <algorithm>
#include <bit>
#include <string>
#include <utility>

#include "binfile.hpp"
#include "elements.hpp"
#include "vcp/base/try.hpp"
#include "vcp/zk/prover.hpp"
#include "vcp/zk/setup.hpp"

namespace vcp::zk {
namespace {

constexpr std::uint32_t kMaxDomainSize = 1U << 27;  // 2^28 | r − 1; the coset needs a 2n-th root

// .r1cs

struct R1csHeader {
  R1cs circuit;
  std::uint32_t constraints;
};

Result<R1csHeader> read_r1cs_header(ByteReader in) {
  R1csHeader header{};
  expect_prime(in, ScalarPrime::kModulus);
  R1cs& circuit = header.circuit;
  circuit.wires = in.u32();
  circuit.public_outputs = in.u32();
  circuit.public_inputs = in.u32();
  circuit.private_inputs = in.u32();
  const std::uint64_t labels = in.u64();
  header.constraints = in.u32();
  const std::uint64_t visible = std::uint64_t{1} + circuit.public_outputs + circuit.public_inputs;
  in.expect(visible <= circuit.wires, "has more public inputs and outputs than wires");
  // A private input that circom has optimised away is still counted. It has a label, but no wire.
  in.expect(visible + circuit.private_inputs <= std::max<std::uint64_t>(labels, circuit.wires),
            "has more inputs and outputs than signals");
  VCP_TRY(in.finish());
  return header;
}

void read_row(ByteReader& in, std::uint32_t wires, SparseMatrix& matrix) {
  const std::uint32_t count = in.u32();
  in.expect(count <= in.remaining() / (4 + kNumberBytes),
            "declares more terms than fit in the remaining bytes");
  for (std::uint32_t i = 0; i < count && !in.failed(); ++i) {
    const std::uint32_t wire = in.u32();
    in.expect(wire < wires, "has a wire that does not exist");
    const Fr coefficient = read_number(in);
    matrix.add({.wire = wire, .coefficient = coefficient});
  }
  matrix.end_row();
}

/// Fails if the circuit uses custom gates. Sections 4 and 5 list the gates and their uses. circom
/// also writes them, empty, if the source has `pragma custom_templates` but uses no gate.
Result<> refuse_custom_gates(const BinFile& file) {
  for (const std::uint32_t id : {4U, 5U}) {
    if (!file.section(id)) continue;
    ByteReader in = open_section(file, id);
    if (in.u32() == 0 && in.finish()) continue;
    return fail(Code::invalid,
                "it uses custom gates, which Groth16 does not constrain: a key for it could prove "
                "false statements");
  }
  return {};
}

// .zkey

Result<Zkey> read_zkey_header(ByteReader in) {
  Zkey key{};
  expect_prime(in, BasePrime::kModulus);
  expect_prime(in, ScalarPrime::kModulus);
  key.wires = in.u32();
  key.public_signals = in.u32();
  key.domain_size = in.u32();
  in.expect(key.public_signals < key.wires, "has more public signals than wires");
  in.expect(key.public_signals <= kMaxPublicSignals, "has too many public signals");
  in.expect(std::has_single_bit(key.domain_size) && key.domain_size <= kMaxDomainSize,
            "has a domain size that is not a power of two up to 2^27");
  key.verifying.alpha = read_g1(in);
  key.beta = read_g1(in);
  key.verifying.beta = read_g2(in);
  key.verifying.gamma = read_g2(in);
  key.delta = read_g1(in);
  key.verifying.delta = read_g2(in);
  VCP_TRY(in.finish());
  return key;
}

Result<std::vector<G1>> read_ic(ByteReader in, std::size_t count) {
  in.expect(in.remaining() == count * kG1Bytes, "has the wrong number of points");
  std::vector<G1> points(in.failed() ? 0 : count);
  for (G1& point : points) point = read_g1(in);
  VCP_TRY(in.finish());
  return points;
}

Result<std::string_view> view_coefficients(const BinFile& file) {
  ByteReader in = open_section(file, 4);
  const std::string_view section = file.section(4).value_or("");
  const std::uint32_t count = in.u32();
  in.expect(in.remaining() == std::uint64_t{count} * Zkey::kCoefficientBytes,
            "has the wrong number of coefficients");
  in.take(in.remaining());
  VCP_TRY(in.finish());
  return section;
}

}  // namespace

Result<R1cs> read_r1cs(std::string_view file) {
  VCP_TRY_ASSIGN(const auto parsed, BinFile::parse(file, "r1cs", 1));
  VCP_TRY(refuse_custom_gates(parsed));
  VCP_TRY(parsed.expect_only({1, 2, 3, 4, 5}));
  VCP_TRY_ASSIGN(auto header, read_r1cs_header(open_section(parsed, 1)));

  R1cs& circuit = header.circuit;
  ByteReader in = open_section(parsed, 2);
  for (std::uint32_t i = 0; i < header.constraints && !in.failed(); ++i) {
    read_row(in, circuit.wires, circuit.a);
    read_row(in, circuit.wires, circuit.b);
    read_row(in, circuit.wires, circuit.c);
  }
  ByteReader labels = open_section(parsed, 3);
  labels.expect(labels.take(labels.remaining()).size() == std::uint64_t{circuit.wires} * 8,
                "does not have one label for each wire");
  for (const ByteReader& section : {in, labels}) {
    VCP_TRY(section.finish());
  }
  return std::move(circuit);
}

std::string to_r1cs(const CircuitSize& size, std::string_view constraints) {
  std::string header = prime_bytes(ScalarPrime::kModulus);
  for (const std::uint32_t count :
       {size.wires, size.public_outputs, size.public_inputs, size.private_inputs}) {
    header += little_endian(count);
  }
  header += little_endian(size.wires, 8) + little_endian(size.constraints);
  std::string labels;
  for (std::uint32_t wire = 0; wire < size.wires; ++wire) labels += little_endian(wire, 8);
  return to_binfile("r1cs", 1, {{1, header}, {2, constraints}, {3, labels}});
}

Result<std::string_view> view_wtns(std::string_view file) {
  VCP_TRY_ASSIGN(const auto parsed, BinFile::parse(file, "wtns", 2));
  VCP_TRY(parsed.expect_only({1, 2}));
  ByteReader header = open_section(parsed, 1);
  expect_prime(header, ScalarPrime::kModulus);
  const std::uint32_t count = header.u32();
  VCP_TRY(header.finish());

  ByteReader in = open_section(parsed, 2);
  in.expect(count > 0 && in.remaining() == std::uint64_t{count} * kNumberBytes,
            "has the wrong number of values");
  const std::string_view values = in.take(in.remaining());
  VCP_TRY(in.finish());
  for (std::size_t i = 0; i < count; ++i) {
    Limbs value;
    std::memcpy(value.data(), &values[i * kNumberBytes], kNumberBytes);
    if (!less(value, ScalarPrime::kModulus)) {
      return fail(Code::invalid, "section 2 has a number that is not below r");
    }
    if (i == 0 && value != Limbs{1, 0, 0, 0}) {
      return fail(Code::invalid, "section 2 does not begin with the value 1");
    }
  }
  return values;
}

std::string to_wtns(std::string_view values) {
  const std::string header =
      prime_bytes(ScalarPrime::kModulus) + little_endian(values.size() / kNumberBytes);
  return to_binfile("wtns", 2, {{1, header}, {2, values}});
}

Result<std::vector<Fr>> read_wtns(std::string_view file) {
  VCP_TRY_ASSIGN(const auto values, view_wtns(file));
  std::vector<Fr> witness;
  for (std::size_t at = 0; at < values.size(); at += kNumberBytes) {
    witness.push_back(*Fr::from_le(values.substr(at, kNumberBytes)));
  }
  return witness;
}

Result<Zkey> read_zkey(std::string_view file) {
  VCP_TRY_ASSIGN(const auto parsed, BinFile::parse(file, "zkey", 1));
  ByteReader protocol = open_section(parsed, 1);
  protocol.expect(protocol.u32() == 1, "specifies a protocol other than Groth16");
  VCP_TRY(protocol.finish());
  VCP_TRY(parsed.expect_only({1, 2, 3, 4, 5, 6, 7, 8, 9, 10}));
  auto key = read_zkey_header(open_section(parsed, 2));
  VCP_TRY(key);
  VCP_TRY_ASSIGN(auto ic, read_ic(open_section(parsed, 3), key->public_signals + 1));
  key->verifying.ic = std::move(ic);
  VCP_TRY_ASSIGN(const auto coefficients, view_coefficients(parsed));
  key->coefficients = coefficients;

  Result<> status;
  key->a = view_points(parsed, 5, key->wires, kG1Bytes, status);
  key->b1 = view_points(parsed, 6, key->wires, kG1Bytes, status);
  key->b2 = view_points(parsed, 7, key->wires, kG2Bytes, status);
  key->c = view_points(parsed, 8, key->wires - key->public_signals - 1, kG1Bytes, status);
  key->h = view_points(parsed, 9, key->domain_size, kG1Bytes, status);
  VCP_TRY(status);
  return key;
}

Result<> check_coefficients(const Zkey& key) {
  const auto wrong = [](std::string_view what) {
    return fail(Code::invalid, "section 4 has " + std::string(what));
  };
  for (std::size_t i = 0; i < key.coefficient_count(); ++i) {
    const Coefficient entry = key.coefficient(i);
    if (entry.matrix > 1) return wrong("a coefficient that belongs to neither A nor B");
    if (entry.constraint >= key.domain_size) return wrong("a constraint that does not exist");
    if (entry.wire >= key.wires) return wrong("a wire that does not exist");
    if (!Fr::from_montgomery(entry.value)) return wrong("a number that is not reduced");
  }
  return {};
}

}  // namespace vcp::zk
