// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "linear.hpp"

namespace vcp::wasm2r1cs {

/// A circuit's computation before it is laid out as constraints: a list of wires, each with a rule
/// that computes it from earlier wires. The layout omits unused wires, so callers may create more
/// wires than they end up using.
class Network {
 public:
  enum class Kind : std::uint8_t {
    input,    ///< an input
    gate,     ///< a Boolean function of up to three bits, its leaves
    product,  ///< a·b + c
    split,    ///< the bits of a number; this wire is the first bit
    zero,     ///< whether a number is zero
    divide,   ///< the bits of a / b, of a % b and of b - 1 - a % b; this wire is the first bit
    part,     ///< a later bit of the preceding split or division
    check,    ///< an assertion that a·b is zero; has no value
  };

  struct Node {
    Kind kind = Kind::input;
    std::uint8_t table = 0;            ///< a gate's truth table
    std::uint32_t origin = 0;          ///< see set_origin()
    std::array<Wire, 3> leaves = {};   ///< a gate's inputs, in ascending order, padded with kOne
    std::uint32_t sums = 0;            ///< the operands' offset in `sums_`, or a part's first wire
    std::array<std::uint8_t, 3> bits;  ///< the bit count of each result of a split or division
    std::uint32_t reason = 0;          ///< the offset of a check's message in reasons()
  };

  /// Resource limits for compiling a program. Exceeding one throws a `too_large` wasm::Refusal.
  struct Limits {
    std::size_t wires;
    std::uint64_t steps;  ///< one step is about one instruction
    std::uint64_t bytes;  ///< approximate memory use
  };

  explicit Network(const Limits& limits) : limits_(limits), nodes_(1) {}

  /// Counts work or memory against the limits.
  void count_steps(std::uint64_t steps);
  void count_bytes(std::uint64_t bytes);
  void release_bytes(std::uint64_t bytes) { bytes_ -= bytes; }

  /// Sets the origin that new wires are charged to: a function's index plus one, or 0 for none.
  void set_origin(std::uint32_t origin) { origin_ = origin; }
  [[nodiscard]] std::uint32_t origin() const { return origin_; }

  Wire input();

  /// Returns a·b + c. The bounds of the result must fit in an Integer.
  Linear product(const Linear& a, const Linear& b, const Linear& c = 0);
  /// Returns `yes` if the bit is set, and `no` otherwise.
  Linear choose(Bit bit, const Linear& yes, const Linear& no);
  /// Returns a single wire that equals `sum`. Use it to keep sums from growing too long.
  Linear shortened(const Linear& sum);

  /// Returns the bit of `table` at the index formed by `inputs`, least significant first.
  Bit gate(std::uint8_t table, const std::array<Bit, 3>& inputs);
  Bit both(Bit a, Bit b) { return gate(0x88, {a, b, Bit(false)}); }
  Bit either(Bit a, Bit b) { return gate(0xee, {a, b, Bit(false)}); }
  Bit differ(Bit a, Bit b) { return gate(0x66, {a, b, Bit(false)}); }
  Bit choose(Bit bit, Bit yes, Bit no) { return gate(0xd8, {bit, yes, no}); }

  /// Returns the bits of a non-negative number, as many as its upper bound needs.
  Bits bits(const Linear& value);
  Bit is_zero(const Linear& value);
  Bit is_negative(const Linear& value);

  struct Division {
    Bits quotient;
    Bits remainder;
  };
  /// Divides a non-negative number by a positive one. Both must be below 2^64.
  Division divide(const Linear& a, const Linear& b);

  /// Constrains a·b to be zero. Otherwise, the witness generator fails with the message `reason`.
  /// The message is part of the generator, so rewording it changes the hash in the manifest.
  void forbid(const Linear& a, const Linear& b, std::string_view reason);

  /// Keeps a wire even if nothing needs it.
  void keep(Wire wire) { kept_.push_back(wire); }

  [[nodiscard]] const std::vector<Node>& nodes() const { return nodes_; }
  [[nodiscard]] const std::vector<Wire>& kept() const { return kept_; }
  [[nodiscard]] const std::string& reasons() const { return reasons_; }
  /// Returns the operands of a node, which must not be an input, a gate or a part.
  [[nodiscard]] std::vector<std::vector<Term>> sums(const Node& node) const;

 private:
  [[nodiscard]] bool is_bit(Wire wire) const;
  /// Adds a node, or finds an identical one, and returns its first wire.
  Wire add(Kind kind, std::initializer_list<const Linear*> sums,
           const std::array<std::uint8_t, 3>& bits = {});
  Wire add(const Node& node);
  Bit add_gate(std::uint8_t table, const std::array<Wire, 3>& leaves);
  Bits parts(Wire first, unsigned begin, unsigned count) const;
  std::optional<Bits> existing_bits(const Linear& value) const;

  Limits limits_;
  std::uint64_t steps_ = 0;
  std::uint64_t bytes_ = 0;
  std::uint32_t origin_ = 0;
  std::vector<Node> nodes_;
  std::vector<Wire> kept_;
  std::string sums_;
  std::string reasons_;
  boost::unordered_flat_map<std::string, std::uint32_t> reason_places_;
  boost::unordered_flat_map<std::uint64_t, Wire>
      seen_;  ///< nodes by content hash, for deduplication
};

}  // namespace vcp::wasm2r1cs
