// SPDX-License-Identifier: Apache-2.0
#include "lower.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "advice.hpp"
#include "symbolic/machine.hpp"
#include "vcp/wasm/reader.hpp"
#include "vcp/wasm2r1cs/call.hpp"

namespace vcp::wasm2r1cs {
namespace {

using wasm::ValueType;

constexpr std::uint32_t kMaxIoBytes = 65'536;

/// Returns the compiler's memory limit: 1 GiB for a million constraints, and never more than 4 GiB.
std::uint64_t max_memory(std::uint32_t constraints) {
  constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;
  return std::min(4 * kGiB, kGiB / 2 + std::uint64_t{512} * constraints);
}

unsigned integer_width(ValueType type, std::string_view what) {
  if (type != ValueType::i32 && type != ValueType::i64) {
    wasm::refuse(fmt::format("{} is not an integer, and only integers can be proved. {}", what,
                             advice::kFloats));
  }
  return type == ValueType::i32 ? 32 : 64;
}

std::string list_functions(const wasm::ModuleInfo& info) {
  constexpr std::size_t kMaxListed = 10;
  std::vector<std::string_view> names;
  for (const wasm::Export& item : info.exports) {
    if (item.type && names.size() < kMaxListed) names.push_back(item.name);
  }
  return fmt::format("{}", fmt::join(names, ", "));
}

class Lowering {
 public:
  Lowering(Module& module, const wasm::ModuleInfo& info, const Options& options, Loops& loops,
           std::uint64_t max_steps)
      : info_(info),
        options_(options),
        result_{.network = Network({.wires = std::size_t{4} * options.max_constraints + 100'000,
                                    .steps = max_steps,
                                    .bytes = max_memory(options.max_constraints)}),
                .signals = {}},
        machine_(module, result_.network, loops, options.revision),
        module_(module) {}

  Lowered run() {
    machine_.start();
    if (info_.has_initialize && info_.abi != wasm::Abi::wasi_command) call("_initialize", {});
    if (info_.abi == wasm::Abi::reactor && options_.function == "run") {
      run_on_bytes();
    } else {
      run_on_numbers();
    }
    return std::move(result_);
  }

 private:
  std::vector<Word> call(std::string_view name, std::vector<Word> arguments) {
    return machine_.call(*module_.find_export(name), std::move(arguments));
  }

  [[nodiscard]] bool is_private(std::uint32_t argument) const {
    return std::ranges::find(options_.private_arguments, argument) !=
           options_.private_arguments.end();
  }

  void check_private(std::size_t arguments) const {
    for (const std::uint32_t one : options_.private_arguments) {
      if (one >= arguments) {
        wasm::refuse(
            fmt::format("there is no argument {} to keep private: {} takes {}, numbered from 0",
                        one, options_.function, arguments));
      }
    }
  }

  void run_on_numbers() {
    const auto index = module_.find_export(options_.function);
    if (!index) {
      wasm::refuse(fmt::format("the module exports no function {}; it exports {}",
                               options_.function, list_functions(info_)));
    }
    const wasm::FunctionType& type = module_.function_type(*index);
    check_private(type.params.size());
    if (!options_.private_arguments.empty()) add_salt();
    InputSignal all{.name = "arguments", .values = {}};
    std::vector<Word> arguments;
    std::vector<std::string> public_arguments;
    for (std::uint32_t i = 0; i < type.params.size(); ++i) {
      const unsigned width = integer_width(type.params[i], fmt::format("argument {}", i));
      const Wire wire = result_.network.input();
      arguments.push_back(machine_.words().input(wire, width, width));
      all.values.push_back({.place = wire, .bits = width});
      if (is_private(i)) {
        result_.signals.private_inputs.push_back(wire);
        result_.signals.committed.push_back(wire);
      } else {
        result_.signals.public_inputs.push_back(wire);
        public_arguments.push_back(
            fmt::format(R"("name":"argument","index":{},"type":"i{}")", i, width));
      }
    }
    result_.inputs.push_back(std::move(all));
    const std::vector<Word> results = machine_.call(*index, std::move(arguments));
    for (std::size_t i = 0; i < results.size(); ++i) {
      const unsigned width = integer_width(type.results[i], fmt::format("result {}", i));
      result_.signals.outputs.push_back(machine_.words().number(results[i]));
      result_.meanings.push_back(
          fmt::format(R"("name":"result","index":{},"type":"i{}")", i, width));
    }
    describe_commitment();
    std::ranges::move(public_arguments, std::back_inserter(result_.meanings));
  }

