// SPDX-License-Identifier: Apache-2.0
#include "elements.hpp"

#include <bit>
#include <utility>

namespace vcp::zk {
namespace {

static_assert(std::endian::native == std::endian::little);

std::string bytes_of(const Limbs& limbs) {
  return {reinterpret_cast<const char*>(limbs.data()), sizeof limbs};
}

std::string packed(const Fp2& a) {
  return bytes_of(a.c0.montgomery()) + bytes_of(a.c1.montgomery());
}

Fp read_coordinate(ByteReader& in) {
  Limbs limbs;
  for (std::uint64_t& limb : limbs) limb = in.u64();
  const auto number = Fp::from_montgomery(limbs);
  in.expect(number.has_value(), "has a number that is not reduced");
  return number.value_or(Fp{});
}

Fp2 read_pair(ByteReader& in) {
  const Fp c0 = read_coordinate(in);
  return {.c0 = c0, .c1 = read_coordinate(in)};
}

}  // namespace

std::string prime_bytes(const Limbs& prime) {
  return little_endian(kNumberBytes) + bytes_of(prime);
}

void expect_prime(ByteReader& in, const Limbs& prime) {
  in.expect(in.u32() == kNumberBytes, "does not use 32-byte elements");
  in.expect(in.take(kNumberBytes) == bytes_of(prime), "is for a different curve");
}

Fr read_number(ByteReader& in) {
  const std::string_view bytes = in.take(kNumberBytes);
  if (bytes.empty()) return {};
  const auto number = Fr::from_le(bytes);
  in.expect(number.has_value(), "has a number that is not below r");
  return number.value_or(Fr{});
}

G1 read_g1(ByteReader& in) {
  const Fp x = read_coordinate(in);
  const Fp y = read_coordinate(in);
  return {.x = x, .y = y, .infinity = x.is_zero() && y.is_zero()};
}

G2 read_g2(ByteReader& in) {
  const Fp2 x = read_pair(in);
  const Fp2 y = read_pair(in);
  return {.x = x, .y = y, .infinity = x == Fp2{} && y == Fp2{}};
}

std::string packed(const G1& point) {
  return bytes_of(point.x.montgomery()) + bytes_of(point.y.montgomery());
}

std::string packed(const G2& point) { return packed(point.x) + packed(point.y); }

ByteReader open_section(const BinFile& file, std::uint32_t id) {
  return {file.section(id).value_or(std::string_view{}), "section " + std::to_string(id)};
}

std::string_view view_points(const BinFile& file, std::uint32_t id, std::uint64_t count,
                             std::size_t size, Result<>& status) {
  ByteReader in = open_section(file, id);
  in.expect(in.remaining() == count * size, "has the wrong number of points");
  const std::string_view bytes = in.take(in.remaining());
  if (auto whole = in.finish(); status && !whole) status = std::move(whole);
  return bytes;
}

}  // namespace vcp::zk
