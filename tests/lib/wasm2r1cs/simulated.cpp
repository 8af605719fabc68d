// SPDX-License-Identifier: Apache-2.0
#include "simulated.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <span>

#include "r1cs/rules.hpp"
#include "vcp/wasm/reader.hpp"

namespace vcp::wasm2r1cs {
namespace {

using zk::Fr;

__extension__ using Unsigned = unsigned __int128;

std::uint32_t read_u32(wasm::Reader& in) {
  std::uint32_t value = 0;
  for (int shift = 0; shift < 32; shift += 8) value |= std::uint32_t{in.byte()} << shift;
  return value;
}

FieldSum read_field_sum(wasm::Reader& in) {
  FieldSum sum(read_u32(in));
  for (FieldTerm& term : sum) {
    term.place = read_u32(in);
    term.coefficient = Fr::from_le(in.take(32)).value();
  }
  return sum;
}

Fr value_of(const FieldSum& sum, const std::vector<Fr>& witness) {
  Fr value;
  for (const auto& [place, coefficient] : sum) value = value + coefficient * witness[place];
  return value;
}

Fr to_field(Integer value) {
  const Integer size = value < 0 ? -value : value;
  const Fr scalar =
      Fr::reduce({static_cast<std::uint64_t>(size), static_cast<std::uint64_t>(size >> 64), 0, 0});
  return value < 0 ? -scalar : scalar;
}

/// An interpreter for the witness generation rules.
class Calculation {
 public:
  Calculation(const Constraints& constraints, std::string_view reasons, Wire lie)
      : rules_(constraints.rules), reasons_(reasons), lie_(lie) {
    values_.resize(constraints.first);
    values_[kOne] = 1;
  }

  void set(Wire place, std::uint64_t value) { values_[place] = value; }

  /// Runs the rules. Returns the reason for a failure, or an empty string.
  std::string run() {
    for (;;) {
      const Rule rule{rules_.byte()};
      switch (rule) {
        case Rule::end:
          return "";
        case Rule::product: {
          const auto a = static_cast<Unsigned>(sum());
          const auto b = static_cast<Unsigned>(sum());
          add(static_cast<Integer>(a * b + static_cast<Unsigned>(sum())));
          break;
        }
        case Rule::gate: {
          const unsigned table = rules_.byte();
          unsigned number = 0;
          for (unsigned i = 0; i < 3; ++i) number |= static_cast<unsigned>(values_[wire()]) << i;
          add(table >> (number & 7U) & 1U);
          break;
        }
        case Rule::split: {
          const unsigned count = rules_.byte();
          add_bits(sum(), count);
          break;
        }
        case Rule::zero: {
          const Integer value = sum();
          add(value == 0 ? 1 : 0);
          inverses_.push_back(static_cast<Wire>(values_.size()));
          add(value);
          break;
        }
        case Rule::divide: {
          const std::array<unsigned, 3> counts = {rules_.byte(), rules_.byte(), rules_.byte()};
          const Integer a = sum();
          const Integer b = sum();
          if (b <= 0 || a < 0) return "a lie that would not come that far";
          Integer quotient = a / b;
          if (values_.size() == lie_) {  // the remainder compensates for the lie
            quotient += quotient == 0 ? 1 : -1;
            has_lied_ = true;
          }
          const Integer remainder = a - quotient * b;
          add_bits(quotient, counts[0]);
          add_bits(remainder, counts[1]);
          add_bits(b - 1 - remainder, counts[2]);
          break;
        }
        case Rule::assign: {
          const std::uint32_t place = rules_.u32();
          values_[place] = sum() + (place == lie_ ? 1 : 0);
          break;
        }
        case Rule::check: {
          const std::string_view reason = reasons_.substr(rules_.u32());
          const Integer a = sum();
          const Integer b = sum();
          if (a != 0 && b != 0 && lie_ == kOne)
            return std::string(reason.substr(0, reason.find('\0')));
          break;
        }
      }
    }
  }

  [[nodiscard]] std::vector<Fr> values() const {
    std::vector<Fr> values;
    std::ranges::transform(values_, std::back_inserter(values), to_field);
    for (const Wire place : inverses_) values[place] = values[place].inverse();
    return values;
  }

 private:
  Wire wire() {
    const std::uint32_t ago = rules_.u32();
    return ago == 0 ? kOne : static_cast<Wire>(values_.size() - ago);
  }

  Integer sum() {
    Unsigned total = 0;  // lies may go past the end
    for (std::uint32_t left = rules_.u32(); left > 0; --left) {
      const auto value = static_cast<Unsigned>(values_[wire()]);
      const unsigned code = rules_.byte();
      const Unsigned term = value << (code & 0x7fU);
      total = (code & 0x80U) != 0 ? total - term : total + term;
    }
    return static_cast<Integer>(total);
  }

  void add(Integer value) {
    if (values_.size() == lie_ && !has_lied_) value = value == 0 ? 1 : value - 1;
    values_.push_back(value);
  }

