// SPDX-License-Identifier: Apache-2.0
#include "network.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "advice.hpp"
#include "vcp/wasm/reader.hpp"
#include "vcp/wasm/sections.hpp"

namespace vcp::wasm2r1cs {
namespace {

/// Most coefficients are powers of two and are stored as an exponent. This code marks any other
/// coefficient, which follows in 16 bytes.
constexpr std::uint8_t kFullCoefficient = 0x7f;

unsigned trailing_zeros(Integer value) {
  unsigned count = 0;
  for (; (value & 1) == 0; value >>= 1) ++count;
  return count;
}

void append_sum(std::string& out, const Linear& sum) {
  wasm::append_unsigned(out, sum.terms().size());
  Wire last = 0;
  for (const auto& [wire, coefficient] : sum.terms()) {
    wasm::append_unsigned(out, wire - last);
    last = wire;
    const Integer size = coefficient < 0 ? -coefficient : coefficient;
    const unsigned shift = trailing_zeros(size);
    if (size == power(shift)) {
      out.push_back(static_cast<char>(shift | (coefficient < 0 ? 0x80U : 0U)));
      continue;
    }
    out.push_back(static_cast<char>(kFullCoefficient));
    for (unsigned i = 0; i < 128; i += 8) out.push_back(static_cast<char>(coefficient >> i));
  }
}

std::vector<Term> read_sum(wasm::Reader& in) {
  std::vector<Term> terms(in.u32());
  Wire wire = 0;
  for (Term& term : terms) {
    wire += in.u32();
    term.wire = wire;
    const std::uint8_t code = in.byte();
    if (code != kFullCoefficient) {
      term.coefficient = (code & 0x80U) != 0 ? -power(code & 0x7fU) : power(code);
      continue;
    }
    term.coefficient = 0;
    for (unsigned i = 0; i < 128; i += 8) term.coefficient |= Integer{in.byte()} << i;
  }
  return terms;
}

/// The initial value of FNV-1a. A fixed hash function keeps deduplication the same on all machines.
constexpr std::uint64_t kFnvOffsetBasis = 0xcbf29ce484222325;
constexpr std::uint64_t hash(std::uint64_t before, std::uint64_t next) {
  return (before ^ next) * 0x100000001b3;
}

Bits known_bits(Integer value) {
  Bits bits;
  for (; value != 0; value >>= 1) bits.emplace_back((value & 1) != 0);
  return bits;
}

/// The up to three wires that index a gate's truth table, in ascending order.
class Leaves {
 public:
  /// Adds a wire unless it is constant or already present. Returns false if there is no room.
  bool add(Wire wire) {
    if (wire == kOne || contains(wire)) return true;
    if (count_ == wires_.size()) return false;
    unsigned at = count_++;
    for (; at > 0 && wires_[at - 1] > wire; --at) wires_[at] = wires_[at - 1];
    wires_[at] = wire;
    return true;
  }
  [[nodiscard]] bool contains(Wire wire) const { return place(wire) < count_; }
  [[nodiscard]] unsigned place(Wire wire) const {
    return static_cast<unsigned>(std::find(wires_.begin(), wires_.begin() + count_, wire) -
                                 wires_.begin());
  }
  void remove(unsigned place) {
    std::copy(wires_.begin() + place + 1, wires_.end(), wires_.begin() + place);
    wires_[--count_] = kOne;
  }
  [[nodiscard]] unsigned count() const { return count_; }
  [[nodiscard]] const std::array<Wire, 3>& wires() const { return wires_; }

