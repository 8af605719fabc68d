// SPDX-License-Identifier: Apache-2.0
#include "module.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "vcp/wasm/sections.hpp"

namespace vcp::wasm2r1cs {
namespace {

using wasm::Reader;
using wasm::Section;
using wasm::ValueType;

ValueType read_type(Reader& in) {
  switch (in.byte()) {
    case 0x7f:
      return ValueType::i32;
    case 0x7e:
      return ValueType::i64;
    case 0x7d:
      return ValueType::f32;
    case 0x7c:
      return ValueType::f64;
    case 0x7b:
      return ValueType::v128;
    case 0x70:
      return ValueType::funcref;
    default:
      return ValueType::exnref;
  }
}

std::vector<ValueType> read_types_of_values(Reader& in) {
  std::vector<ValueType> types(in.u32());
  for (ValueType& type : types) type = read_type(in);
  return types;
}

std::uint64_t read_bytes(Reader& in, unsigned count) {
  std::uint64_t value = 0;
  for (unsigned i = 0; i < count; ++i) value |= std::uint64_t{in.byte()} << (8 * i);
  return value;
}

/// Reads a signed LEB128 number of up to 64 bits.
std::uint64_t read_s64(Reader& in) {
  std::uint64_t value = 0;
  for (unsigned shift = 0;; shift += 7) {
    const std::uint8_t next = in.byte();
    value |= std::uint64_t{next & 0x7fU} << shift;
    if ((next & 0x80U) != 0) continue;
    if (shift + 7 < 64 && (next & 0x40U) != 0) value |= ~std::uint64_t{0} << (shift + 7);
    return value;
  }
}

std::uint64_t read_s32(Reader& in) { return static_cast<std::uint32_t>(in.s32()); }

/// Function names are truncated to this length, as in the sandbox's trap messages.
constexpr std::size_t kMaxNameBytes = 200;

/// The limit on the total number of instructions in all called functions.
constexpr std::size_t kMaxInstructions = 4'000'000;

struct Limits {
  std::uint64_t min;
  std::optional<std::uint64_t> max;
};

Limits read_size_limits(Reader& in) {
  const bool has_max = in.byte() != 0;
  Limits limits{.min = in.u32(), .max = {}};
  if (has_max) limits.max = in.u32();
  return limits;
}

}  // namespace

Module::Module(std::string_view binary) : binary_(binary) {
  const auto section = [binary](Section id) {
    return wasm::find_section(binary, id).value_or(Reader(std::string_view("\0", 1)));
  };
  read_types(section(Section::types));
  read_imports(section(Section::imports));
  Reader functions = section(Section::functions);
  for (std::uint32_t left = functions.u32(); left > 0; --left)
    functions_.push_back(functions.u32());
  read_tables(section(Section::tables));
  read_memories(section(Section::memories));
  read_globals(section(Section::globals));
  read_exports(section(Section::exports));
  if (auto start = wasm::find_section(binary, Section::start)) start_ = start->u32();
  read_elements(section(Section::elements));
  Reader code = section(Section::code);
  for (std::uint32_t left = code.u32(); left > 0; --left) bodies_.push_back(code.part(code.u32()));
  read_data(section(Section::data));
  read_names(binary);
  for (const auto& [name, index] : exports_) names_.emplace(index, name.substr(0, kMaxNameBytes));
}

void Module::read_types(Reader in) {
  types_.resize(in.u32());
  for (wasm::FunctionType& type : types_) {
    in.byte();  // the tag of a function type
    type.params = read_types_of_values(in);
    type.results = read_types_of_values(in);
  }
}

void Module::read_imports(Reader in) {
  for (std::uint32_t left = in.u32(); left > 0; --left) {
    std::string name(in.take(in.u32()));
    name.append(".").append(in.take(in.u32()));
    in.byte();  // the kind: always a function, or the module would have been refused
    functions_.push_back(in.u32());
    imports_.push_back(std::move(name));
  }
}

void Module::read_tables(Reader in) {
  for (std::uint32_t left = in.u32(); left > 0; --left) {
    read_type(in);
    tables_.emplace_back(read_size_limits(in).min, kNull);
  }
}

void Module::read_memories(Reader in) {
  if (in.u32() == 0) return;
  const Limits limits = read_size_limits(in);
  memory_pages_ = limits.min;
  max_memory_pages_ = limits.max.value_or(max_memory_pages_);
}

void Module::read_globals(Reader in) {
  for (std::uint32_t left = in.u32(); left > 0; --left) {
    const ValueType type = read_type(in);
    in.byte();  // mutability
    const bool is_wide = type != ValueType::i32 && type != ValueType::f32;
    const std::uint64_t value = constant(in);
    globals_.push_back({.width = is_wide ? 64U : 32U, .value = value});
  }
}

void Module::read_exports(Reader in) {
  for (std::uint32_t left = in.u32(); left > 0; --left) {
    std::string name(in.take(in.u32()));
    const bool is_function = in.byte() == 0;
    const std::uint32_t index = in.u32();
    if (is_function) exports_.emplace(std::move(name), index);
  }
}

/// Reads the element segments. Bit 0 of a segment's flags means passive or declarative, bit 1 means
/// a table index or declarative, and bit 2 means that the elements are expressions.
void Module::read_elements(Reader in) {
  for (std::uint32_t left = in.u32(); left > 0; --left) {
    const std::uint32_t flags = in.u32();
    const bool active = (flags & 1U) == 0;
    const std::uint32_t table = active && (flags & 2U) != 0 ? in.u32() : 0;
    const std::uint64_t begin = active ? static_cast<std::uint32_t>(constant(in)) : 0;
    if ((flags & 3U) != 0) in.byte();  // the element kind
    const std::uint32_t count = in.u32();
    if (active && begin + count > tables_[table].size()) {
      wasm::refuse("an element segment does not fit in its table, so the module traps at startup");
    }
    for (std::uint32_t i = 0; i < count; ++i) {
      const auto function = (flags & 4U) != 0 ? static_cast<std::uint32_t>(constant(in)) : in.u32();
      if (active) tables_[table][begin + i] = function;
    }
  }
}

void Module::read_data(Reader in) {
  std::size_t places = globals_.size();
  for (std::uint32_t left = in.u32(); left > 0; --left) {
    const std::uint32_t flags = in.u32();
    if (flags == 2) in.u32();
    DataSegment& segment = data_.emplace_back();
    if (flags == 1) {
      segment.dropped = places++;
    } else {
      segment.address = static_cast<std::uint32_t>(constant(in));
    }
    segment.bytes = in.take(in.u32());
    if (segment.is_active() &&
        *segment.address + segment.bytes.size() > memory_pages_ * std::uint64_t{65'536}) {
      wasm::refuse("a data segment does not fit in memory, so the module traps at startup");
    }
  }
}

/// Reads function names from the custom section `name`, if there is a valid one.
void Module::read_names(std::string_view binary) {
  constexpr std::uint8_t kFunctionNames = 1;
  Reader in(binary);
  in.take(8);
  try {
    while (!in.at_end()) {
      const Section id{in.byte()};
      Reader section = in.part(in.u32());
      if (id != Section::custom || section.take(section.u32()) != "name") continue;
      while (!section.at_end()) {
        const std::uint8_t kind = section.byte();
        Reader part = section.part(section.u32());
        if (kind != kFunctionNames) continue;
        for (std::uint32_t left = part.u32(); left > 0; --left) {
          const std::uint32_t index = part.u32();
          const std::string_view name = part.take(part.u32());
          if (index < functions_.size()) names_.emplace(index, name.substr(0, kMaxNameBytes));
        }
      }
    }
  } catch (const wasm::Refusal&) {  // names are optional, so ignore a damaged section
    return;
  }
}

/// Reads and evaluates a constant expression. A function reference yields the function's index.
std::uint64_t Module::constant(Reader& in) const {
  std::vector<std::uint64_t> stack;
  const auto pop = [&stack] {
    const std::uint64_t value = stack.back();
    stack.pop_back();
    return value;
  };
  for (;;) {
    const std::uint8_t opcode = in.byte();
    switch (opcode) {
      case 0x0b:
        return stack.back();
      case 0x23:
        stack.push_back(globals_[in.u32()].value);
        break;
      case 0x41:
        stack.push_back(read_s32(in));
        break;
      case 0x42:
        stack.push_back(read_s64(in));
        break;
      case 0x43:
        stack.push_back(read_bytes(in, 4));
        break;
      case 0x44:
        stack.push_back(read_bytes(in, 8));
        break;
      case 0xd0:
        in.byte();
        stack.push_back(kNull);
        break;
      case 0xd2:
        stack.push_back(in.u32());
        break;
      case 0x6a:
      case 0x6b:
      case 0x6c:
      case 0x7c:
      case 0x7d:
      case 0x7e: {
        const std::uint64_t b = pop();
        const std::uint64_t a = pop();
        const bool is_i32 = opcode < 0x7c;
        const unsigned kind = opcode - (is_i32 ? 0x6aU : 0x7cU);
        const std::uint64_t value = kind == 0 ? a + b : kind == 1 ? a - b : a * b;
        stack.push_back(is_i32 ? static_cast<std::uint32_t>(value) : value);
        break;
      }
      default:
        wasm::refuse("a vector constant (SIMD) cannot be proved");
    }
  }
}

std::string_view Module::import_name(std::uint32_t index) const {
  return index < imports_.size() ? std::string_view(imports_[index]) : "";
}

const wasm::FunctionType& Module::function_type(std::uint32_t index) const {
  return types_[functions_[index]];
}

std::string Module::name(std::uint32_t index) const {
  const auto found = names_.find(index);
  return found != names_.end() ? found->second : fmt::format("function {}", index);
}

std::string Module::describe(std::uint32_t index) const {
  const auto found = names_.find(index);
  return found == names_.end() ? fmt::format("function {}", index)
                               : fmt::format("function {} ({})", index, found->second);
}

std::string Module::location(std::uint32_t function, std::uint32_t offset) {
  if (!lines_) lines_.emplace(binary_);
  const std::string line = lines_->at(offset);
  return fmt::format("{} at byte {}{}", describe(function), offset,
                     line.empty() ? "" : " (" + line + ")");
}

std::string Module::block_location(std::uint32_t function, std::uint32_t offset) {
  if (!lines_) lines_.emplace(binary_);
  const std::vector<Instruction>& code = this->function(function).code;
  const auto block = std::ranges::lower_bound(code, offset, {}, &Instruction::offset);
  const auto end = code.begin() + block->end;
  const auto found = std::find_if(
      block, end, [this](const Instruction& one) { return !lines_->at(one.offset).empty(); });
  return location(function, found == end ? offset : found->offset);
}

std::optional<std::uint32_t> Module::find_export(std::string_view name) const {
  const auto found = exports_.find(name);
  return found == exports_.end() ? std::nullopt : std::optional(found->second);
}

const Function& Module::function(std::uint32_t index) {
  auto found = read_.find(index);
  if (found == read_.end()) found = read_.emplace(index, read_function(index)).first;
  return found->second;
}

Function Module::read_function(std::uint32_t index) {
  Reader in = bodies_[index - imports_.size()];
  Function function{.type = &function_type(index), .locals = {}, .code = {}, .labels = {}};
  for (std::uint32_t groups = in.u32(); groups > 0; --groups) {
    const std::uint32_t count = in.u32();
    function.locals.insert(function.locals.end(), count, read_type(in));
  }
  std::vector<std::uint32_t> open;
  while (!in.at_end()) read_instruction(in, function, index, open);
  instructions_ += function.code.size();
  if (instructions_ > kMaxInstructions) {
    wasm::refuse(Code::too_large, fmt::format("the functions that are called have more than {} "
                                              "instructions",
                                              kMaxInstructions));
  }
  return function;
}

void Module::read_block_type(Reader& in, Instruction& block) const {
  const std::uint8_t first = in.peek();
  if (first == 0x40) {
    in.byte();
  } else if (first >= 0x60 && first <= 0x7f) {
    in.byte();
    block.results = 1;
  } else {
    const wasm::FunctionType& type = types_[static_cast<std::size_t>(in.s33())];
    block.params = static_cast<std::uint16_t>(type.params.size());
    block.results = static_cast<std::uint16_t>(type.results.size());
  }
}

void Module::read_instruction(Reader& in, Function& function, std::uint32_t index,
                              std::vector<std::uint32_t>& open) {
  const auto here = static_cast<std::uint32_t>(function.code.size());
  Instruction next{.offset = static_cast<std::uint32_t>(in.offset())};
  next.opcode = in.byte();
  const auto refuse = [&](std::string_view what) {
    throw LocatedRefusal{{Error{.code = Code::invalid,
                                .message = fmt::format("{} cannot be proved; used in {}", what,
                                                       location(index, next.offset))}}};
  };
  switch (next.opcode) {
    case 0x02:  // block
    case 0x03:  // loop
    case 0x04:  // if
      read_block_type(in, next);
      open.push_back(here);
      break;
    case 0x05: {  // else
      function.code[open.back()].else_index = here;
      break;
    }
    case 0x0b: {  // end
      if (open.empty()) break;
      Instruction& block = function.code[open.back()];
      block.end = here;
      if (block.else_index == 0) {
        block.else_index = here;
      } else {
        function.code[block.else_index].end = here;
      }
      open.pop_back();
      break;
    }
    case 0x0e:  // br_table
      next.immediate = function.labels.size();
      next.end = in.u32();
      for (std::uint64_t i = 0; i <= next.end; ++i) function.labels.push_back(in.u32());
      break;
    case 0x11:  // call_indirect
    case 0x13:  // return_call_indirect
      next.immediate = in.u32();
      next.end = in.u32();  // the table
      break;
    case 0x1c:  // select with types
      (void)read_types_of_values(in);
      break;
    case 0x41:
      next.immediate = read_s32(in);
      break;
    case 0x42:
      next.immediate = read_s64(in);
      break;
    case 0x43:
      next.immediate = read_bytes(in, 4);
      break;
    case 0x44:
      next.immediate = read_bytes(in, 8);
      break;
    case 0x08:
    case 0x0a:
    case 0x1f:
      refuse("an exception");
      break;
    case 0xfd:
      refuse("a vector instruction (SIMD), which clang emits only with -msimd128,");
      break;
    case 0xd0:  // ref.null
      in.byte();
      break;
    case 0xfc: {
      const std::uint32_t second = in.u32();
      next.opcode = static_cast<std::uint16_t>(0xfc00U + second);
      if (second >= 8) next.immediate = in.u32();
      if (second == 8 || second == 10 || second == 12 || second == 14) in.u32();
      break;
    }
    default:
      if (next.opcode >= 0x28 && next.opcode <= 0x3e) {  // loads and stores
        in.u32();
        next.immediate = in.u32();
      } else if ((next.opcode >= 0x0c && next.opcode <= 0x12) ||
                 (next.opcode >= 0x20 && next.opcode <= 0x26) || next.opcode == 0x3f ||
                 next.opcode == 0x40 || next.opcode == 0xd2) {
        if (next.opcode != 0x0f) next.immediate = in.u32();
      }
  }
  function.code.push_back(next);
}

}  // namespace vcp::wasm2r1cs
