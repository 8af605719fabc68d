// SPDX-License-Identifier: Apache-2.0
#include "constraints.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>
#include <unordered_map>
#include <utility>

#include "rules.hpp"
#include "vcp/wasm/reader.hpp"
#include "vcp/wasm/sections.hpp"

namespace vcp::wasm2r1cs {
namespace {

using Kind = Network::Kind;
using Node = Network::Node;

/// Converts a gate's truth table to a multilinear polynomial in its leaves. Element i is the
/// coefficient of the product of the leaves whose bits are set in i.
std::array<int, 8> polynomial(std::uint8_t table) {
  std::array<int, 8> terms{};
  for (unsigned i = 0; i < 8; ++i) terms[i] = static_cast<int>(table >> i & 1U);
  for (unsigned leaf = 1; leaf < 8; leaf <<= 1U) {
    for (unsigned i = 0; i < 8; ++i) {
      if ((i & leaf) != 0) terms[i] -= terms[i ^ leaf];
    }
  }
  return terms;
}

/// The set of wires that the outputs, the checks, and the kept and committed wires depend on.
class LiveWires {
 public:
  LiveWires(const Network& network, const Signals& signals)
      : network_(network), needed_(network.nodes().size(), false) {
    for (const Linear& output : signals.outputs) mark(output.terms());
    for (const Wire wire : network.kept()) needed_[wire] = true;
    for (const Wire wire : signals.committed) needed_[wire] = true;
    for (std::size_t i = needed_.size(); i-- > 1;) visit(static_cast<Wire>(i));
  }

  [[nodiscard]] bool operator[](Wire wire) const { return needed_[wire]; }

 private:
  void visit(Wire wire) {
    const Node& node = network_.nodes()[wire];
    if (node.kind == Kind::check) needed_[wire] = true;
    if (!needed_[wire]) return;
    if (node.kind == Kind::part) {
      needed_[node.sums] = true;
    } else if (node.kind == Kind::gate) {
      for (const Wire leaf : node.leaves) needed_[leaf] = true;
    } else if (node.kind != Kind::input) {
      for (const auto& sum : network_.sums(node)) mark(sum);
    }
  }

  void mark(std::span<const Term> sum) {
    for (const Term& term : sum) needed_[term.wire] = true;
  }

  const Network& network_;
  std::vector<bool> needed_;
};

class Layout {
 public:
  Layout(const Network& network, const Signals& signals, std::size_t max_rows)
      : network_(network),
        signals_(signals),
        max_bytes_(max_rows * Rows::kMaxAverageBytes),
        live_(network, signals),
        result_(max_rows) {
    places_.resize(network.nodes().size(), kOne);
    result_.wires = static_cast<Wire>(1 + signals.public_outputs());
    for (const auto* inputs : {&signals.public_inputs, &signals.private_inputs}) {
      for (const Wire wire : *inputs) places_[wire] = result_.wires++;
    }
    result_.first = result_.wires;
  }

  Constraints run() {
    for (Wire wire = 1; wire < places_.size(); ++wire) {
      const Node& node = network_.nodes()[wire];
      if (live_[wire] && node.kind == Kind::gate && node.leaves[2] == kOne) {
        pairs_.try_emplace(pair_key(node.leaves[0], node.leaves[1]), Pair{.gate = wire});
      }
    }
    for (Wire wire = 1; wire < places_.size(); ++wire) {
      if (live_[wire] && places_[wire] == kOne) place(wire);
    }
    origin_ = 0;
    for (Wire i = 0; i < signals_.outputs.size(); ++i) {
      const Linear sum = placed(signals_.outputs[i].terms());
      write(Rule::assign);
      wasm::append_unsigned(result_.rules, i + 1);
      write_sum(sum);
      row(sum, 1, wire_at(i + 1));
    }
    write(Rule::end);
    result_.hashing = result_.wires;
    commit_to_private();
    return std::move(result_);
  }

 private:
  /// The product of two leaves, derived from a gate on them. `value` is the product times `factor`.
  struct Pair {
    Wire gate = kOne;  ///< a gate that will supply the product once it is laid out
    bool known = false;
    Linear value = {};
    int factor = 1;
  };

  static std::uint64_t pair_key(Wire a, Wire b) { return std::uint64_t{a} << 32 | b; }

  /// Returns a witness value as a sum. Its bounds are arbitrary: the layout uses only the terms.
  static Linear wire_at(Wire place) { return {place, 0, 1}; }

  Linear placed(std::span<const Term> sum) const {
    std::vector<Term> terms;
    terms.reserve(sum.size());
    for (const auto& [wire, coefficient] : sum) {
      terms.push_back({wire == kOne ? kOne : places_[wire], coefficient});
    }
    return Linear::of_terms(std::move(terms));
  }

