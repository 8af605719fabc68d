// SPDX-License-Identifier: Apache-2.0
#include "module.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "vcp/wasm/sections.hpp"

namespace vcp::wasm2r1cs {
namespace {

/// Function names are truncated to this length, as in the sandbox's trap messages.
constexpr std::size_t kMaxNameBytes = 200;

/// The limit on the total number of instructions in all called functions.
constexpr std::size_t kMaxInstructions = 4'000'000;

std::uint64_t value_of(wasm::ConstantExpression expression,
                       std::span<const std::uint64_t> globals) {
  const auto value = expression.evaluate(globals);
  if (!value) wasm::refuse("a vector constant (SIMD) cannot be proved");
  return *value;
}

/// Names the feature of an instruction that no function may contain, or returns "" for any other.
std::string_view unprovable_feature(std::uint16_t opcode) {
  if (opcode == 0x08 || opcode == 0x0a || opcode == 0x1f) return "an exception";
  if (opcode == 0xfd) return "a vector instruction (SIMD), which clang emits only with -msimd128,";
  return "";
}

}  // namespace

Module::Module(wasm::DecodedModule decoded)
    : decoded_(std::move(decoded)), memory_(decoded_.memory.value_or(wasm::SizeLimits())) {
  for (const auto& item : decoded_.imports) {  // `inspect` accepts only functions
    imports_.push_back(fmt::format("{}.{}", item.module, item.name));
  }
  std::vector<std::uint64_t> values;
  for (const auto& [type, expression] : decoded_.globals) {
    const bool is_wide = type != wasm::ValueType::i32 && type != wasm::ValueType::f32;
    values.push_back(value_of(expression, values));
    globals_.push_back({.width = is_wide ? 64U : 32U, .value = values.back()});
  }
  initialize_tables(values);
  place_data(values);
  read_names();
  // A function that has no other name takes the first of its export names in alphabetical order.
  std::ranges::sort(decoded_.exports, {}, &wasm::DecodedModule::Export::name);
  for (const auto& [name, kind, index] : decoded_.exports) {
    if (kind == wasm::ExternKind::function) names_.emplace(index, name.substr(0, kMaxNameBytes));
  }
}

void Module::initialize_tables(std::span<const std::uint64_t> globals) {
  for (const auto& size : decoded_.tables) tables_.emplace_back(size.min, wasm::kNullFunction);
  for (const auto& segment : decoded_.elements) {
    if (!segment.offset) continue;
    std::vector<std::uint32_t>& table = tables_[segment.table];
    const std::uint64_t begin = value_of(*segment.offset, globals);
    if (begin + segment.count > table.size()) {
      wasm::refuse("an element segment does not fit in its table, so the module traps at startup");
    }
    std::ranges::copy(segment.functions(globals), table.data() + begin);
  }
}

void Module::place_data(std::span<const std::uint64_t> globals) {
  std::size_t next_flag = globals.size();
  for (const auto& [offset, bytes] : decoded_.data) {
    if (!offset) {
      data_.push_back({.bytes = bytes, .address = {}, .dropped = next_flag++});
      continue;
    }
    const std::uint64_t address = value_of(*offset, globals);
    if (address + bytes.size() > decoded_.memory_min_bytes()) {
      wasm::refuse("a data segment does not fit in memory, so the module traps at startup");
    }
    data_.push_back({.bytes = bytes, .address = address});
  }
}

/// Reads function names from the custom section `name`, if there is a valid one.
void Module::read_names() {
  constexpr std::uint8_t kFunctionNames = 1;
  const auto read = [this](wasm::Section id, wasm::Reader section, std::string_view) {
    if (id != wasm::Section::custom || section.take(section.u32()) != "name") return;
    while (!section.at_end()) {
      const std::uint8_t kind = section.byte();
      wasm::Reader part = section.part(section.u32());
      if (kind != kFunctionNames) continue;
      for (std::uint32_t left = part.u32(); left > 0; --left) {
        const std::uint32_t index = part.u32();
        const std::string_view name = part.take(part.u32());
        if (index < decoded_.functions.size()) names_.emplace(index, name.substr(0, kMaxNameBytes));
      }
    }
  };
  try {
    wasm::for_each_section(decoded_.binary, read);
  } catch (const wasm::Refusal&) {  // names are optional, so ignore a damaged section
    return;
  }
}

std::string_view Module::import_name(std::uint32_t index) const {
  return index < imports_.size() ? std::string_view(imports_[index]) : "";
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
  if (!lines_) lines_.emplace(decoded_.binary);
  const std::string line = lines_->at(offset);
  return fmt::format("{} at byte {}{}", describe(function), offset,
                     line.empty() ? "" : " (" + line + ")");
}

std::string Module::block_location(std::uint32_t function, std::uint32_t offset) {
  if (!lines_) lines_.emplace(decoded_.binary);
  const std::vector<Instruction>& code = this->function(function).code;
  const auto block = std::ranges::lower_bound(code, offset, {}, &Instruction::offset);
  const auto end = code.begin() + block->end;
  const auto found = std::find_if(
      block, end, [this](const Instruction& one) { return !lines_->at(one.offset).empty(); });
  return location(function, found == end ? offset : found->offset);
}

const wasm::DecodedFunction& Module::function(std::uint32_t index) {
  if (const auto found = functions_.find(index); found != functions_.end()) return found->second;
  wasm::DecodedFunction function = wasm::decode_function(decoded_, index);
  check_provable(function, index);
  return functions_.emplace(index, std::move(function)).first->second;
}

void Module::check_provable(const wasm::DecodedFunction& function, std::uint32_t index) {
  for (const Instruction& next : function.code) {
    const std::string_view feature = unprovable_feature(next.opcode);
    if (feature.empty()) continue;
    throw LocatedRefusal{{Error{.code = Code::invalid,
                                .message = fmt::format("{} cannot be proved; used in {}", feature,
                                                       location(index, next.offset))}}};
  }
  instructions_ += function.code.size();
  if (instructions_ > kMaxInstructions) {
    wasm::refuse(Code::too_large, fmt::format("the functions that are called have more than {} "
                                              "instructions",
                                              kMaxInstructions));
  }
}

}  // namespace vcp::wasm2r1cs