  void run_on_bytes() {
    check_private(1);
    if (std::max(options_.input_bytes, options_.output_bytes) > kMaxIoBytes) {
      wasm::refuse(fmt::format("--input-bytes and --output-bytes must be at most {}", kMaxIoBytes));
    }
    const bool hidden = is_private(0);
    if (hidden) add_salt();
    Network& network = result_.network;
    Words& words = machine_.words();
    const Wire length_wire = network.input();
    result_.signals.private_inputs.push_back(length_wire);
    const unsigned length_bits = std::max(1U, bit_length(options_.input_bytes));
    const Word length = words.input(length_wire, length_bits, 32);
    network.forbid(1, network.is_negative(Integer{options_.input_bytes} - words.number(length)),
                   "the input is longer than the circuit has room for");
    machine_.path_words().declare_upper_bound(length, options_.input_bytes);
    result_.inputs.push_back(
        {.name = "length", .values = {{.place = length_wire, .bits = length_bits}}});

    InputSignal all{.name = "input", .values = {}};
    std::vector<Word> bytes;
    Linear is_past;  // 1 if the current byte is past the end of the input
    for (std::uint32_t i = 0; i < options_.input_bytes; ++i) {
      const Wire wire = network.input();
      result_.signals.private_inputs.push_back(wire);
      all.values.push_back({.place = wire, .bits = 8});
      bytes.push_back(words.input(wire, 8, 32));
      is_past = past_end(length, i, is_past);
      network.forbid(words.number(bytes.back()), is_past,
                     "there are bytes other than zero after the end of the input");
    }
    result_.inputs.push_back(std::move(all));

    const std::uint64_t input = put_input(length, bytes);
    const Word result = call("run", {Words::constant(input, 32), length}).front();
    take_output(result);
    if (hidden) {
      for (const Linear& part : packed(length, bytes)) {
        const Linear own = network.shortened(part);
        result_.signals.committed.push_back(own.terms().front().wire);
      }
      describe_commitment();
    } else {
      publish("input", length, bytes);
    }
  }

  /// Returns 1 if byte `i` is past the end, and 0 otherwise. `before` is the result for byte i - 1.
  Linear past_end(Word length, std::uint64_t i, const Linear& before) {
    constexpr std::size_t kMaxTerms = 16;
    Network& network = result_.network;
    const Bit ends_here = network.is_zero(machine_.words().number(length) - Integer{i});
    const Linear sum = (before + Linear(ends_here)).within(0, 1);
    return sum.unknowns() < kMaxTerms ? sum : network.shortened(sum);
  }

  /// Copies the input to a buffer from `alloc`, as the sandbox does, and returns its address.
  std::uint64_t put_input(Word length, const std::vector<Word>& bytes) {
    const Word room = call("alloc", {length}).front();
    if (!room.known()) {
      wasm::refuse(
          fmt::format("the address that alloc returns depends on the input's length, which cannot "
                      "be proved. {}",
                      advice::kInputBuffer));
    }
    Memory& memory = machine_.memory();
    if (room.value + bytes.size() > memory.size()) {
      wasm::refuse("alloc returned bytes that are not in memory");
    }
    Words& words = machine_.words();
    for (std::uint64_t i = 0; i < bytes.size(); ++i) {
      const Word before = machine_.access().load_at(memory, room.value + i, 1, 32);
      const Bit is_there = result_.network.is_negative(Integer{i} - words.number(length));
      MemoryAccess::store_at(
          memory, room.value + i, 1,
          before == Words::constant(0, 32) ? bytes[i] : words.choose(is_there, bytes[i], before));
    }
    return room.value;
  }