  void commit_to_private() {
    if (signals_.committed.empty()) return;
    std::vector<Wire> numbers;
    for (const Wire wire : signals_.committed) numbers.push_back(places_[wire]);
    const std::uint32_t before = result_.rows.count();
    result_.hashes =
        commit(places_[signals_.salt], numbers, static_cast<Wire>(signals_.public_outputs()),
               result_.wires, result_.rows);
    count_rows(result_.rows.count() - before);
  }

  void place(Wire wire) {
    const Node& node = network_.nodes()[wire];
    origin_ = node.origin;
    switch (node.kind) {
      case Kind::input:
      case Kind::part:
        return;  // laid out with the other inputs, or with its split or division
      case Kind::gate:
        return node.leaves[2] == kOne ? place_pair(wire, node) : place_gate(wire, node);
      default:
        place_sums(wire, node);
    }
  }

  void place_sums(Wire wire, const Node& node) {
    std::vector<Linear> sums;
    for (const auto& sum : network_.sums(node)) sums.push_back(placed(sum));
    const auto write_rule = [&](Rule rule) {
      write(rule);
      for (const std::uint8_t count : node.bits) {
        if (count > 0) result_.rules.push_back(static_cast<char>(count));
      }
      if (rule == Rule::check) wasm::append_unsigned(result_.rules, node.reason);
      for (const Linear& sum : sums) write_sum(sum);
    };
    switch (node.kind) {
      case Kind::product: {
        write_rule(Rule::product);
        const Linear value = new_wire(wire);
        return row(sums[0], sums[1], value - sums[2]);
      }
      case Kind::split: {
        write_rule(Rule::split);
        const Linear value = new_bits(wire, node.bits[0]);
        return row(sums[0], 1, value);
      }
      case Kind::zero: {
        // Let i be the inverse of the value v, and z = 1 - v·i. Then v·z = 0 forces z = 0 if v ≠ 0.
        write_rule(Rule::zero);
        const Linear zero = new_wire(wire);
        result_.inverses.push_back(result_.wires);
        const Linear inverse = wire_at(result_.wires++);
        row(sums[0], inverse, Linear(1) - zero);
        return row(sums[0], zero, 0);
      }
      case Kind::divide: {
        write(Rule::divide);
        for (const std::uint8_t count : node.bits)
          result_.rules.push_back(static_cast<char>(count));
        for (const Linear& sum : sums) write_sum(sum);
        const Linear quotient = new_bits(wire, node.bits[0]);
        const Linear remainder = new_bits(wire + node.bits[0], node.bits[1]);
        const Linear rest = new_bits(wire + node.bits[0] + node.bits[1], node.bits[2]);
        row(quotient, sums[1], sums[0] - remainder);
        return row(sums[1] - remainder - 1, 1, rest);
      }
      default:
        write_rule(Rule::check);
        return row(sums[0], sums[1], 0);
    }
  }

  /// Lays out a gate with two leaves, which takes one row.
  void place_pair(Wire wire, const Node& node) {
    const std::array<int, 8> terms = polynomial(node.table);
    const Linear a = leaf(node.leaves[0]);
    const Linear b = leaf(node.leaves[1]);
    write_gate(node);
    const Linear value = new_wire(wire);
    const Linear product = value - a * terms[1] - b * terms[2] - terms[0];
    row(a * terms[3], b, product);
    Pair& pair = pairs_[pair_key(node.leaves[0], node.leaves[1])];
    if (!pair.known) pair = {.gate = wire, .known = true, .value = product, .factor = terms[3]};
  }

  /// Lays out a gate with three leaves as multiplied·pivot + rest. This takes one row, plus one for
  /// the product of the other two leaves if that is needed and no other gate supplies it.
  void place_gate(Wire wire, const Node& node) {
    const std::array<int, 8> terms = polynomial(node.table);
    const auto others = [](unsigned pivot) { return 7U ^ 1U << pivot; };
    const auto has_product = [&](unsigned pivot) { return pairs_.contains(pair_of(node, pivot)); };
    unsigned pivot = 0;
    if (terms[7] == 0 && std::ranges::any_of(std::array{0U, 1U, 2U},
                                             [&](unsigned i) { return terms[others(i)] == 0; })) {
      while (terms[others(pivot)] != 0) ++pivot;
    } else {
      while (pivot < 3 && !has_product(pivot)) ++pivot;
      if (pivot == 3) pivot = 0;  // newer leaves are more likely to be paired again
    }
    const unsigned p = 1U << pivot;
    const unsigned q = pivot == 0 ? 2 : 1;
    const unsigned s = pivot == 2 ? 2 : 4;
    const Linear first = leaf(node.leaves[q >> 1U]);
    const Linear second = leaf(node.leaves[s >> 1U]);
    Linear multiplied = first * terms[p | q] + second * terms[p | s] + terms[p];
    Linear rest = first * terms[q] + second * terms[s] + terms[0];
    int factor = 1;
    if (terms[q | s] != 0 || terms[7] != 0) {
      const Pair& pair =
          pair_product(pair_of(node, pivot), node.leaves[q >> 1U], node.leaves[s >> 1U]);
      factor = pair.factor;
      multiplied = multiplied * factor + pair.value * terms[7];
      rest = rest * factor + pair.value * terms[q | s];
    }
    origin_ = node.origin;
    write_gate(node);
    const Linear value = new_wire(wire);
    row(leaf(node.leaves[pivot]), multiplied, value * factor - rest);
  }

