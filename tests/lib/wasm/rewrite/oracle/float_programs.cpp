// SPDX-License-Identifier: Apache-2.0
#include "float_programs.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <random>
#include <string_view>
#include <utility>

#include "encoding.hpp"
#include "instructions.hpp"
#include "lib/wasm/sandbox.hpp"

namespace vcp::wasm {
namespace {

// A function's first parameter is the address of its inputs, and the second that of its outputs.
constexpr int kInputBytes = 256;
constexpr int kOutputBytes = 2'048;
constexpr int kRuns = 16;

/// Types, globals, tags and functions have the index of their value type, and so do these arrays.
constexpr std::array kLoads{0x28, 0x29, 0x2a, 0x2b};
constexpr std::array kStores{0x36, 0x37, 0x38, 0x39};
constexpr std::array<std::string_view, 5> kTypeNames{"i32", "i64", "f32", "f64", "v128"};

constexpr int kLocalsPerType = 2;
constexpr int kLoopCounter = 2 + kTypeNames.size() * kLocalsPerType;

/// Returns the eight bytes of two special f32 values or of one special f64 value.
std::string special_bytes(std::mt19937_64& random) {
  constexpr std::array<std::uint64_t, 12> kSingles{
      0x7fc0'0000, 0xffc0'0000, 0x7fa0'1234, 0xff80'0001, 0x7fff'ffff, 0xfff9'8765,
      0x7f80'0000, 0xff80'0000, 0,           0x8000'0000, 0xbfc0'0000, 1};
  constexpr std::array<std::uint64_t, 10> kDoubles{0x7ff8'0000'0000'0000,
                                                   0xfff8'0000'0000'0000,
                                                   0x7ff4'0000'ffa0'1234,
                                                   0xfff0'0000'0000'0001,
                                                   0x7ff0'0000'0000'0000,
                                                   0xfff0'0000'0000'0000,
                                                   0,
                                                   0x8000'0000'0000'0000,
                                                   0xc004'0000'7fa0'0001,
                                                   0x7fef'ffff'ffff'ffff};
  std::uint64_t bits = kDoubles[random() % kDoubles.size()];
  if (random() % 2 == 0) {
    bits = kSingles[random() % kSingles.size()] << 32;
    bits |= kSingles[random() % kSingles.size()];
  }
  std::string bytes;
  for (int shift = 0; shift < 64; shift += 8) bytes.push_back(static_cast<char>(bits >> shift));
  return bytes;
}

/// Returns a module with the inputs, and with a global, a tag and an identity function of each
/// type.
std::string float_skeleton(std::mt19937_64& random) {
  std::string text = R"((module (memory (export "memory") 1) (data (i32.const 0) ")";
  for (int i = 0; i < kRuns * kInputBytes / 8; ++i) {
    for (const unsigned char byte : special_bytes(random)) text += fmt::format("\\{:02x}", byte);
  }
  text += "\")";
  for (const std::string_view type : kTypeNames) {
    text += fmt::format(
        "(type (func (param {0}) (result {0}))) (func (param {0}) (result {0}) (local.get 0))"
        "(tag (param {0})) (global (mut {0}) ({0}.const {1}))",
        type, type == "v128" ? "i64x2 0 0" : "0");
  }
  return assemble(text + ")");
}

/// Writes the body of one function.
class FloatFunction {
 public:
  explicit FloatFunction(std::mt19937_64& random) : random_(random) {}

  /// Writes random statements, and then stores some of the locals. The others may never be
  /// observed.
  void write_random() {
    for (int i = 0; i < 6; ++i) statement(3);
    for (int i = 0; i < 4; ++i) {
      const ValueType type = any_type();
      store(type, [&] { emit(0x20, local(type)); });
    }
  }

  /// Writes the instruction several times, with a vector beneath its operands that is stored
  /// afterwards. A wrong idea of its type would leave a computed NaN raw or change a loaded one.
  void write_around(const NumericInstruction& instruction) {
    for (int variant = 0; variant < 3; ++variant) {
      store(ValueType::v128, [&] {
        leaf(ValueType::v128, variant);
        const auto run = [&] {
          apply(instruction, [&](ValueType type) { leaf(type, variant + 1); });
        };
        instruction.result ? store(*instruction.result, run) : run();
      });
    }
  }

