// SPDX-License-Identifier: Apache-2.0
#include "random_module.hpp"

#include <fmt/format.h>

#include <array>
#include <cstdlib>
#include <random>
#include <string_view>

namespace vcp::wasm2r1cs {
namespace {

constexpr std::array<std::string_view, 15> kBinary = {"add",  "sub",   "mul",   "and",   "or",
                                                      "xor",  "shl",   "shr_s", "shr_u", "rotl",
                                                      "rotr", "div_s", "div_u", "rem_s", "rem_u"};
constexpr std::size_t kDivisions = 4;  // the last entries of that list
constexpr std::array<std::string_view, 10> kComparisons = {"eq",   "ne",   "lt_s", "lt_u", "gt_s",
                                                           "gt_u", "le_s", "le_u", "ge_s", "ge_u"};
constexpr std::array<std::string_view, 6> kUnary = {"clz",       "ctz",        "popcnt",
                                                    "extend8_s", "extend16_s", "extend32_s"};
constexpr std::array<std::string_view, 7> kLoads = {"load",     "load8_s",  "load8_u", "load16_s",
                                                    "load16_u", "load32_s", "load32_u"};
constexpr std::array<std::string_view, 4> kStores = {"store", "store8", "store16", "store32"};

/// Locals 0 and 1 are parameters, 2 (i32) and 3 (i64) are temporaries, and 4 to 7 are loop
/// counters.
class Text {
 public:
  Text(std::uint64_t seed, unsigned functions) : random_(seed), functions_(functions) {}

  std::string module() {
    std::string text =
        "(module (memory 1) (global $g (mut i32) (i32.const 7)) (global $h (mut i64) (i64.const "
        "-9))"
        " (table 5 funcref) (elem (i32.const 0) $sum $flag $store)"
        " (data (i32.const 8) \"\\01\\80\\ff\\7f and some more text\")"
        " (data $later \"what comes \\80 later\")";
    for (index_ = 0; index_ < functions_; ++index_) {
      left_ = 40;
      text += fmt::format(
          "\n(func $f{0} (export \"f{0}\") (param i32 i64) (result i64)"
          " (local i32 i64 i32 i32 i32 i32)\n{1} {2})",
          index_, statements(3), expression(64, 3));
    }
    return text +
           "\n(func $sum (param i32 i64) (result i64)"
           " (i64.add (local.get 1) (i64.extend_i32_s (local.get 0))))"
           " (func $flag (param i32) (result i32) (local.get 0))"
           " (func $store (param i32 i64) (result i64)"
           " (i32.store offset=4 (i32.const 0) (local.get 0)) (global.set $h (local.get 1))"
           " (i64.const 3)))";
  }

 private:
  unsigned below(unsigned end) { return static_cast<unsigned>(random_() % end); }

  template <std::size_t size>
  std::string_view any(const std::array<std::string_view, size>& names, std::size_t end = size) {
    return names[below(static_cast<unsigned>(end))];
  }

