// SPDX-License-Identifier: Apache-2.0
#include "ceremony.hpp"

#include <utility>

#include "binfile.hpp"
#include "vcp/base/try.hpp"

namespace vcp::zk {
namespace {

constexpr std::size_t kHashBytes = 64;

Result<std::uint32_t> read_power(ByteReader in) {
  expect_prime(in, BasePrime::kModulus);
  const std::uint32_t power = in.u32();
  in.expect(power >= 1 && power <= Ptau::kMaxPower, "has a power that is not between 1 and 28");
  in.expect(in.u32() >= power, "has a greater power than its ceremony");
  VCP_TRY(in.finish());
  return power;
}

/// Reads the point at byte offset `at`. Records an error in `status` unless it already holds one.
template <class Point>
Point point_at(std::string_view points, std::size_t at, Point (*read)(ByteReader&),
               std::uint32_t section, Result<>& status) {
  ByteReader in(points.substr(std::min(at, points.size())), "section " + std::to_string(section));
  const Point point = read(in);
  (void)in.take(in.remaining());
  if (auto whole = in.finish(); status && !whole) status = std::move(whole);
  return point;
}

/// Reads the optional parameters of a contribution, and returns false if they are invalid. Type 1
/// is a name, and types 2 and 3 describe a beacon. Each may appear once, in this order, and all
/// except type 2 have a length prefix.
bool read_parameters(std::string_view bytes, Contribution& contribution) {
  unsigned last = 0;
  while (bytes.size() >= 2) {
    const unsigned kind = static_cast<unsigned char>(bytes[0]);
    const unsigned second = static_cast<unsigned char>(bytes[1]);
    const std::size_t size = kind == 2 ? 2 : 2U + second;
    if (kind <= last || kind > 3 || size > bytes.size()) return false;
    if (kind == 1) contribution.name = bytes.substr(2, second);
    if (kind == 2 && contribution.beacon) contribution.beacon->log_iterations = second;
    if (kind == 3 && contribution.beacon) contribution.beacon->value = bytes.substr(2, second);
    last = kind;
    bytes.remove_prefix(size);
  }
  return bytes.empty();
}

Contribution read_contribution(ByteReader& in) {
  Contribution contribution;
  contribution.delta = read_g1(in);
  contribution.s = read_g1(in);
  contribution.sx = read_g1(in);
  contribution.spx = read_g2(in);
  contribution.transcript = in.take(kHashBytes);
  const std::uint32_t kind = in.u32();
  in.expect(kind <= 1, "has a contribution of an unknown kind");
  if (kind == 1) contribution.beacon = Beacon{};
  in.expect(read_parameters(in.take(in.u32()), contribution),
            "has a contribution with unknown parameters");
  return contribution;
}

}  // namespace

Result<Ptau> read_ptau(std::string_view file) {
  VCP_TRY_ASSIGN(const auto parsed, BinFile::parse(file, "ptau", 1));
  VCP_TRY(parsed.expect_only({1, 2, 3, 4, 5, 6, 7, 12, 13, 14, 15}));
  VCP_TRY_ASSIGN(const auto power, read_power(open_section(parsed, 1)));
  if (!parsed.section(12)) {
    return fail(Code::invalid,
                "the file is not prepared for phase 2: see snarkjs powersoftau prepare phase2");
  }
  const std::uint64_t n = std::uint64_t{1} << power;
  Result<> status;
  const auto points = [&](std::uint32_t id, std::uint64_t count, std::size_t size) {
    return view_points(parsed, id, count, size, status);
  };
  Ptau tau{};
  tau.power = power;
  tau.powers = points(2, 2 * n - 1, kG1Bytes);
  tau.tau = point_at(points(3, n, kG2Bytes), kG2Bytes, read_g2, 3, status);
  tau.alpha = point_at(points(4, n, kG1Bytes), 0, read_g1, 4, status);
  tau.beta = point_at(points(5, n, kG1Bytes), 0, read_g1, 5, status);
  tau.beta2 = point_at(points(6, 1, kG2Bytes), 0, read_g2, 6, status);
  tau.lagrange = points(12, 4 * n - 1, kG1Bytes);
  tau.lagrange2 = points(13, 2 * n - 1, kG2Bytes);
  tau.alpha_lagrange = points(14, 2 * n - 1, kG1Bytes);
  tau.beta_lagrange = points(15, 2 * n - 1, kG1Bytes);
  VCP_TRY(status);
  return tau;
}

Result<Contributions> read_contributions(std::string_view zkey) {
  VCP_TRY_ASSIGN(const auto parsed, BinFile::parse(zkey, "zkey", 1));
  ByteReader in = open_section(parsed, 10);
  Contributions contributions;
  contributions.circuit = in.take(kHashBytes);
  const std::uint32_t count = in.u32();
  contributions.records = parsed.section(10).value_or("");
  contributions.records.remove_prefix(contributions.records.size() - in.remaining());
  for (std::uint32_t i = 0; i < count && !in.failed(); ++i) {
    contributions.list.push_back(read_contribution(in));
  }
  VCP_TRY(in.finish());
  return contributions;
}

std::string to_record(const Contribution& contribution, std::string_view name) {
  std::string parameters;
  if (!name.empty()) parameters.append("\1").append(little_endian(name.size(), 1)).append(name);
  return packed(contribution.delta) + packed(contribution.s) + packed(contribution.sx) +
         packed(contribution.spx) + contribution.transcript +
         little_endian(0) +  // type 0: a contributor, not a beacon
         little_endian(parameters.size()) + parameters;
}

std::string to_zkey(const Zkey& key, std::string_view last,
                    const std::array<std::uint32_t, 10>& order) {
  const std::string protocol = little_endian(1);  // Groth16
  const VerifyingKey& verifying = key.verifying;
  const std::string header = prime_bytes(BasePrime::kModulus) + prime_bytes(ScalarPrime::kModulus) +
                             little_endian(key.wires) + little_endian(key.public_signals) +
                             little_endian(key.domain_size) + packed(verifying.alpha) +
                             packed(key.beta) + packed(verifying.beta) + packed(verifying.gamma) +
                             packed(key.delta) + packed(verifying.delta);
  std::string ic;
  for (const G1& point : verifying.ic) ic += packed(point);
  const std::array<std::string_view, 10> contents = {
      protocol, header, ic, key.coefficients, key.a, key.b1, key.b2, key.c, key.h, last};
  std::vector<std::pair<std::uint32_t, std::string_view>> sections;
  for (const std::uint32_t id : order) sections.emplace_back(id, contents.at(id - 1));
  return to_binfile("zkey", 1, sections);
}

}  // namespace vcp::zk
