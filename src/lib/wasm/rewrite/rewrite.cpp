// SPDX-License-Identifier: Apache-2.0
#include "rewrite.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "counters.hpp"
#include "placement/delayed_work.hpp"
#include "placement/loop_counters.hpp"
#include "placement/loop_invariants.hpp"
#include "rewriter.hpp"
#include "stack_pointer.hpp"
#include "vcp/base/try.hpp"
#include "wasmtime_code.hpp"

namespace vcp::wasm {
namespace {

/// Returns true for the sections that must come after the memory section.
bool follows_memories(Section id) { return id > Section::memories; }

/// Returns the type of the memory that holds the counters. Its pages are single bytes, so that it
/// is exactly as large as they are.
std::string counters_type() {
  constexpr char kWithMaximumAndPageSize = 0x09;
  std::string type(1, kWithMaximumAndPageSize);
  append_unsigned(type, sizeof(Counters));
  append_unsigned(type, sizeof(Counters));
  append_unsigned(type, 0);
  return type;
}

/// Tuning adds blocks, and the time and memory to compile grow with their number times the locals.
bool is_small_enough_to_tune(const DecodedFunction& function) {
  constexpr std::size_t kLocalsPerBlock = 256;  // A block by itself costs about this many.
  constexpr std::size_t kBudget = std::size_t{1} << 25;
  const std::size_t locals = function.type->params.size() + function.locals.size();
  return (function.code.size() + function.labels.size()) * (locals + kLocalsPerBlock) <= kBudget;
}

/// Pins the local of a `local.tee` that has just been written, and the copy on the stack.
void pin_counter(const Instruction& tee, CodeWriter& code) {
  if (!code.is_tuned()) return;
  const auto local = static_cast<std::uint32_t>(tee.immediate);
  code.byte(op::drop);
  code.pin(local);
  code.get(local);
}

class WasmtimeRewriter final : Rewriter {
 public:
  WasmtimeRewriter(const DecodedModule& module, PauseLayout* pauses, bool adds_anchors)
      : Rewriter(module, pauses), adds_anchors_(adds_anchors) {}

  RewrittenModule run() {
    for_each_section(module_.binary, [this](Section id, Reader content, std::string_view encoding) {
      if (follows_memories(id) && !has_memories_) write_memories({});
      if (id == Section::data) return write_data(encoding);
      if (id == Section::exports) return write_exports(content);
      if (id != Section::memories) return write_section(id, content, encoding);
      content.u32();
      write_memories(content.take(content.remaining()));
    });
    if (!has_memories_) write_memories({});
    return {.binary = finish(),
            .instantiation_gas = instantiation_gas(module_),
            .initial_memory = std::move(initial_memory_),
            .offsets = std::move(offsets_),
            .may_be_optimized = adds_anchors_};
  }

  RewrittenModule run_for_second_copy() {
    return {.binary = write_second_copy(),
            .initial_memory = {},
            .offsets = std::move(offsets_),
            .may_be_optimized = adds_anchors_};
  }

 private:
  /// Writes the type of the program's memory, if it has one, and then that of the counters.
  void write_memories(std::string_view program_memory) {
    std::string content(1, module_.memory ? '\2' : '\1');
    content.append(program_memory).append(counters_type());
    append_section(out_, Section::memories, content);
    has_memories_ = true;
  }

  /// Writes the program's exports, and adds its stack pointer unless that name is taken.
  void write_exports(Reader own) {
    const auto has_name = [](const auto& item) { return item.name == kStackPointerExport; };
    const bool adds = has_stack_pointer(module_) && std::ranges::none_of(module_.exports, has_name);
    std::string content;
    append_unsigned(content, own.u32() + (adds ? 1U : 0U));
    content.append(own.take(own.remaining()));
    if (adds) {
      append_unsigned(content, kStackPointerExport.size());
      content.append(kStackPointerExport) += static_cast<char>(ExternKind::global);
      append_unsigned(content, kStackPointerGlobal);
    }
    append_section(out_, Section::exports, content);
  }

