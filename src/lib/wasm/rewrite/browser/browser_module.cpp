// SPDX-License-Identifier: Apache-2.0
#include "browser_module.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "browser_code.hpp"
#include "rewrite/counters.hpp"
#include "rewrite/instantiation.hpp"
#include "rewrite/rewriter.hpp"
#include "rewrite/stack_pointer.hpp"
#include "vcp/base/try.hpp"

namespace vcp::wasm {
namespace {

/// Returns true if a `try_table` has a handler that receives a reference to the exception.
bool catches_reference(std::string_view encoding) {
  Reader in(encoding.substr(1));
  in.s33();  // the block type
  for (std::uint32_t count = in.u32(); count > 0; --count) {
    const std::uint8_t kind = in.byte();
    if (kind % 2 == 1) return true;
    if (kind == 0) in.u32();  // the tag
    in.u32();                 // the label
  }
  return false;
}

bool can_hold_exceptions(const DecodedModule& module) {
  if (!module.throws) return false;
  for (std::size_t index = module.imported_functions; index < module.functions.size(); ++index) {
    const DecodedFunction function = decode_function(module, static_cast<std::uint32_t>(index));
    for (std::size_t i = 0; i < function.code.size(); ++i) {
      if (function.code[i].opcode != op::try_table) continue;
      if (catches_reference(function.encoding_of(i))) return true;
    }
  }
  return false;
}

/// Returns the number of exceptions that certainly fit the heap of a native node together, or
/// nullopt if the module never holds more than one. A browser does not tell how many are alive.
std::optional<std::uint32_t> max_throws_of(const DecodedModule& module) {
  constexpr std::size_t kUsableBytes = kMaxExceptionBytes / 4;  // The collector needs room too.
  constexpr std::size_t kBytesPerException = 64;
  constexpr std::size_t kBytesPerValue = 16;
  std::optional<Reader> tags = find_section(module.binary, Section::tags);
  if (!tags || !can_hold_exceptions(module)) return std::nullopt;
  std::size_t values = 0;
  for (std::uint32_t count = tags->u32(); count > 0; --count) {
    tags->byte();  // the kind
    values = std::max(values, module.types[tags->u32()].params.size());
  }
  return static_cast<std::uint32_t>(kUsableBytes / (kBytesPerException + values * kBytesPerValue));
}

bool has_segment_out_of_bounds(const DecodedModule& module) {
  std::vector<std::uint64_t> globals;
  globals.reserve(module.globals.size());
  for (const auto& global : module.globals)
    globals.push_back(global.value.evaluate(globals).value_or(0));
  const auto end_of = [&globals](const ConstantExpression& offset, std::uint64_t size) {
    return static_cast<std::uint32_t>(offset.evaluate(globals).value_or(0)) + size;
  };
  const auto exceeds_table = [&](const DecodedModule::ElementSegment& segment) {
    return segment.offset &&
           end_of(*segment.offset, segment.count) > module.tables[segment.table].min;
  };
  const auto exceeds_memory = [&](const DecodedModule::DataSegment& segment) {
    return segment.offset &&
           end_of(*segment.offset, segment.bytes.size()) > module.memory_min_bytes();
  };
  return std::ranges::any_of(module.elements, exceeds_table) ||
         std::ranges::any_of(module.data, exceeds_memory);
}

class BrowserRewriter final : Rewriter {
 public:
  BrowserRewriter(const DecodedModule& module, PauseLayout* pauses)
      : Rewriter(module, pauses), max_throws_(max_throws_of(module)) {}

  using Rewriter::write_second_copy;

  BrowserModule run() {
    for_each_section(module_.binary, [this](Section id, Reader content, std::string_view encoding) {
      if (id >= Section::globals && id != Section::tags) write_globals_and_exports();
      if (id < Section::globals || id > Section::start) write_section(id, content, encoding);
    });
    write_globals_and_exports();
    return {.binary = finish(),
            .instantiation_gas = instantiation_gas(module_),
            .has_segment_out_of_bounds = has_segment_out_of_bounds(module_),
            .needs_fused_multiply_add = has_multiply_add_};
  }

 private:
  void write_globals_and_exports() {
    if (std::exchange(has_exports_, true)) return;
    write_globals();
    write_exports();
  }

  void write_globals() {
    std::string content;
    append_unsigned(content, module_.globals.size() + kAddedGlobals.size());
    if (std::optional<Reader> own = find_section(module_.binary, Section::globals)) {
      own->u32();
      content.append(own->take(own->remaining()));
    }
    constexpr char kMutable = 1;
    for (const auto& [name, type] : kAddedGlobals) {
      const char constant = type == ValueType::i64 ? op::i64_const : op::i32_const;
      content.append({static_cast<char>(encoding_of(type)), kMutable, constant, 0, op::end});
    }
    append_section(out_, Section::globals, content);
  }

  void write_exports() {
    std::string entries;
    std::size_t count = 0;
    const auto add = [&](std::string_view name, ExternKind kind, std::size_t index) {
      append_unsigned(entries, name.size());
      entries.append(name) += static_cast<char>(kind);
      append_unsigned(entries, index);
      ++count;
    };
    for (const auto& [name, kind, index] : module_.exports) {
      if (kind == ExternKind::function) add(function_export(name), kind, index);
    }
    for (std::size_t i = 0; i < kAddedGlobals.size(); ++i) {
      add(kAddedGlobals[i].name, ExternKind::global, module_.globals.size() + i);
    }
    if (has_stack_pointer(module_))
      add(kStackPointerExport, ExternKind::global, kStackPointerGlobal);
    if (module_.memory) add(kMemoryExport, ExternKind::memory, 0);
    if (module_.start) add(kStartExport, ExternKind::function, *module_.start);
    std::string content;
    append_unsigned(content, count);
    append_section(out_, Section::exports, content + entries);
  }

  void write_function(const DecodedFunction& function) override {
    CodeWriter code(out_, function);
    BrowserCode engine(module_, function, code, max_throws_);
    write_body(function, code, engine, {});
    has_multiply_add_ = has_multiply_add_ || std::ranges::any_of(function.code, is_multiply_add);
  }

  std::optional<std::uint32_t> max_throws_;
  bool has_exports_ = false;
  bool has_multiply_add_ = false;
};

PauseLayout browser_layout(const PausePlan& plan, std::optional<std::uint32_t> second_copy) {
  PauseLayout layout{.plan = plan, .second_copy = second_copy};
  for (const AddedGlobalExport& global : kAddedGlobals)
    layout.engine_globals.push_back(global.type);
  return layout;
}

}  // namespace

Result<BrowserModule> rewrite_for_browsers(std::string_view binary, Variant variant) {
  VCP_TRY_ASSIGN(const DecodedModule module, decode(binary, any_shape()));
  try {
    if (variant == Variant::ordinary) return BrowserRewriter(module, nullptr).run();
    const PausePlan plan(module);
    PauseLayout pauses = browser_layout(plan, std::nullopt);
    return BrowserRewriter(module, &pauses).run();
  } catch (Refusal& refusal) {
    return std::unexpected(std::move(refusal.error));
  }
}

Result<std::string> second_copy_for_browsers(const PausePlan& plan, std::uint32_t function) {
  try {
    PauseLayout pauses = browser_layout(plan, function);
    return BrowserRewriter(plan.module, &pauses).write_second_copy();
  } catch (Refusal& refusal) {
    return std::unexpected(std::move(refusal.error));
  }
}

}  // namespace vcp::wasm