  void take_output(Word result) {
    Words& words = machine_.words();
    std::vector<Trap> none;
    PathWords& path = machine_.path_words();
    const Knowledge& known = machine_.known();
    const Word place = path.wrap(
        path.apply(Operation::shr_u, result, Words::constant(32, 64), known, none), known);
    const Word length = path.wrap(result, known);
    if (!place.known()) {
      wasm::refuse(
          "the address of the output depends on the input, which cannot be proved. Write the "
          "output "
          "to a static array rather than to memory from malloc or a Vec, and always return that "
          "address");
    }
    Network& network = result_.network;
    const Memory& memory = machine_.memory();
    network.forbid(1, machine_.access().is_outside(Integer{memory.size()}, place, length),
                   "run returned bytes that are not in memory");
    std::uint64_t max = length.value;
    if (!length.known()) {
      max = options_.output_bytes;
      result_.may_cut_output = path.range(length, known).ends().high > max;
      network.forbid(1, network.is_negative(Integer{max} - words.number(length)),
                     "the output is longer than the circuit has room for");
    } else if (max > kMaxIoBytes) {
      wasm::refuse(fmt::format("the function returns more than {} bytes of output", kMaxIoBytes));
    }
    std::vector<Word> bytes;
    Linear is_past;
    for (std::uint64_t i = 0; i < max; ++i) {
      const Word byte = place.value + i < memory.size()
                            ? machine_.access().load_at(memory, place.value + i, 1, 32)
                            : Words::constant(0, 32);
      if (length.known()) {
        bytes.push_back(byte);
        continue;
      }
      is_past = past_end(length, i, is_past);
      bytes.push_back(words.of(network.product(words.number(byte), Linear(1) - is_past), 32));
    }
    publish("output", length, bytes);
  }

  /// Returns the signals for a byte string: its length, then its bytes, packed little-endian.
  std::vector<Linear> packed(Word length, const std::vector<Word>& bytes) {
    std::vector<Linear> parts{machine_.words().number(length)};
    for (std::size_t i = 0; i < bytes.size(); ++i) {
      if (i % kBytesPerSignal == 0) parts.emplace_back();
      parts.back() = parts.back() + machine_.words().number(bytes[i]) *
                                        power(static_cast<unsigned>(8 * (i % kBytesPerSignal)));
    }
    return parts;
  }

  void publish(std::string_view name, Word length, const std::vector<Word>& bytes) {
    std::ranges::move(packed(length, bytes), std::back_inserter(result_.signals.outputs));
    result_.meanings.push_back(fmt::format(R"("name":"{} length")", name));
    for (std::size_t i = 0; i < bytes.size(); i += kBytesPerSignal) {
      result_.meanings.push_back(fmt::format(R"("name":"{}","first_byte":{},"bytes":{})", name, i,
                                             std::min(kBytesPerSignal, bytes.size() - i)));
    }
  }

  void add_salt() {
    result_.signals.salt = result_.network.input();
    result_.signals.private_inputs.push_back(result_.signals.salt);
    result_.inputs.push_back(
        {.name = "salt", .values = {{.place = result_.signals.salt, .bits = 0}}});
  }

  void describe_commitment() {
    if (!result_.signals.committed.empty()) result_.meanings.emplace_back(R"("name":"commitment")");
  }

  const wasm::ModuleInfo& info_;
  const Options& options_;
  Lowered result_;
  Machine machine_;
  Module& module_;
};

}  // namespace

Lowered lower(Module& module, const wasm::ModuleInfo& info, const Options& options, Loops& loops,
              std::uint64_t max_steps) {
  return Lowering(module, info, options, loops, max_steps).run();
}

}  // namespace vcp::wasm2r1cs
