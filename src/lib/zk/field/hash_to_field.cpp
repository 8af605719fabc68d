// SPDX-License-Identifier: Apache-2.0
#include "vcp/zk/hash_to_field.hpp"

#include <array>
#include <string>
#include <utility>

#include "keccak.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/hash.hpp"

namespace vcp::zk {
namespace {

constexpr std::array<std::string_view, 3> kHashNames = {"default", "keccak256", "sha256"};

/// Reduces a big-endian number of whole 64-bit words modulo r.
Fr reduce_big_endian(std::string_view bytes) {
  const Fr base = Fr::reduce({0, 1, 0, 0});
  Fr number;
  for (; !bytes.empty(); bytes.remove_prefix(8)) number = number * base + Fr(read_u64(bytes));
  return number;
}

}  // namespace

std::span<const std::string_view> names_of(HashToField) { return kHashNames; }

std::string_view to_string(HashToField hash) { return kHashNames.at(std::to_underlying(hash)); }

Fr hash_with_tag(std::string_view tag, std::string_view bytes) {
  constexpr char kLength = 48;
  constexpr std::size_t kHashBlockBytes = 64;
  const auto block = [tag](const std::string& head, char number) {
    return std::string(
        sha256(head + number + std::string(tag) + static_cast<char>(tag.size())).view());
  };
  std::string seed = block(std::string(kHashBlockBytes, '\0').append(bytes) + '\0' + kLength, 0);
  const std::string first = block(seed, 1);
  for (std::size_t i = 0; i < seed.size(); ++i) seed[i] = static_cast<char>(seed[i] ^ first[i]);
  return reduce_big_endian((first + block(seed, 2)).substr(0, kLength));
}

Fr hash_to_field(HashToField hash, std::string_view bytes) {
  switch (hash) {
    case HashToField::gnark_default:
      return hash_with_tag("bsb22-commitment", bytes);
    case HashToField::keccak256:
      return reduce_big_endian(keccak256(bytes));
    case HashToField::sha256:
      return reduce_big_endian(sha256(bytes).view());
  }
  std::unreachable();
}

}  // namespace vcp::zk