  [[nodiscard]] encode::Function finish(std::string name) const {
    std::string locals = encode::number(kTypeNames.size() + 1);
    for (std::size_t type = 0; type < kTypeNames.size(); ++type) {
      locals += encode::number(kLocalsPerType) + encode::value_type(static_cast<ValueType>(type));
    }
    locals += encode::number(1) + encode::value_type(ValueType::i32);
    return {.type = {.params = {ValueType::i32, ValueType::i32}, .results = {}},
            .body = locals + code_,
            .name = std::move(name)};
  }

 private:
  int below(std::size_t count) { return static_cast<int>(random_() % count); }
  void emit(std::initializer_list<int> values) { code_ += encode::bytes(values); }
  void emit(int opcode, int index) {
    code_ += encode::indexed(opcode, static_cast<unsigned>(index));
  }
  void open(int opcode, ValueType result) {
    code_ += encode::bytes({opcode}) + encode::value_type(result);
  }

  ValueType any_type() {
    using enum ValueType;
    constexpr std::array kWeighted{i32, i64, f32, f32, f32, f64, f64, f64, v128, v128, v128, v128};
    return kWeighted[random_() % kWeighted.size()];
  }

  int local(ValueType type) {
    return 2 + std::to_underlying(type) * kLocalsPerType + below(kLocalsPerType);
  }

  void address(int param, int offset) {
    code_ += encode::indexed(0x20, static_cast<unsigned>(param)) + encode::i32_const(offset);
    emit({0x6a});  // i32.add
  }
  void input_address() { address(0, below(kInputBytes / 8 - 1) * 8); }
  void output_address() { address(1, 16 * outputs_++ % kOutputBytes); }

  void load(ValueType type) {
    input_address();
    type == ValueType::v128 ? emit({0xfd, 0, 0, 0})
                            : emit({kLoads[std::to_underlying(type)], 0, 0});
  }

  template <class Write>
  void store(ValueType type, const Write& write_value) {
    output_address();
    write_value();
    type == ValueType::v128 ? emit({0xfd, 11, 0, 0})
                            : emit({kStores[std::to_underlying(type)], 0, 0});
  }

  /// Pushes a loaded value, or its square root with either lane type, depending on `variant`.
  void leaf(ValueType type, int variant) {
    load(type);
    if (variant % 3 == 0) return;
    if (type == ValueType::f32) emit({0x91});
    if (type == ValueType::f64) emit({0x9f});
    if (type == ValueType::v128) emit(0xfd, variant % 3 == 1 ? 0xe3 : 0xef);
  }

  template <class Write>
  void apply(const NumericInstruction& instruction, const Write& write_operand) {
    std::span params(instruction.params);
    if (instruction.accesses_memory()) {
      instruction.result ? input_address() : output_address();
      params = params.subspan(1);
    }
    for (const ValueType type : params) write_operand(type);
    code_ += instruction.encode(static_cast<std::uint32_t>(random_()));
  }

  /// Returns an instruction that cannot trap. Most of the float results come from arithmetic.
  const NumericInstruction& instruction_for(ValueType type) {
    const bool arithmetic = type != ValueType::i32 && type != ValueType::i64 && below(3) > 0;
    for (;;) {
      const NumericInstruction& found = instructions_[random_() % instructions_.size()];
      if (found.result == type && !found.can_trap() && found.is_float_arithmetic() == arithmetic) {
        return found;
      }
    }
  }

  void condition() {
    input_address();
    emit({0x2d, 0, 2});  // i32.load8_u of a byte that is zero in about half of the inputs
  }

  void constant(ValueType type) {
    const std::string bits = special_bytes(random_);
    if (type == ValueType::f32) return void(code_ += encode::bytes({0x43}) + bits.substr(4));
    if (type == ValueType::f64) return void(code_ += encode::bytes({0x44}) + bits);
    if (type != ValueType::v128) return load(type);
    code_ += encode::bytes({0xfd, 12}) + bits + special_bytes(random_);
  }

  void expression(ValueType type, int depth) {
    const int choice = below(20);
    if (depth <= 0) {
      if (choice < 9) return emit(0x20, local(type));
      if (choice < 17) return leaf(type, choice);
      return choice < 19 ? constant(type) : emit(0x23, std::to_underlying(type));
    }
    if (choice < 11) {
      return apply(instruction_for(type),
                   [&](ValueType operand) { expression(operand, depth - 1 - below(2)); });
    }
    choice < 16 ? pass_on(type, depth - 1) : structure(type, depth - 1);
  }