  static std::uint64_t pair_of(const Node& node, unsigned pivot) {
    return pair_key(node.leaves[pivot == 0 ? 1 : 0], node.leaves[pivot == 2 ? 1 : 2]);
  }

  const Pair& pair_product(std::uint64_t key, Wire a, Wire b) {
    Pair& pair = pairs_[key];
    if (pair.known) return pair;
    if (pair.gate != kOne) {
      place(pair.gate);
      return pair;
    }
    write_gate({.table = 0x88, .leaves = {a, b, kOne}, .bits = {}});
    pair = {.known = true, .value = wire_at(result_.wires++)};
    row(leaf(a), leaf(b), pair.value);
    return pair;
  }

  Linear leaf(Wire wire) const { return wire_at(places_[wire]); }

  Linear new_wire(Wire wire) {
    places_[wire] = result_.wires++;
    return wire_at(places_[wire]);
  }

  /// Adds `count` values, each constrained to be a bit, and returns the number that they represent.
  Linear new_bits(Wire first, unsigned count) {
    Bits bits;
    for (unsigned i = 0; i < count; ++i) {
      const Linear bit = new_wire(first + i);
      row(bit, bit, bit);
      bits.push_back(Bit::of(places_[first + i]));
    }
    return Linear(bits);
  }

  void row(const Linear& a, const Linear& b, const Linear& c) {
    if (result_.rules.size() > max_bytes_) {
      wasm::refuse(Code::too_large,
                   fmt::format("the witness generator takes more than {} MiB", max_bytes_ >> 20U));
    }
    result_.rows.add(a, b, c);
    count_rows(1);
  }

  void count_rows(std::uint32_t count) {
    if (result_.rows_by_origin.size() <= origin_) result_.rows_by_origin.resize(origin_ + 1);
    result_.rows_by_origin[origin_] += count;
  }

  void write(Rule rule) { result_.rules.push_back(static_cast<char>(rule)); }

  void write_place(Wire place) {
    wasm::append_unsigned(result_.rules, place == kOne ? 0 : result_.wires - place);
  }

  void write_gate(const Node& node) {
    write(Rule::gate);
    result_.rules.push_back(static_cast<char>(node.table));
    for (const Wire leaf : node.leaves) write_place(leaf == kOne ? kOne : places_[leaf]);
  }

  /// Writes coefficients as signed sums of powers of two, so the generator only shifts and adds.
  void write_sum(const Linear& sum) {
    struct Summand {
      Wire place;
      unsigned shift;
    };
    std::vector<Summand> summands;
    for (auto [wire, coefficient] : sum.terms()) {
      for (unsigned shift = 0; coefficient != 0; coefficient >>= 1, ++shift) {
        if ((coefficient & 1) == 0) continue;
        const bool minus = (coefficient & 3) == 3;
        coefficient += minus ? 1 : -1;
        summands.push_back({wire, shift | (minus ? 0x80U : 0U)});
      }
    }
    wasm::append_unsigned(result_.rules, summands.size());
    for (const auto& [wire, shift] : summands) {
      write_place(wire);
      result_.rules.push_back(static_cast<char>(shift));
    }
  }

  const Network& network_;
  const Signals& signals_;
  std::size_t max_bytes_;  ///< the size limit for the rules
  LiveWires live_;
  std::unordered_map<std::uint64_t, Pair> pairs_;
  std::uint32_t origin_ = 0;
  Constraints result_;
  std::vector<Wire>& places_ = result_.places;
};

}  // namespace

Constraints constrain(const Network& network, const Signals& signals, std::size_t max_rows) {
  return Layout(network, signals, max_rows).run();
}

}  // namespace vcp::wasm2r1cs
