// SPDX-License-Identifier: Apache-2.0
#include "guarded_module.hpp"

#include <fmt/format.h>

#include <initializer_list>
#include <random>
#include <string_view>

namespace vcp::wasm2r1cs {
namespace {

/// Locals 0 to 2 hold numbers, and local 3 holds a hash of all values seen so far.
///
/// Each random choice is a separate statement, because compilers evaluate arguments in different
/// orders.
class GuardedText {
 public:
  explicit GuardedText(std::uint64_t seed) : random_(seed) {}

  std::string module(unsigned functions) {
    std::string text = "(module (memory 1) (data (i32.const 0) \"";
    for (unsigned i = 0; i < 512; ++i) text += fmt::format("\\{:02x}", (i * 37 + 11) % 251);
    text += "\")";
    for (unsigned i = 0; i < functions; ++i) {
      text += fmt::format(
          "\n(func $f{0} (export \"f{0}\") (param i32 i32) (result i32) (local i32 i32)\n"
          " (block {1}) {2} {3} {4} (local.get 3))",
          i, statements(3), observed("(local.get 0)"), observed("(local.get 1)"),
          observed("(local.get 2)"));
    }
    return text + ")";
  }

 private:
  unsigned below(unsigned end) { return static_cast<unsigned>(random_() % end); }
  std::string_view any(std::initializer_list<std::string_view> words) {
    return words.begin()[below(static_cast<unsigned>(words.size()))];
  }
  std::string constant() { return fmt::format("(i32.const {})", static_cast<int>(below(15)) - 5); }
  std::string local() { return fmt::format("(local.get {})", below(3)); }
  std::string operand() { return below(2) == 0 ? constant() : local(); }
  std::string_view order() {
    return any({"lt_s", "lt_u", "gt_s", "gt_u", "le_s", "le_u", "ge_s", "ge_u"});
  }

  static std::string observed(std::string_view value) {
    return fmt::format("(local.set 3 (i32.add (i32.mul (local.get 3) (i32.const 3)) {}))", value);
  }

  std::string number(unsigned depth) {
    if (depth == 0) return local();
    std::string a = number(depth - 1);
    const std::string b = operand();
    switch (below(11)) {
      case 0:
      case 1:
        return fmt::format("(i32.{} {} {})", any({"add", "sub"}), a, b);
      case 2:
        return fmt::format("(i32.{} {} {})", any({"and", "or", "xor", "mul"}), a, b);
      case 3: {
        const std::string_view name =
            any({"shl", "shr_s", "shr_u", "div_s", "div_u", "rem_s", "rem_u"});
        return fmt::format("(i32.{} {} (i32.const {}))", name, a, any({"1", "2", "3", "31"}));
      }
      case 4:
        return fmt::format("(select {0} {1} (i32.{2} {0} {1}))", local_once(), b, order());
      case 5:
        return fmt::format("(select {} {} {})", a, b, condition(0));
      case 6:  // the midpoint of a binary search
        return fmt::format("(i32.add {0} (i32.{2} (i32.sub {1} {0}) (i32.const 2)))", local_once(),
                           b, any({"div_s", "div_u", "shr_s", "shr_u"}));
      case 7:  // a remainder
        return fmt::format("(i32.sub {0} (i32.mul (i32.div_{1} {0} (i32.const 3)) (i32.const 3)))",
                           local_once(), any({"s", "u"}));
      case 8:  // the maximum with 0
        return fmt::format("(i32.and {0} (i32.xor (i32.shr_s {0} (i32.const 31)) (i32.const -1)))",
                           local_once());
      case 9:
        return fmt::format("(i32.wrap_i64 (i64.shr_s (i64.extend_i32_{} {}) (i64.const 1)))",
                           any({"s", "u"}), a);
      default:
        return a;
    }
  }

  /// Returns the locals in turn, without a random choice.
  std::string local_once() { return fmt::format("(local.get {})", turn_++ % 3); }

  std::string condition(unsigned depth) {
    const unsigned kind = below(depth == 0 ? 5 : 9);
    if (kind < 5) {
      const std::string a = number(kind == 0 ? depth : 0);
      const std::string b = operand();
      return fmt::format("(i32.{} {} {})", kind == 4 ? any({"eq", "ne"}) : order(), a, b);
    }
    if (kind == 5) return number(1);
    const std::string a = condition(depth - 1);
    if (kind == 6) return fmt::format("(i32.eqz {})", a);
    const std::string b = condition(depth - 1);
    return fmt::format("(i32.{} {} {})", any({"and", "or", "xor"}), a, b);
  }

  /// Accesses memory at a local, behind a range check in the form that clang gives it.
  std::string access() {
    const std::string index = local();
    const std::string shift = constant();
    const unsigned count = 1 + below(9);
    const std::string address =
        fmt::format("(i32.add (i32.shl {} (i32.const {})) (i32.const 64))", index, below(3));
    const std::string size = fmt::format("(i32.and {} (i32.const 3))", local());
    std::string use = observed(fmt::format("(i32.load8_s {})", address));
    const unsigned kind = below(6);
    if (kind == 0) use = fmt::format("(i32.store8 {} (i32.const 200))", address);
    if (kind == 1) use = fmt::format("(memory.fill {} (i32.const 9) {})", address, size);
    if (kind == 2)
      use = fmt::format("(memory.copy {0} (i32.add {0} (i32.const 2)) {1})", address, size);
    return fmt::format("(if (i32.lt_u (i32.add {} {}) (i32.const {})) (then {})) {}", index, shift,
                       count, use,
                       observed("(i32.add (i32.load (i32.const 62)) (i32.load (i32.const 66)))"));
  }

  std::string loop() {
    const unsigned counter = below(3);
    const std::string_view step = any({"1", "-1", "-1", "2"});
    const std::string_view test = below(2) == 0 ? "ne" : order();
    const std::string end = operand();
    return fmt::format(
        "(loop {0} (br_if 0 (i32.{1} (local.tee {2} (i32.add (local.get {2}) (i32.const {3}))) "
        "{4})))",
        observed(local()), test, counter, step, end);
  }

  std::string statements(unsigned depth) {
    std::string text;
    for (unsigned count = 2 + below(2); count > 0; --count) text += statement(depth) + "\n";
    return text;
  }

  std::string statement(unsigned depth) {
    switch (below(depth == 0 ? 6 : 10)) {
      case 0:
      case 1: {
        const std::string value = number(2);
        return fmt::format("(local.set {} {})", below(3), value);
      }
      case 2:
        return fmt::format("(br_if 0 {})", condition(1));
      case 3:
        return observed(condition(1));
      case 4:
        return access();
      case 5:
        return below(4) == 0 ? loop() : observed(number(1));
      default: {
        const std::string test = condition(1);
        const std::string yes = statements(depth - 1);
        return fmt::format("(if {} (then {}) (else {}))", test, yes, statement(depth - 1));
      }
    }
  }

  std::mt19937_64 random_;
  unsigned turn_ = 0;
};

}  // namespace

std::string guarded_module(std::uint64_t seed, unsigned functions) {
  return GuardedText(seed).module(functions);
}

}  // namespace vcp::wasm2r1cs