  /// Writes an expression whose value is copied on its way.
  void pass_on(ValueType type, int depth) {
    expression(type, depth);
    switch (below(7)) {
      case 0:
      case 1:
        return emit(0x22, local(type));  // local.tee
      case 2:
        return emit(0x10, std::to_underlying(type));  // call
      case 3:
        expression(type, depth);
        condition();
        return below(2) == 0 ? emit({0x1b})  // select, without and with a type
                             : void(code_ += encode::bytes({0x1c, 1}) + encode::value_type(type));
      case 4:  // a block or a loop with the value as its parameter
        emit(0x02 + below(2), std::to_underlying(type));
        statement(depth);
        return emit({0x0b});
      default:  // The value waits on the stack while the local that it came from may change.
        return statement(depth);
    }
  }

  /// Writes an expression whose value comes from one of several paths.
  void structure(ValueType type, int depth) {
    const int index = std::to_underlying(type);
    const int choice = below(5);
    if (choice == 0) {  // if and else
      condition();
      open(0x04, type);
      expression(type, depth);
      emit({0x05});
    } else if (choice == 1) {  // if without else, which passes its parameter on
      expression(type, depth);
      condition();
      emit(0x04, index);
      emit(0x21, local(type));
    } else if (choice == 2) {  // br_if, whose value stays on the stack if it is not taken
      open(0x02, type);
      store(type, [&] {
        expression(type, depth);
        condition();
        emit(0x0d, 0);
      });
    } else if (choice == 3) {  // br_table
      open(0x02, type);
      open(0x02, type);
      expression(type, depth);
      condition();
      emit({0x0e, 1, 0, 1, 0x0b, 0x21, local(type)});
    } else {  // throw, to a try_table in the same function
      open(0x02, type);
      emit({0x1f, 0x40, 1, 0, index, 0});
      statement(depth);
      expression(type, depth);
      condition();
      emit({0x04, index, 0x08, index, 0x0b, 0x21, local(type), 0x0b});
    }
    expression(type, depth);
    emit({0x0b});
  }

  void statement(int depth) {
    const ValueType type = any_type();
    const int choice = below(12);
    if (choice < 3) return store(type, [&] { expression(type, depth); });
    if (choice == 3 && depth > 0) {
      condition();
      emit({0x04, 0x40});
      statement(depth - 1);
      return emit({0x0b});
    }
    if (choice == 4 && !in_loop_) return loop(depth);
    expression(type, depth);
    if (choice == 5) return emit(0x24, std::to_underlying(type));  // global.set
    choice == 6 ? emit({0x1a}) : emit(0x21, local(type));          // drop or local.set
  }

  /// Writes a loop of three rounds, so that a local can be read before the statement that sets it.
  void loop(int depth) {
    in_loop_ = true;
    emit({0x41, 3, 0x21, kLoopCounter, 0x03, 0x40});
    for (int i = 0; i < 3; ++i) statement(depth - 1);
    emit({0x20, kLoopCounter, 0x41, 1, 0x6b, 0x22, kLoopCounter, 0x0d, 0, 0x0b});
    in_loop_ = false;
  }

  std::mt19937_64& random_;
  const std::vector<NumericInstruction>& instructions_ = numeric_instructions();
  std::string code_;
  int outputs_ = 0;
  bool in_loop_ = false;
};

FloatPrograms link_programs(std::mt19937_64& random, std::span<const encode::Function> functions) {
  FloatPrograms programs{.binary = encode::with_functions(float_skeleton(random), functions),
                         .functions = {}};
  for (const encode::Function& function : functions) programs.functions.push_back(function.name);
  return programs;
}

}  // namespace

FloatPrograms random_float_programs(std::uint64_t seed, std::size_t count) {
  std::mt19937_64 random(seed);
  std::vector<encode::Function> functions;
  for (std::size_t i = 0; i < count; ++i) {
    FloatFunction function(random);
    function.write_random();
    functions.push_back(function.finish(fmt::format("program {} of seed {}", i, seed)));
  }
  return link_programs(random, functions);
}

FloatPrograms float_program_for_each_instruction() {
  std::mt19937_64 random(1);
  std::vector<encode::Function> functions;
  for (const NumericInstruction& instruction : numeric_instructions()) {
    FloatFunction function(random);
    function.write_around(instruction);
    functions.push_back(function.finish(fmt::format("opcode {:#x}", instruction.opcode)));
  }
  return link_programs(random, functions);
}

std::vector<Step> float_steps(const std::string& function) {
  std::vector<Step> steps;
  for (int run = 0; run < kRuns; ++run) {
    steps.push_back({.function = function,
                     .arguments = {run * kInputBytes, kRuns * kInputBytes + run * kOutputBytes}});
  }
  return steps;
}

}  // namespace vcp::wasm
