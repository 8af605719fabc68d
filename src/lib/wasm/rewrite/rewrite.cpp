// SPDX-License-Identifier: Apache-2.0
#include "rewrite.hpp"

#include <algorithm>
#include <utility>

#include "counters.hpp"
#include "loop_invariants.hpp"
#include "rewriter.hpp"
#include "vcp/base/try.hpp"
#include "wasmtime_code.hpp"

namespace vcp::wasm {
namespace {

/// Returns true for the sections that must come after the memory section.
bool follows_memories(Section id) { return id > Section::memories; }

class WasmtimeRewriter final : Rewriter {
 public:
  explicit WasmtimeRewriter(const DecodedModule& module) : Rewriter(module) {}

  RewrittenModule run() {
    for_each_section(module_.binary, [this](Section id, Reader content, std::string_view encoding) {
      if (follows_memories(id) && !has_memories_) write_memories({});
      if (id == Section::data) return write_data(encoding);
      if (id != Section::memories) return write_section(id, content, encoding);
      content.u32();
      write_memories(content.take(content.remaining()));
    });
    if (!has_memories_) write_memories({});
    return {.binary = std::move(out_),
            .instantiation_gas = instantiation_gas(module_),
            .initial_memory = std::move(initial_memory_),
            .offsets = std::move(offsets_)};
  }

 private:
  /// Writes the type of the program's memory, if it has one, and then that of the counters. Their
  /// pages are single bytes, so that the memory is exactly as large as they are.
  void write_memories(std::string_view program_memory) {
    constexpr char kWithMaximumAndPageSize = 0x09;
    std::string content(1, module_.memory ? '\2' : '\1');
    content.append(program_memory) += kWithMaximumAndPageSize;
    append_unsigned(content, sizeof(Counters));
    append_unsigned(content, sizeof(Counters));
    append_unsigned(content, 0);
    append_section(out_, Section::memories, content);
    has_memories_ = true;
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
    CodeWriter code(out_, function);
    WasmtimeCode counters(code, module_.memory ? 1 : 0);
    const std::vector<LoopInvariants> loops = find_loop_invariants(function);
    auto next_loop = loops.begin();
    write_body(function, code, counters, [&](const CanonicalNans& nans) {
      use_invariants(*next_loop++, code, counters, nans);
    });
  }

  void use_invariants(const LoopInvariants& invariants, CodeWriter& code, WasmtimeCode& counters,
                      const CanonicalNans& nans) const {
    for (std::size_t i = 0; i < std::min(invariants.locals.size(), kMaxLoopInvariants); ++i) {
      counters.use(nans.read_by_arithmetic(invariants.locals[i]), i);
    }
    // This makes the engine fetch the address of the memory. It cannot trap, as memories only grow.
    constexpr std::string_view kLoadAndDropFirstByte{"\x41\0\x2d\0\0\x1a", 6};
    if (invariants.uses_memory && module_.memory_min_bytes() > 0) code.copy(kLoadAndDropFirstByte);
  }

  std::vector<MemoryPiece> initial_memory_;
  bool has_memories_ = false;
};

}  // namespace

Result<RewrittenModule> rewrite(std::string_view binary) {
  VCP_TRY_ASSIGN(const DecodedModule module, decode(binary, any_shape()));
  try {
    return WasmtimeRewriter(module).run();
  } catch (Refusal& refusal) {
    return std::unexpected(std::move(refusal.error));
  }
}

}  // namespace vcp::wasm
