// SPDX-License-Identifier: Apache-2.0
// Implements the variable, memory and numeric instructions.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string>

#include "activation.hpp"
#include "r1cs/advice.hpp"
#include "vcp/wasm/reader.hpp"

namespace vcp::wasm2r1cs {
namespace {

/// The maximum size of a bulk memory instruction if that size depends on the inputs.
constexpr std::uint64_t kMaxUnknownBytes = 4'096;

constexpr std::string_view kOutOfBounds = "memory access out of bounds";

struct Access {
  std::uint8_t bytes;
  std::uint8_t width;
  bool is_signed;
};

/// The loads (i32.load to i64.load32_u), followed by the sizes of the stores (i32.store to
/// i64.store32). Floats are moved as bit patterns.
constexpr std::array<Access, 14> kLoads = {{{4, 32, false},
                                            {8, 64, false},
                                            {4, 32, false},
                                            {8, 64, false},
                                            {1, 32, true},
                                            {1, 32, false},
                                            {2, 32, true},
                                            {2, 32, false},
                                            {1, 64, true},
                                            {1, 64, false},
                                            {2, 64, true},
                                            {2, 64, false},
                                            {4, 64, true},
                                            {4, 64, false}}};
constexpr std::array<std::uint8_t, 9> kStores = {4, 8, 4, 8, 1, 2, 1, 2, 4};

/// Returns whether an opcode operates on floats. Requires an opcode that cannot be proved.
bool is_on_floats(std::uint16_t opcode) {
  return (opcode >= 0x5b && opcode <= 0xbb) || (opcode >= 0xfc00 && opcode <= 0xfc07);
}

/// Returns a name, for error messages, of an instruction that cannot be proved.
std::string name_of(std::uint16_t opcode) {
  constexpr std::array<std::string_view, 6> kComparisons = {"eq", "ne", "lt", "gt", "le", "ge"};
  constexpr std::array<std::string_view, 14> kArithmetic = {
      "abs", "neg", "ceil", "floor", "trunc", "nearest", "sqrt",
      "add", "sub", "mul",  "div",   "min",   "max",     "copysign"};
  if (opcode >= 0x5b && opcode <= 0x66) {
    const unsigned index = opcode - 0x5bU;
    return fmt::format("f{}.{}", index < 6 ? 32 : 64, kComparisons[index % 6]);
  }
  if (opcode >= 0x8b && opcode <= 0xa6) {
    const unsigned index = opcode - 0x8bU;
    return fmt::format("f{}.{}", index < 14 ? 32 : 64, kArithmetic[index % 14]);
  }
  if (is_on_floats(opcode)) return "a floating-point conversion";
  if (opcode == 0x25 || opcode == 0x26 || opcode >= 0xfc0c) return "a table instruction";
  if (opcode >= 0xd0 && opcode <= 0xd2) return "a reference to a function";
  return fmt::format("the instruction {:#x}", opcode);
}

}  // namespace

bool Activation::variable(const Instruction& next) {
  switch (next.opcode) {
    case 0x1a:  // drop
      pop();
      return true;
    case 0x1b:
    case 0x1c: {  // select
      const Word condition = pop();
      const Word no = pop();
      const Word yes = pop();
      push(path_.select(condition, yes, no, current_->known));
      return true;
    }
    case 0x20:
      push(current_->locals[next.immediate]);
      return true;
    case 0x21:
      current_->locals[next.immediate] = pop();
      return true;
    case 0x22:
      current_->locals[next.immediate] = current_->stack.back();
      return true;
    case 0x23:
      push(current_->globals[next.immediate]);
      return true;
    case 0x24:
      current_->globals[next.immediate] = pop();
      return true;
    case 0x41:
    case 0x43:
      push(Words::constant(next.immediate, 32));
      return true;
    case 0x42:
    case 0x44:
      push(Words::constant(next.immediate, 64));
      return true;
    default:
      return false;
  }
}

bool Activation::memory(const Instruction& next) {
  std::vector<Trap> traps;
  if (next.opcode >= 0x28 && next.opcode < 0x28 + kLoads.size()) {
    const auto [bytes, width, is_signed] = kLoads[next.opcode - 0x28U];
    const Address address = pop_address(next.immediate, traps);
    Word loaded = machine_.access_.load(current_->memory, address, bytes, width, traps);
    if (is_signed) loaded = path_.extend(loaded, 8U * bytes, true, width, current_->known);
    push(loaded);
  } else if (next.opcode >= 0x36 && next.opcode < 0x36 + kStores.size()) {
    const Word value = pop();
    const Address address = pop_address(next.immediate, traps);
    machine_.access_.store(current_->memory, address, kStores[next.opcode - 0x36U], value, traps);
  } else if (next.opcode == 0x3f) {
    push(Words::constant(current_->memory.size() / Memory::kPageBytes, 32));
  } else if (next.opcode == 0x40) {
    grow();
  } else {
    return false;
  }
  check(traps);
  return true;
}

void Activation::grow() {
  const Word pages = pop_settled();
  if (!pages.known()) {
    wasm::refuse(
        fmt::format("memory.grow by an amount that depends on the inputs cannot be proved. {}",
                    advice::kAllocation));
  }
  const std::uint64_t more = pages.value;
  const std::uint64_t before = current_->memory.size() / Memory::kPageBytes;
  if (before + more > machine_.module_.max_memory_pages()) {
    return push(Words::constant(~std::uint64_t{0}, 32));
  }
  if (before + more > Machine::kMaxPages) {
    wasm::refuse(
        fmt::format("memory.grow to more than {} pages cannot be proved", Machine::kMaxPages));
  }
  current_->memory.grow(more);
  push(Words::constant(before, 32));
}

bool Activation::bulk_memory(const Instruction& next) {
  if (next.opcode < 0xfc08 || next.opcode > 0xfc0b) return false;
  if (next.opcode == 0xfc09) {  // data.drop
    const DataSegment& segment = machine_.module_.data()[next.immediate];
    if (!segment.is_active()) current_->globals[segment.dropped] = Words::constant(1, 32);
    return true;
  }
  const Word size = pop_settled();
  const Word second = pop_settled();
  const Word to = pop_settled();
  if (next.opcode == 0xfc08) {
    initialize(to, second, size, machine_.module_.data()[next.immediate]);
  } else if (next.opcode == 0xfc0a) {
    copy(Memory(current_->memory), Integer{current_->memory.size()}, to, second, size);
  } else {
    fill(to, size, second);
  }
  return true;
}

void Activation::initialize(Word to, Word from, Word size, const DataSegment& segment) {
  const Bit is_dropped =
      segment.is_active() ? Bit(true) : machine_.words_.is_true(current_->globals[segment.dropped]);
  const std::string_view bytes = is_dropped == Bit(true) ? "" : segment.bytes;
  const std::uint64_t begin = from.known() ? std::min<std::uint64_t>(from.value, bytes.size()) : 0;
  const std::string_view used =
      bytes.substr(begin, from.known() ? static_cast<std::size_t>(machine_.words_.upper_bound(size))
                                       : bytes.size());
  machine_.network_.count_steps(used.size());
  Memory source(machine_.network_, bytes.size() / Memory::kPageBytes + 1);
  source.set(begin, used);
  copy(source, machine_.network_.choose(is_dropped, 0, Integer{bytes.size()}), to, from, size);
}

/// Copies from `source`, of which the first `bytes` bytes are valid. `source` may be a snapshot of
/// the current memory.
void Activation::copy(const Memory& source, const Linear& bytes, Word to, Word from, Word size) {
  check({{machine_.access_.is_outside(bytes, from, size), kOutOfBounds}});
  if (!current_) return;
  if (to.known() && from.known() && size.known()) {  // copy the cells, so words stay intact
    check(
        {{machine_.access_.is_outside(Integer{current_->memory.size()}, to, size), kOutOfBounds}});
    machine_.network_.count_steps(size.value);
    for (std::uint64_t i = 0; current_ && i < size.value; ++i) {
      current_->memory.set(to.value + i, source[from.value + i]);
    }
    return;
  }
  const Word first = narrow(from);
  write(to, size, [&](std::uint64_t i) {
    std::vector<Trap> beyond;  // ignored: a byte that is out of bounds is never written
    return machine_.access_.load(source, {machine_.words_.number(first) + Integer{i}}, 1, 32,
                                 beyond);
  });
}

/// Fills memory. If `to` is unknown, visiting each candidate byte once is cheaper than write().
void Activation::fill(Word to, Word size, Word value) {
  const Integer begin = path_.range(to, current_->known).ends().low;
  const Integer end = end_of(to, size);
  if (!path_.infers() || to.known() || end - begin > kMaxUnknownBytes) {
    return write(to, size, [value](std::uint64_t) { return value; });
  }
  check({{machine_.access_.is_outside(Integer{current_->memory.size()}, to, size), kOutOfBounds}});
  if (!current_) return;
  Network& network = machine_.network_;
  const Linear first = machine_.words_.number(narrow(to));
  const Linear after = first + machine_.words_.number(narrow(size));
  const Word byte = machine_.words_.extend(value, 8, false, 32);
  for (Integer place = begin; place < end; ++place) {
    network.count_steps(kStepsToChoose);
    const Bit has_begun = !network.is_negative(Linear(place) - first);
    const Bit is_written = network.both(has_begun, network.is_negative(Linear(place) - after));
    const auto address = static_cast<std::uint64_t>(place);
    const Word before = machine_.access_.load_at(current_->memory, address, 1, 32);
    MemoryAccess::store_at(current_->memory, address, 1,
                           machine_.words_.choose(is_written, byte, before));
  }
}

Integer Activation::end_of(Word to, Word size) {
  if (!path_.infers()) return power(64);
  return std::min(path_.range_of_sum(to, size, current_->known).ends().high,
                  Integer{current_->memory.size()});
}

/// Writes `value(i)` to the address `to + i` for each i below `size`.
void Activation::write(Word to, Word size, const std::function<Word(std::uint64_t)>& value) {
  check({{machine_.access_.is_outside(Integer{current_->memory.size()}, to, size), kOutOfBounds}});
  if (!current_) return;
  const Integer max = path_.range(size, current_->known).ends().high;
  if (!size.known() && max > kMaxUnknownBytes) {
    wasm::refuse(
        Code::too_large,
        fmt::format("a copy whose length depends on the inputs can be up to {} bytes; at most {} "
                    "are allowed. Compare the length with a constant just before the copy",
                    static_cast<std::uint64_t>(max), kMaxUnknownBytes));
  }
  machine_.network_.count_steps(static_cast<std::uint64_t>(max));
  const Integer last = end_of(to, size) - 1;
  const bool is_fixed = to.known() && size.known();
  to = narrow(to);
  size = narrow(size);
  for (std::uint64_t i = 0; i < static_cast<std::uint64_t>(max); ++i) {
    if (is_fixed) {
      MemoryAccess::store_at(current_->memory, to.value + i, 1, value(i));
      continue;
    }
    std::vector<Trap> beyond;
    const Bit is_written =
        machine_.network_.is_negative(Linear(Integer{i}) - machine_.words_.number(size));
    const Address place{.sum = machine_.words_.number(to) + Integer{i}, .max = last};
    const Word before = machine_.access_.load(current_->memory, place, 1, 32, beyond);
    machine_.access_.store(current_->memory, place, 1,
                           machine_.words_.choose(is_written, value(i), before), beyond);
  }
}

void Activation::number(const Instruction& next) {
  const Knowledge& known = current_->known;
  const auto apply = [&](unsigned index, unsigned width) {
    const Operation operation{static_cast<std::uint8_t>(index)};
    const bool is_unary = operation == Operation::eqz ||
                          (operation >= Operation::clz && operation <= Operation::popcnt);
    const Word b = is_unary ? Words::constant(0, width) : pop();
    const Word a = pop();
    std::vector<Trap> traps;
    push(path_.apply(operation, a, b, known, traps));
    check(traps);
  };
  const unsigned opcode = next.opcode;
  constexpr auto kFirstCount = static_cast<unsigned>(Operation::clz);
  if (opcode >= 0x45 && opcode <= 0x4f) return apply(opcode - 0x45, 32);
  if (opcode >= 0x50 && opcode <= 0x5a) return apply(opcode - 0x50, 64);
  if (opcode >= 0x67 && opcode <= 0x78) return apply(opcode - 0x67 + kFirstCount, 32);
  if (opcode >= 0x79 && opcode <= 0x8a) return apply(opcode - 0x79 + kFirstCount, 64);
  if (opcode >= 0xbc && opcode <= 0xbf) return;  // reinterpret: floats are already bit patterns
  if (opcode == 0xa7) return push(path_.wrap(pop(), known));
  if (opcode == 0xac || opcode == 0xad)
    return push(path_.extend(pop(), 32, opcode == 0xac, 64, known));
  if (opcode == 0xc0 || opcode == 0xc1) {
    return push(path_.extend(pop(), opcode == 0xc0 ? 8 : 16, true, 32, known));
  }
  if (opcode >= 0xc2 && opcode <= 0xc4) {
    return push(path_.extend(pop(), 8U << (opcode - 0xc2), true, 64, known));
  }
  const std::string refusal = name_of(next.opcode) + " cannot be proved";
  wasm::refuse(is_on_floats(next.opcode) ? fmt::format("{}. {}", refusal, advice::kFloats)
                                         : refusal);
}

Address Activation::pop_address(std::uint64_t offset, std::vector<Trap>& traps) {
  Words& words = machine_.words_;
  const Word word = pop();
  if (!path_.infers() || word.known())
    return {words.bounded(word, current_->facts) + Integer{offset}};
  const Integer size{current_->memory.size()};
  Range range = path_.range(word, current_->known);
  if (range.ends().high > size) {  // The trap enforces the bound that the range assumes.
    traps.push_back(
        {machine_.network_.is_negative(Linear(size) - words.number(word)), kOutOfBounds});
    range = range.intersect(Range(0, size, 1, 32)).value_or(Range::only(size, 32));
  }
  return {.sum = words.number(path_.narrow(word, range)) + Integer{offset},
          .max = range.ends().high + offset};
}

}  // namespace vcp::wasm2r1cs
