// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "binfile.hpp"
#include "field/primes.hpp"
#include "vcp/zk/curve.hpp"

// The primes, numbers and points in the binary files of circom and snarkjs. A packed point is
// affine, little-endian and in Montgomery form, with c0 before c1. Infinity is all zeros.

namespace vcp::zk {

inline constexpr std::uint32_t kNumberBytes = 32;
inline constexpr std::size_t kG1Bytes = 64;
inline constexpr std::size_t kG2Bytes = 128;

/// Encodes a prime for a file header, preceded by its size in bytes.
[[nodiscard]] std::string prime_bytes(const Limbs& prime);
void expect_prime(ByteReader& in, const Limbs& prime);

/// Reads a number below r that is not in Montgomery form.
Fr read_number(ByteReader& in);

G1 read_g1(ByteReader& in);
G2 read_g2(ByteReader& in);

[[nodiscard]] std::string packed(const G1& point);
[[nodiscard]] std::string packed(const G2& point);

/// Returns a reader for the section with this id. A missing section is treated as empty.
[[nodiscard]] ByteReader open_section(const BinFile& file, std::uint32_t id);

/// Returns a section that must consist of `count` points of `size` bytes each. If it does not,
/// records the error in `status`, unless that already holds one.
[[nodiscard]] std::string_view view_points(const BinFile& file, std::uint32_t id,
                                           std::uint64_t count, std::size_t size, Result<>& status);

}  // namespace vcp::zk