  /// Takes the active segments out of the module if the host can place them. Each becomes an empty
  /// passive segment, which is how an active one behaves after instantiation.
  void write_data(std::string_view encoding) {
    auto pieces = initial_memory(module_);
    if (!pieces) return void(out_.append(encoding));
    initial_memory_ = std::move(*pieces);
    if (!find_section(module_.binary, Section::data_count)) return;  // No code refers to segments.
    std::string content;
    append_unsigned(content, module_.data.size());
    for (const auto& [offset, bytes] : module_.data) {
      const std::string_view kept = offset ? std::string_view() : bytes;
      content += '\1';
      append_unsigned(content, kept.size());
      content.append(kept);
    }
    append_section(out_, Section::data, content);
  }

  void write_function(const DecodedFunction& function) override {
    CodeWriter code(out_, function, adds_anchors_ && is_small_enough_to_tune(function));
    WasmtimeCode counters(code, module_.memory ? 1 : 0);
    const std::vector<LoopInvariants> loops = find_loop_invariants(function);
    auto next_loop = loops.begin();
    const auto anchors = adds_anchors_ ? find_anchors(module_, function) : std::vector<Anchor>();
    auto next_anchor = anchors.begin();
    for (const Anchor& anchor : anchors) {
      if (!anchor.local) counters.add_temporary(anchor.type);
    }
    const std::vector<bool> is_counter = find_loop_counters(function);
    const auto add_anchors = [&](std::size_t index, const CanonicalNans& nans) {
      if (index > 0 && is_counter[index - 1]) pin_counter(function.code[index - 1], code);
      for (; next_anchor != anchors.end() && next_anchor->before == index; ++next_anchor) {
        if (next_anchor->local) {
          counters.anchor_local(nans.read_by_arithmetic(*next_anchor->local));
        } else {
          counters.anchor_top_of_stack(next_anchor->type);
        }
      }
    };
    const auto add_invariants = [&](const CanonicalNans& nans) {
      use_invariants(*next_loop++, code, counters, nans);
    };
    write_body(function, code, counters, {.before = add_anchors, .before_loop = add_invariants});
  }

  void use_invariants(const LoopInvariants& invariants, CodeWriter& code, WasmtimeCode& counters,
                      const CanonicalNans& nans) const {
    std::size_t slot = 0;
    for (; slot < std::min(invariants.locals.size(), kMaxLoopInvariants); ++slot) {
      counters.use(nans.read_by_arithmetic(invariants.locals[slot]), slot);
    }
    std::set<std::string_view> used;
    for (const std::uint32_t index : invariants.vector_instructions) {
      if (slot == kMaxLoopInvariants || !code.is_tuned()) break;
      const std::string_view constant = nans.vector_constant(index);
      if (!constant.empty() && used.insert(constant).second) counters.use_vector(constant, slot++);
    }
    // This makes the engine fetch the address of the memory. It cannot trap, as memories only grow.
    constexpr std::string_view kLoadAndDropFirstByte{"\x41\0\x2d\0\0\x1a", 6};
    if (invariants.uses_memory && module_.memory_min_bytes() > 0) code.copy(kLoadAndDropFirstByte);
  }

  bool adds_anchors_;
  std::vector<MemoryPiece> initial_memory_;
  bool has_memories_ = false;
};

Result<RewrittenModule> rewrite_decoded(const DecodedModule& module, Variant variant,
                                        bool adds_anchors) {
  try {
    if (variant == Variant::ordinary) return WasmtimeRewriter(module, nullptr, adds_anchors).run();
    const PausePlan plan(module);
    PauseLayout pauses{.plan = plan};
    return WasmtimeRewriter(module, &pauses, adds_anchors).run();
  } catch (Refusal& refusal) {
    return std::unexpected(std::move(refusal.error));
  }
}

}  // namespace

Result<RewrittenModule> rewrite(std::string_view binary, Variant variant) {
  VCP_TRY_ASSIGN(const DecodedModule module, decode(binary, any_shape()));
  auto anchored = rewrite_decoded(module, variant, true);
  if (anchored || anchored.error().code != Code::too_large) return anchored;
  return rewrite_decoded(module, variant, false);
}

Result<RewrittenModule> rewrite_second_copy(const PausePlan& plan, std::uint32_t function) {
  try {
    PauseLayout pauses{.plan = plan, .second_copy = function, .engine_memory = counters_type()};
    return WasmtimeRewriter(plan.module, &pauses, false).run_for_second_copy();
  } catch (Refusal& refusal) {
    return std::unexpected(std::move(refusal.error));
  }
}

}  // namespace vcp::wasm