  void add_bits(Integer value, unsigned count) {
    for (unsigned i = 0; i < count; ++i) add(value >> i & 1);
  }

  wasm::Reader rules_;
  std::string_view reasons_;
  Wire lie_;
  bool has_lied_ = false;
  std::vector<Integer> values_;
  std::vector<Wire> inverses_;
};

BuildResult built_of(std::string_view binary, const Options& options) {
  const auto info = wasm::inspect(binary);
  if (!info) throw wasm::Refusal{info.error()};
  Module module(wasm::decode(binary).value());
  return build(module, *info, options);
}

}  // namespace

Simulated::Simulated(std::string_view binary, const Options& options)
    : built_(built_of(binary, options)) {
  wasm::Reader in(constraints_.rows.bytes());
  while (!in.at_end()) {
    Row& row = rows_.emplace_back();
    for (FieldSum* sum : {&row.a, &row.b, &row.c}) *sum = read_field_sum(in);
  }
}

Simulated::Witness Simulated::run(const std::vector<std::uint64_t>& inputs, Wire lie) const {
  Calculation calculation(constraints_, lowered_.network.reasons(), lie);
  std::size_t next = 0;
  for (const InputSignal& signal : lowered_.inputs) {
    for (const auto& value : signal.values) {
      calculation.set(constraints_.places[value.place], inputs.at(next++));
    }
  }
  std::string refusal = calculation.run();
  if (!refusal.empty()) return {.refusal = std::move(refusal), .values = {}};
  std::vector<Fr> values = calculation.values();
  // Each row of a hash determines the single value on its right-hand side.
  values.resize(constraints_.wires);
  for (const Row& row : rows_) {
    if (row.c.size() != 1 || constraints_.hashes.empty()) continue;
    const Wire place = row.c.front().place;
    if (place >= constraints_.hashing || place == constraints_.hashes.back().hash) {
      values[place] = value_of(row.a, values) * value_of(row.b, values);
    }
  }
  return {.refusal = {}, .values = std::move(values)};
}

bool Simulated::cuts_a_loop() const {
  return std::ranges::any_of(built_.loops, [](const auto& loop) { return loop.second.is_cut; });
}

bool Simulated::satisfies(const std::vector<Fr>& witness) const {
  return std::ranges::all_of(rows_, [&](const Row& row) {
    return value_of(row.a, witness) * value_of(row.b, witness) == value_of(row.c, witness);
  });
}

/// Suppose a·b = c holds, and a value has coefficients α, β and γ in these sums. Adding d to it
/// preserves the equation if d·(αβ·d + (α·b + β·a - γ)) = 0. So each row allows every d, one
/// nonzero d, or none.
std::optional<Wire> Simulated::find_freedom(const std::vector<Fr>& witness) const {
  struct Factors {
    Fr a, b, c;
  };
  struct Choice {
    bool none = false;
    std::optional<std::pair<Fr, Fr>> only = {};  ///< a fraction
  };
  std::vector<Choice> choices(witness.size());
  for (const Row& row : rows_) {
    std::map<Wire, Factors> factors;
    for (const auto& [place, factor] : row.a) factors[place].a = factor;
    for (const auto& [place, factor] : row.b) factors[place].b = factor;
    for (const auto& [place, factor] : row.c) factors[place].c = factor;
    const Fr a = value_of(row.a, witness);
    const Fr b = value_of(row.b, witness);
    for (const auto& [place, factor] : factors) {
      Choice& choice = choices[place];
      const Fr square = factor.a * factor.b;
      const Fr single = factor.a * b + factor.b * a - factor.c;
      if (square.is_zero() && single.is_zero()) continue;
      const bool contradicts =
          choice.only && choice.only->first * square != single * choice.only->second;
      if (square.is_zero() || single.is_zero() || contradicts) {
        choice.none = true;
      } else if (!choice.only) {
        choice.only = {single, square};
      }
    }
  }
  for (Wire place = 1; place < witness.size(); ++place) {
    const bool is_inverse = std::ranges::binary_search(constraints_.inverses, place);
    if (!choices[place].none && !(is_inverse && witness[place].is_zero())) return place;
  }
  return std::nullopt;
}

std::optional<Wire> Simulated::find_lie(const std::vector<std::uint64_t>& inputs,
                                        std::size_t most) const {
  const std::vector<Fr> honest = run(inputs).values;
  const Wire places = constraints_.hashing - constraints_.first;
  const auto step = static_cast<Wire>(places / most + 1);
  for (Wire place = constraints_.first; place < constraints_.hashing; place += step) {
    const bool is_inverse = std::ranges::binary_search(constraints_.inverses, place);
    if (is_inverse && honest[place].is_zero()) continue;
    const Witness witness = run(inputs, place);
    if (witness.refusal.empty() && witness.values != honest && satisfies(witness.values)) {
      return place;
    }
  }
  return std::nullopt;
}

}  // namespace vcp::wasm2r1cs
