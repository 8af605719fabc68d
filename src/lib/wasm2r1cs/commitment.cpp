// SPDX-License-Identifier: Apache-2.0
#include "commitment.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm2r1cs/compile.hpp"
#include "vcp/wasm2r1cs/opening.hpp"
#include "vcp/zk/poseidon.hpp"

namespace vcp::wasm2r1cs {
namespace {

using zk::Fr;
using zk::Poseidon;

/// The rows of one hash. They use local indexes, in this order: the constant one, the inputs, the
/// intermediate values and the hash.
struct HashRows {
  std::vector<std::array<FieldSum, 3>> rows;
  Wire hash = 0;
};

/// Builds HashRows by running Poseidon on a state whose elements are linear combinations.
class HashRowsBuilder {
 public:
  explicit HashRowsBuilder(const Poseidon& poseidon)
      : poseidon_(poseidon), next_(static_cast<Wire>(poseidon.width())) {
    for (Wire place = kOne; place < next_; ++place) places_.push_back(place);
    state_.assign(poseidon.width(), Number(places_.size()));
    for (std::size_t i = 1; i < state_.size(); ++i) state_[i][i] = Fr(1);  // element 0 is zero
  }

  HashRows run() {
    for (std::size_t round = 0; round < poseidon_.rounds(); ++round) {
      for (std::size_t i = 0; i < state_.size(); ++i) {
        state_[i][0] = state_[i][0] + poseidon_.constants()[round * state_.size() + i];
      }
      if (poseidon_.is_full(round)) {
        std::vector<Wire> powers{kOne};
        for (const auto& number : state_) powers.push_back(fifth_power(number));
        places_ = std::move(powers);
        state_.assign(state_.size(), Number(places_.size()));
        for (std::size_t i = 0; i < state_.size(); ++i) state_[i][i + 1] = Fr(1);
      } else {
        places_.push_back(fifth_power(state_[0]));
        for (auto& number : state_) number.emplace_back();
        std::ranges::fill(state_[0], Fr(0));
        state_[0].back() = Fr(1);
      }
      mix();
    }
    rows_.push_back({sum_of(state_[0]), value(kOne), value(next_)});
    return {.rows = std::move(rows_), .hash = next_};
  }

 private:
  using Number = std::vector<Fr>;  ///< a coefficient for each element of `places_`

  void mix() {
    std::vector<Number> mixed(state_.size(), Number(places_.size()));
    for (std::size_t i = 0; i < state_.size(); ++i) {
      for (std::size_t j = 0; j < state_.size(); ++j) {
        const Fr& factor = poseidon_.matrix()[i * state_.size() + j];
        for (std::size_t k = 0; k < places_.size(); ++k) {
          if (!state_[j][k].is_zero()) mixed[i][k] = mixed[i][k] + factor * state_[j][k];
        }
      }
    }
    state_ = std::move(mixed);
  }

  Wire fifth_power(const Number& number) {
    const FieldSum x = sum_of(number);
    const Wire square = next_++;
    const Wire fourth = next_++;
    const Wire fifth = next_++;
    rows_.push_back({x, x, value(square)});
    rows_.push_back({value(square), value(square), value(fourth)});
    rows_.push_back({value(fourth), x, value(fifth)});
    return fifth;
  }

  static FieldSum value(Wire place) { return {{.place = place, .coefficient = Fr(1)}}; }

  FieldSum sum_of(const Number& number) const {
    FieldSum sum;
    for (std::size_t i = 0; i < places_.size(); ++i) {
      if (!number[i].is_zero()) sum.push_back({.place = places_[i], .coefficient = number[i]});
    }
    return sum;
  }

  const Poseidon& poseidon_;
  Wire next_;
  std::vector<std::array<FieldSum, 3>> rows_;
  std::vector<Wire> places_;
  std::vector<Number> state_;
};

/// The numbers that one hash absorbs, in addition to the salt or the previous hash.
constexpr std::size_t kNumbersPerStep = Poseidon::kMaxInputs - 1;

}  // namespace

Fr random_salt(Random& random) {
  Fr::Limbs limbs{};
  random.fill(std::as_writable_bytes(std::span(limbs)));
  return Fr::reduce(limbs);
}

Result<Fr> read_field_element(std::string_view text) {
  constexpr std::size_t kHexDigits = 64;
  std::optional<Fr> number;
  if (!text.starts_with("0x")) {
    number = Fr::from_decimal(text);
  } else if (const auto digits = text.substr(2); !digits.empty() && digits.size() <= kHexDigits) {
    const auto bytes = from_hex(std::string(kHexDigits - digits.size(), '0').append(digits));
    if (bytes) number = Fr::from_be(*bytes);
  }
  if (number) return *number;
  return fail(Code::invalid,
              "must be a number below the order of BN254 (any 31 bytes are), in decimal without "
              "sign or leading zeros, or in hexadecimal after 0x");
}

Result<Fr> read_salt(std::string_view text) {
  auto salt = read_field_element(text);
  VCP_TRY(salt);
  // Only one in 2^32 random 128-bit salts is below the limit.
  const Fr::Limbs limbs = salt->value();
  if (limbs[3] != 0 || limbs[2] != 0 || (limbs[1] >> 32U) != 0) return salt;
  return fail(Code::invalid,
              "must be a random number of at least 2^96, or the private arguments can be guessed "
              "from their commitment; vcp proofs commit makes one");
}

Fr commitment(const Fr& salt, std::span<const Fr> numbers) {
  Fr hash = salt;
  while (!numbers.empty()) {
    const std::size_t count = std::min(numbers.size(), kNumbersPerStep);
    std::vector<Fr> inputs{hash};
    inputs.insert(inputs.end(), numbers.begin(),
                  numbers.begin() + static_cast<std::ptrdiff_t>(count));
    numbers = numbers.subspan(count);
    hash = Poseidon(inputs.size()).hash(inputs);
  }
  return hash;
}

std::vector<HashStep> commit(Wire salt, std::span<const Wire> numbers, Wire commitment, Wire& next,
                             Rows& rows) {
  std::vector<HashStep> steps;
  std::map<std::size_t, HashRows> by_inputs;
  Wire first = salt;
  while (!numbers.empty()) {
    const std::size_t count = std::min(numbers.size(), kNumbersPerStep);
    HashStep& step = steps.emplace_back();
    step.inputs.push_back(first);
    step.inputs.insert(step.inputs.end(), numbers.begin(),
                       numbers.begin() + static_cast<std::ptrdiff_t>(count));
    numbers = numbers.subspan(count);
    const auto [found, fresh] = by_inputs.try_emplace(step.inputs.size());
    const HashRows& hash = found->second;
    if (fresh) found->second = HashRowsBuilder(Poseidon(step.inputs.size())).run();

    std::vector<Wire> places{kOne};
    places.insert(places.end(), step.inputs.begin(), step.inputs.end());
    while (places.size() < hash.hash) places.push_back(next++);
    step.hash = numbers.empty() ? commitment : next++;
    places.push_back(step.hash);
    for (auto row : hash.rows) {
      for (FieldSum& sum : row) {
        for (FieldTerm& term : sum) term.place = places[term.place];
      }
      rows.add(row[0], row[1], row[2]);
    }
    first = step.hash;
  }
  return steps;
}

}  // namespace vcp::wasm2r1cs