  std::string constant(unsigned width) {
    constexpr std::array<std::int64_t, 8> kEdges = {0, 1, -1, 2, 31, 255, 65'536, 1'000'003};
    const std::int64_t edge = kEdges[below(kEdges.size())];
    const std::int64_t least = width == 32 ? INT32_MIN : INT64_MIN;
    const std::int64_t value = below(6) == 0 ? least : edge;
    return fmt::format("(i{}.const {})", width, value);
  }

  std::string local(unsigned width) {
    return fmt::format("(local.get {})", 2 * below(2) + (width == 32 ? 0 : 1));
  }

  std::string address() {
    return below(3) == 0 ? fmt::format("(i32.const {})", below(80))
                         : fmt::format("(i32.and {} (i32.const {}))", expression(32, 1),
                                       below(2) == 0 ? 15 : 28);
  }

  std::string expression(unsigned width, unsigned depth) {
    if (depth == 0 || left_ == 0) return below(2) == 0 ? constant(width) : local(width);
    --left_;
    const auto part = [&] { return expression(width, depth - 1); };
    const unsigned other = 96 - width;
    switch (below(14)) {
      case 0:
        return constant(width);
      case 1:
      case 2:
        return local(width);
      case 3: {
        std::string divisor = part();
        if (below(8) != 0) divisor = fmt::format("(i{0}.or {1} (i{0}.const 1))", width, divisor);
        const std::string_view name = kBinary[kBinary.size() - 1 - below(kDivisions)];
        return fmt::format("(i{}.{} {} {})", width, name, part(), divisor);
      }
      case 4:
        return fmt::format("(i{}.{} {})", width, any(kUnary, width == 32 ? 5 : 6), part());
      case 5:
        if (width == 64)
          return fmt::format("(i64.extend_i32_{} {})", below(2) == 0 ? "s" : "u",
                             expression(32, depth - 1));
        return fmt::format("(i32.wrap_i64 {})", expression(64, depth - 1));
      case 6: {
        const unsigned of = below(2) == 0 ? width : other;
        const std::string compared =
            fmt::format("(i{}.{} {} {})", of, any(kComparisons), expression(of, depth - 1),
                        expression(of, depth - 1));
        return width == 32 ? compared : fmt::format("(i64.extend_i32_u {})", compared);
      }
      case 7:
        return fmt::format("(select {} {} {})", part(), part(), expression(32, depth - 1));
      case 8:
        return fmt::format("(i{}.{} offset={} {})", width, any(kLoads, width == 32 ? 5 : 7),
                           below(9), address());
      case 9:
        return fmt::format("(if (result i{}) {} (then {}) (else {}))", width,
                           expression(32, depth - 1), part(), part());
      case 10:
        return width == 32 ? "(global.get $g)" : "(global.get $h)";
      case 11:
        if (index_ > 0 && width == 64 && below(3) == 0) {
          return fmt::format("(call $f{} {} {})", below(index_), expression(32, 1),
                             expression(64, 1));
        }
        if (width == 64 && below(3) == 0) {  // table slots 0 and 2 have this type
          return fmt::format(
              "(call_indirect (param i32 i64) (result i64) {} {} (i32.and {} (i32.const {})))",
              expression(32, 1), expression(64, 1), expression(32, 1), below(4) == 0 ? 7 : 2);
        }
        if (width == 32) return fmt::format("(i32.eqz {})", part());
        return fmt::format("(i64.extend_i32_s (i64.eqz {}))", part());
      default:
        return fmt::format("(i{}.{} {} {})", width, any(kBinary, kBinary.size() - kDivisions),
                           part(), part());
    }
  }

  std::string statements(unsigned depth) {
    std::string text;
    for (unsigned count = 1 + below(3); count > 0; --count) text += statement(depth) + "\n";
    return text;
  }

  std::string set() {
    const unsigned width = below(2) == 0 ? 32 : 64;
    return fmt::format("(local.set {} {})", (width == 32 ? 0 : 1) + 2 * below(2),
                       expression(width, 3));
  }

  std::string statement(unsigned depth) {
    if (depth == 0 || left_ == 0) return set();
    --left_;
    const auto inner = [&] { return statements(depth - 1); };
    switch (below(14)) {
      case 0:
        return fmt::format("(if {} (then {}) (else {}))", expression(32, 2), inner(), inner());
      case 1:
        return fmt::format("(if {} (then {}))", expression(32, 2), inner());
      case 2:
        return fmt::format("(block {} (br_if 0 {}) {})", inner(), expression(32, 2), inner());
      case 3: {  // a loop of up to four iterations
        if (loops_ == 4) return set();
        const unsigned counter = 4 + loops_++;
        const std::string rounds =
            below(2) == 0 ? "(i32.const 3)"
                          : fmt::format("(i32.and {} (i32.const 3))", expression(32, 2));
        std::string text = fmt::format(
            "(local.set {0} {1}) (block (loop {2} (br_if 1 {3})"
            " (br_if 0 (i32.gt_s (local.tee {0} (i32.sub (local.get {0}) (i32.const 1)))"
            " (i32.const 0)))))",
            counter, rounds, inner(), below(3) == 0 ? expression(32, 2) : "(i32.const 0)");
        --loops_;
        return text;
      }
      case 4:
        return fmt::format(
            "(block (block (block (br_table 0 2 1 0 2 {})) {}) {})",
            below(2) == 0 ? expression(32, 2) : "(i32.and (local.get 0) (i32.const 3))", inner(),
            inner());
      case 5:
        return fmt::format("(if (i32.eq {} (i32.const 3)) (then (return {})))", expression(32, 2),
                           expression(64, 2));
      case 6:
        return fmt::format("(if (i32.eq {} (i32.const 31)) (then (unreachable)))",
                           expression(32, 1));
      case 7:
        return fmt::format("(global.set $g {}) (global.set $h {})", expression(32, 2),
                           expression(64, 2));
      case 8:
      case 9: {
        const unsigned width = below(2) == 0 ? 32 : 64;
        return fmt::format("(i{}.{} offset={} {} {})", width, any(kStores, width == 32 ? 3 : 4),
                           below(9), address(), expression(width, 2));
      }
      case 11:
        return fmt::format("(memory.init $later {} (i32.and {} (i32.const {})) (i32.const {})){}",
                           address(), expression(32, 1), below(4) == 0 ? 31 : 7, below(8),
                           below(3) == 0 ? " (data.drop $later)" : "");
      case 10:
        return fmt::format("(memory.{} {} {} (i32.and {} (i32.const 7)))",
                           below(2) == 0 ? "fill" : "copy", address(), address(),
                           expression(32, 1));
      default:
        return set();
    }
  }

  std::mt19937_64 random_;
  unsigned functions_;
  unsigned index_ = 0;
  unsigned left_ = 0;  ///< the function's remaining size budget
  unsigned loops_ = 0;
};

}  // namespace

std::string random_module(std::uint64_t seed, unsigned functions) {
  return Text(seed, functions).module();
}

unsigned random_modules() {
  const char* const wanted = std::getenv("RANDOM_MODULES");
  return wanted == nullptr ? 8U : static_cast<unsigned>(std::atoi(wanted));
}

}  // namespace vcp::wasm2r1cs