 private:
  std::array<Wire, 3> wires_ = {};
  unsigned count_ = 0;
};

/// Returns the truth table without the input at `place`, or nothing if the table depends on that
/// input. The later inputs move down by one, and the result ignores its last input.
std::optional<std::uint8_t> without(std::uint8_t table, unsigned place) {
  constexpr std::array<unsigned, 3> kWhereZero = {0x55, 0x33, 0x0f};
  const unsigned where_zero = table & kWhereZero.at(place);
  if (where_zero != (table >> (1U << place) & kWhereZero.at(place))) return std::nullopt;
  unsigned half = where_zero;  // pack its four bits into the low half
  if (place == 0) half = (half | half >> 1U) & 0x33U;
  if (place <= 1) half = (half | half >> 2U) & 0x0fU;
  return static_cast<std::uint8_t>(half | half << 4U);
}

}  // namespace

/// Looking up this many bytes takes about as long as one instruction.
constexpr std::size_t kBytesPerStep = 256;

void Network::count_steps(std::uint64_t steps) {
  steps_ += steps;
  if (steps_ > limits_.steps) {
    wasm::refuse(Code::too_large,
                 fmt::format("the program takes more than {} steps to compile. Shorten its "
                             "loops, or lower --max-rounds or --input-bytes",
                             limits_.steps));
  }
}

void Network::count_bytes(std::uint64_t bytes) {
  bytes_ += bytes;
  if (bytes_ > limits_.bytes) {
    wasm::refuse(Code::too_large,
                 fmt::format("the program takes more than {} MiB to compile", limits_.bytes >> 20));
  }
}

Wire Network::input() { return add(Node{.kind = Kind::input, .bits = {}}); }

Linear Network::product(const Linear& a, const Linear& b, const Linear& c) {
  if (a.known()) return b * a.low() + c;
  if (b.known()) return a * b.low() + c;
  const auto [low, high] = std::ranges::minmax(
      {a.low() * b.low(), a.low() * b.high(), a.high() * b.low(), a.high() * b.high()});
  return {add(Kind::product, {&a, &b, &c}), low + c.low(), high + c.high()};
}

Linear Network::choose(Bit bit, const Linear& yes, const Linear& no) {
  if (bit.known()) return bit.value() ? yes : no;
  const Linear difference = yes - no;
  if (difference.terms().empty()) return yes.within(no.low(), no.high());
  return product(bit, difference, no)
      .within(std::min(yes.low(), no.low()), std::max(yes.high(), no.high()));
}

Linear Network::shortened(const Linear& sum) {
  const Linear one(1);
  const Linear nothing;
  return {add(Kind::product, {&sum, &one, &nothing}), sum.low(), sum.high()};
}

/// An input that is itself a gate is "opened", that is, replaced by its leaves, if the total stays
/// within three leaves. The intermediate gate then costs nothing unless something else needs it.
Bit Network::gate(std::uint8_t table, const std::array<Bit, 3>& inputs) {
  const auto is_open = [&](unsigned opened, unsigned i) {
    return (opened >> i & 1U) != 0 && nodes_[inputs[i].wire()].kind == Kind::gate;
  };
  Leaves leaves;
  unsigned opened = 8;
  for (bool fits = false; !fits;) {  // the leaves always fit if no input is opened
    --opened;
    leaves = Leaves();
    fits = true;
    for (unsigned i = 0; i < 3; ++i) {
      if (!is_open(opened, i)) continue;
      for (const Wire leaf : nodes_[inputs[i].wire()].leaves) fits = leaves.add(leaf) && fits;
    }
    for (unsigned i = 0; i < 3; ++i) {
      const Wire wire = inputs[i].wire();
      if (is_open(opened, i)) continue;
      // If any input is opened, a gate that stays closed must be a leaf already.
      const bool there = wire == kOne || leaves.contains(wire);
      if (opened != 0 && nodes_[wire].kind == Kind::gate && !there) fits = false;
      fits = leaves.add(wire) && fits;
    }
  }

  std::uint8_t looked_up = 0;
  for (unsigned values = 0; values < 8; ++values) {
    const auto leaf = [&](Wire wire) {
      return wire == kOne || (values >> leaves.place(wire) & 1U) != 0 ? 1U : 0U;
    };
    unsigned number = 0;
    for (unsigned i = 0; i < 3; ++i) {
      const Node& node = nodes_[inputs[i].wire()];
      unsigned value = 0;
      if (is_open(opened, i)) {
        const auto& [a, b, c] = node.leaves;
        value = node.table >> (leaf(a) | leaf(b) << 1U | leaf(c) << 2U) & 1U;
      } else {
        value = leaf(inputs[i].wire());
      }
      number |= (value ^ (inputs[i].negated() ? 1U : 0U)) << i;
    }
    looked_up = static_cast<std::uint8_t>(looked_up | (table >> number & 1U) << values);
  }
  for (unsigned i = leaves.count(); i-- > 0;) {
    if (const auto rest = without(looked_up, i)) {
      looked_up = *rest;
      leaves.remove(i);
    }
  }
  return add_gate(looked_up, leaves.wires());
}

Bit Network::add_gate(std::uint8_t table, const std::array<Wire, 3>& leaves) {
  const bool negated = (table & 1U) != 0;  // normalise so that all-zero leaves give zero
  if (negated) table = static_cast<std::uint8_t>(~table);
  const auto signed_bit = [negated](Bit bit) { return negated ? !bit : bit; };
  if (leaves[0] == kOne) return Bit(negated);
  if (leaves[1] == kOne) return signed_bit(Bit::of(leaves[0]));
  std::uint64_t key = hash(kFnvOffsetBasis, table);
  for (const Wire leaf : leaves) key = hash(key, leaf);
  const auto [found, fresh] = seen_.try_emplace(key, 0);
  if (!fresh) {
    const Node& there = nodes_[found->second];
    if (there.kind == Kind::gate && there.table == table && there.leaves == leaves) {
      return signed_bit(Bit::of(found->second));
    }
  }
  const Wire wire = add(Node{.kind = Kind::gate, .table = table, .leaves = leaves, .bits = {}});
  if (fresh) found->second = wire;
  return signed_bit(Bit::of(wire));
}

Bits Network::bits(const Linear& value) {
  if (value.known()) return known_bits(value.low());
  // If every unknown term is a multiple of a power of two, the low bits are constant.
  unsigned even = 127;
  for (const auto& [wire, coefficient] : value.terms()) {
    if (wire != kOne) even = std::min(even, trailing_zeros(coefficient));
  }
  const Integer rest = value.constant() & (power(even) - 1);
  const Linear multiple = (value - rest).shifted_down(even);
  Bits bits = known_bits(rest);
  bits.resize(even, Bit(false));
  auto upper = existing_bits(multiple);
  if (!upper) {
    const unsigned count = bit_length(multiple.high());
    const Wire first = add(Kind::split, {&multiple}, {static_cast<std::uint8_t>(count)});
    upper = parts(first, 0, count);
  }
  bits.insert(bits.end(), upper->begin(), upper->end());
  return bits;
}

/// Returns the bits of a sum if it is already in binary form: bits with distinct power-of-two
/// weights, plus a constant that uses only the remaining positions.
std::optional<Bits> Network::existing_bits(const Linear& value) const {
  Bits bits(bit_length(value.high()), Bit(false));
  Integer constant = value.constant();
  Integer taken = 0;
  for (const auto& [wire, coefficient] : value.terms()) {
    if (wire == kOne) continue;
    const Integer weight = coefficient < 0 ? -coefficient : coefficient;
    const unsigned place = trailing_zeros(weight);
    if (!is_bit(wire) || weight != power(place) || (taken & weight) != 0 || place >= bits.size()) {
      return std::nullopt;
    }
    taken |= weight;
    if (coefficient < 0) constant -= weight;  // -b is (1 - b) - 1
    bits[place] = coefficient < 0 ? !Bit::of(wire) : Bit::of(wire);
  }
  if (constant < 0 || (constant & taken) != 0 || bit_length(constant) > bits.size()) {
    return std::nullopt;
  }
  for (unsigned i = 0; i < bits.size(); ++i) {
    if ((constant >> i & 1) != 0) bits[i] = Bit(true);
  }
  return bits;
}

Bit Network::is_zero(const Linear& value) {
  if (value.low() > 0 || value.high() < 0) return Bit(false);
  if (value.known()) return Bit(true);
  const auto& terms = value.terms();
  const Term last = terms.back();
  const bool single = terms.size() == (value.constant() == 0 ? 1 : 2);
  if (single && is_bit(last.wire)) {
    if (value.constant() == 0) return !Bit::of(last.wire);
    return value.constant() == -last.coefficient ? Bit::of(last.wire) : Bit(false);
  }
  return Bit::of(add(Kind::zero, {&value}));
}

Bit Network::is_negative(const Linear& value) {
  if (value.low() >= 0) return Bit(false);
  if (value.high() < 0) return Bit(true);
  const unsigned size = bit_length(std::max(-value.low() - 1, value.high()));
  Bits shifted = bits(value + power(size));
  shifted.resize(size + 1, Bit(false));
  return !shifted.back();
}

Network::Division Network::divide(const Linear& a, const Linear& b) {
  if (a.known() && b.known()) return {known_bits(a.low() / b.low()), known_bits(a.low() % b.low())};
  if (a.high() < b.low()) return {{}, bits(a)};
  const std::array<std::uint8_t, 3> counts = {
      static_cast<std::uint8_t>(bit_length(a.high() / b.low())),
      static_cast<std::uint8_t>(bit_length(std::min(a.high(), b.high() - 1))),
      static_cast<std::uint8_t>(bit_length(b.high() - 1))};
  const Wire first = add(Kind::divide, {&a, &b}, counts);
  return {parts(first, 0, counts[0]), parts(first, counts[0], counts[1])};
}

void Network::forbid(const Linear& a, const Linear& b, std::string_view reason) {
  if (a.terms().empty() || b.terms().empty()) return;
  const std::size_t before = nodes_.size();
  const Wire check = add(Kind::check, {&a, &b});
  if (nodes_.size() == before) return;  // the same check already exists
  const auto place = static_cast<std::uint32_t>(reasons_.size());
  const auto [found, fresh] = reason_places_.emplace(reason, place);
  if (fresh) reasons_.append(reason).push_back('\0');
  nodes_[check].reason = found->second;
}

std::vector<std::vector<Term>> Network::sums(const Node& node) const {
  const std::size_t count = node.kind == Kind::product                              ? 3
                            : node.kind == Kind::divide || node.kind == Kind::check ? 2
                                                                                    : 1;
  wasm::Reader in(std::string_view(sums_).substr(node.sums));
  std::vector<std::vector<Term>> sums;
  while (sums.size() < count) sums.push_back(read_sum(in));
  return sums;
}

bool Network::is_bit(Wire wire) const {
  const Kind kind = nodes_[wire].kind;
  return kind != Kind::input && kind != Kind::product;
}

Bits Network::parts(Wire first, unsigned begin, unsigned count) const {
  Bits bits;
  for (unsigned i = 0; i < count; ++i) bits.push_back(Bit::of(first + begin + i));
  return bits;
}

Wire Network::add(Kind kind, std::initializer_list<const Linear*> sums,
                  const std::array<std::uint8_t, 3>& bits) {
  std::string text;
  for (const Linear* sum : sums) append_sum(text, *sum);
  count_steps(text.size() / kBytesPerStep);
  std::uint64_t key = hash(kFnvOffsetBasis, static_cast<std::uint64_t>(kind));
  for (const char c : text) key = hash(key, static_cast<std::uint8_t>(c));
  if (const auto found = seen_.find(key); found != seen_.end()) {
    const Node& there = nodes_[found->second];
    if (there.kind == kind && there.bits == bits &&
        std::string_view(sums_).substr(there.sums, text.size()) == text) {
      return found->second;
    }
  }
  const std::size_t place = sums_.size();
  count_bytes(text.size());
  sums_ += text;
  const Wire first =
      add(Node{.kind = kind, .sums = static_cast<std::uint32_t>(place), .bits = bits});
  for (unsigned i = 1; i < unsigned{bits[0]} + bits[1] + bits[2]; ++i) {
    add(Node{.kind = Kind::part, .sums = first, .bits = {}});
  }
  seen_.try_emplace(key, first);
  return first;
}

Wire Network::add(const Node& node) {
  if (nodes_.size() >= limits_.wires) {
    wasm::refuse(
        Code::too_large,
        fmt::format("the program computes more than {} values that depend on its inputs. {}",
                    limits_.wires, advice::kSize));
  }
  count_bytes(sizeof(Node) + 2 * sizeof(decltype(seen_)::value_type));
  nodes_.push_back(node);
  nodes_.back().origin = origin_;
  return static_cast<Wire>(nodes_.size() - 1);
}

}  // namespace vcp::wasm2r1cs
