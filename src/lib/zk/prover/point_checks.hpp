// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <atomic>
#include <span>
#include <string_view>
#include <vector>

#include "msm.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/system/threads.hpp"

// Validates whole arrays of untrusted packed points.

namespace vcp::zk {

template <class Isa>
bool is_reduced(const Mont<BasePrime, Isa>& x) {
  return less(x.limbs(), BasePrime::kModulus);
}
template <class F>
bool is_reduced(const Ext2<F>& x) {
  return is_reduced(x.c0) && is_reduced(x.c1);
}

/// Returns true if every point is reduced and on its curve.
template <class E>
bool all_on_curve(std::string_view points, unsigned threads) {
  static constexpr std::size_t kPart = 4096;
  const std::size_t count = points.size() / sizeof(Packed<E>);
  std::atomic<bool> good{true};
  in_parallel(threads, (count + kPart - 1) / kPart, [&](unsigned, std::size_t part) {
    const std::size_t end = std::min(count, (part + 1) * kPart);
    for (std::size_t i = part * kPart; good && i < end; ++i) {
      const auto point = unpack<Packed<E>>(points, i);
      if (!is_reduced(point.x) || !is_reduced(point.y) || !on_curve(point.affine())) good = false;
    }
  });
  return good;
}

/// Returns true if all the points, which must be on the twist, have order r. Tests ten random
/// linear combinations of them. If `random` is unpredictable, a point outside the subgroup is
/// missed with probability 2^-130 (docs/internals/groth16.md).
template <class E>
bool all_in_subgroup(std::string_view points, unsigned threads, Random& random) {
  static constexpr unsigned kScalarBits = 139;
  std::vector<Limbs> scalars(points.size() / sizeof(Packed<E>));
  random.fill(std::as_writable_bytes(std::span(scalars)));
  for (Limbs& k : scalars) k = {k[0], k[1], k[2] & ((1U << (kScalarBits - 128)) - 1), 0};
  const std::string_view packed(reinterpret_cast<const char*>(scalars.data()),
                                scalars.size() * sizeof(Limbs));
  const auto sums = Msm<E>(points, packed).window_sums(SignedDigits(14, kScalarBits), threads);
  return std::ranges::all_of(sums, [](const auto& sum) { return in_subgroup(sum.affine()); });
}

}  // namespace vcp::zk
