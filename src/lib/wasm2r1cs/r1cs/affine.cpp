// SPDX-License-Identifier: Apache-2.0
#include "affine.hpp"

#include <algorithm>
#include <cstddef>

namespace vcp::wasm2r1cs {
namespace {

constexpr std::size_t kMaxAffineParts = 3;

bool is_small_factor(std::int64_t factor) { return factor > INT32_MIN && factor <= INT32_MAX; }

}  // namespace

Affine Affine::of(Word word) {
  if (word.known()) return {.constant = word.value, .width = word.width};
  return {.parts = {{.word = word.unknown, .factor = 1}}, .width = word.width};
}

std::optional<Affine> Affine::plus(const Affine& other, std::int64_t factor) const {
  if (!is_small_factor(factor)) return std::nullopt;
  Affine sum = *this;
  sum.constant += other.constant * static_cast<std::uint64_t>(factor);
  for (const Part& part : other.parts) {
    auto place = std::ranges::lower_bound(sum.parts, part.word, {}, &Part::word);
    if (place == sum.parts.end() || place->word != part.word) {
      place = sum.parts.insert(place, {.word = part.word, .factor = 0});
    }
    place->factor += part.factor * factor;
    if (!is_small_factor(place->factor)) return std::nullopt;
    if (place->factor == 0) sum.parts.erase(place);
  }
  if (sum.parts.size() > kMaxAffineParts) return std::nullopt;
  return sum;
}

std::int64_t Affine::multiple_of(const Parts& others) const {
  if (parts.empty() || parts.size() != others.size() || parts[0].word != others[0].word) return 0;
  const std::int64_t factor = parts[0].factor / others[0].factor;
  const auto matches = [factor](const Part& own, const Part& other) {
    return own.word == other.word && own.factor == other.factor * factor;
  };
  return std::ranges::equal(parts, others, matches) ? factor : 0;
}

}  // namespace vcp::wasm2r1cs
