// SPDX-License-Identifier: Apache-2.0
// Shamir's secret sharing, modulo the order of Ed25519's group.
#include <sodium.h>

#include <algorithm>
#include <array>

#include "vcp/base/check.hpp"
#include "vcp/fl/secure.hpp"

namespace vcp::fl {
namespace {

using Scalar = std::array<unsigned char, crypto_core_ed25519_SCALARBYTES>;
static_assert(sizeof(Scalar) == kSecretBytes);

Scalar to_scalar(std::string_view bytes) {
  std::array<unsigned char, crypto_core_ed25519_NONREDUCEDSCALARBYTES> wide{};
  std::ranges::copy(bytes, wide.begin());
  Scalar reduced{};
  crypto_core_ed25519_scalar_reduce(reduced.data(), wide.data());
  return reduced;
}

Scalar scalar_product(const Scalar& a, const Scalar& b) {
  Scalar product{};
  crypto_core_ed25519_scalar_mul(product.data(), a.data(), b.data());
  return product;
}

/// Returns the holder's Lagrange coefficient at zero: Π x_j / (x_j − x_i) over all j ≠ i.
Scalar lagrange_coefficient(const Shares& holder, std::span<const Shares> holders) {
  const Scalar x_i{holder.point};
  Scalar numerator{1};
  Scalar denominator{1};
  for (const Shares& other : holders) {
    if (&other == &holder) continue;
    const Scalar x_j{other.point};
    Scalar difference{};
    crypto_core_ed25519_scalar_sub(difference.data(), x_j.data(), x_i.data());
    numerator = scalar_product(numerator, x_j);
    denominator = scalar_product(denominator, difference);
  }
  Scalar inverse{};
  const int status = crypto_core_ed25519_scalar_invert(inverse.data(), denominator.data());
  VCP_CHECK(status == 0);
  return scalar_product(numerator, inverse);
}

}  // namespace

std::vector<std::string> combine_shares(std::span<const Shares> holders) {
  VCP_CHECK(!holders.empty());
  std::vector<Scalar> sums(holders.front().values.size() / kSecretBytes);
  for (const Shares& holder : holders) {
    VCP_CHECK(holder.values.size() == sums.size() * kSecretBytes);
    const Scalar coefficient = lagrange_coefficient(holder, holders);
    for (std::size_t i = 0; i < sums.size(); ++i) {
      const Scalar share = to_scalar(holder.values.substr(i * kSecretBytes, kSecretBytes));
      const Scalar term = scalar_product(coefficient, share);
      crypto_core_ed25519_scalar_add(sums[i].data(), sums[i].data(), term.data());
    }
  }
  std::vector<std::string> secrets;
  for (const Scalar& sum : sums) secrets.emplace_back(sum.begin(), sum.end());
  return secrets;
}

}  // namespace vcp::fl
