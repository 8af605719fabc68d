// SPDX-License-Identifier: Apache-2.0
#include "rewrite.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "canonical_nans.hpp"
#include "counters.hpp"
#include "loop_invariants.hpp"
#include "metering.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/sections.hpp"

namespace vcp::wasm {
namespace {

/// Leaves room for the size of what is appended next, so that offsets are final from the start.
class SizePrefix {
 public:
  explicit SizePrefix(std::string& out) : out_(out), at_(out.size()) { out.append(kBytes, '\0'); }

  [[nodiscard]] std::size_t size() const { return out_.size() - at_ - kBytes; }

  void finish() {
    for (std::size_t i = 0; i < kBytes; ++i) {
      const std::size_t more = i + 1 < kBytes ? 0x80 : 0;
      out_[at_ + i] = static_cast<char>(((size() >> (7 * i)) & 0x7f) | more);
    }
  }

 private:
  static constexpr std::size_t kBytes = 5;

  std::string& out_;
  std::size_t at_;
};

/// Returns true for the sections that must come after the memory section.
bool follows_memories(Section id) { return id > Section::memories; }

/// Returns true for the custom section that names functions. Other custom sections are dropped,
/// because they may refer to offsets that no longer hold.
bool is_name_section(Reader content) { return content.take(content.u32()) == "name"; }

class Rewriter {
 public:
  explicit Rewriter(const DecodedModule& module) : module_(module) {}

  RewrittenModule run() {
    out().append(module_.binary.substr(0, kHeaderBytes));
    for_each_section(module_.binary, [this](Section id, Reader content, std::string_view encoding) {
      if (follows_memories(id) && !has_memories_) write_memories({});
      write_section(id, content, encoding);
    });
    if (!has_memories_) write_memories({});
    result_.instantiation_gas = instantiation_gas(module_);
    return std::move(result_);
  }

 private:
  std::string& out() { return result_.binary; }

  void write_section(Section id, Reader content, std::string_view encoding) {
    if (id == Section::types) return write_types(content);
    if (id == Section::code) return write_code();
    if (id == Section::data) return write_data(encoding);
    if (id == Section::memories) {
      content.u32();
      return write_memories(content.take(content.remaining()));
    }
    if (id != Section::custom || is_name_section(content)) out().append(encoding);
  }

  /// Adds the types of the blocks that wrap the bodies of functions with several results.
  void write_types(Reader content) {
    std::string added;
    for (const FunctionType& type : module_.types) {
      const std::size_t index = module_.types.size() + block_types_.size();
      if (type.results.size() < 2 || !block_types_.try_emplace(type.results, index).second)
        continue;
      added.append(std::string_view("\x60\0", 2));
      append_unsigned(added, type.results.size());
      for (const ValueType result : type.results) added += static_cast<char>(encoding_of(result));
    }
    std::string types;
    append_unsigned(types, content.u32() + block_types_.size());
    append_section(out(), Section::types, types.append(content.take(content.remaining())) + added);
  }

  /// Writes the type of the program's memory, if it has one, and then that of the counters. Their
  /// pages are single bytes, so that the memory is exactly as large as they are.
  void write_memories(std::string_view program_memory) {
    constexpr char kWithMaximumAndPageSize = 0x09;
    std::string content(1, module_.memory ? '\2' : '\1');
    content.append(program_memory) += kWithMaximumAndPageSize;
    append_unsigned(content, sizeof(Counters));
    append_unsigned(content, sizeof(Counters));
    append_unsigned(content, 0);
    append_section(out(), Section::memories, content);
    has_memories_ = true;
  }

  /// Takes the active segments out of the module if the host can place them. Each becomes an empty
  /// passive segment, which is how an active one behaves after instantiation.
  void write_data(std::string_view encoding) {
    auto pieces = initial_memory(module_);
    if (!pieces) return void(out().append(encoding));
    result_.initial_memory = std::move(*pieces);
    if (!find_section(module_.binary, Section::data_count)) return;  // No code refers to segments.
    std::string content;
    append_unsigned(content, module_.data.size());
    for (const auto& [offset, bytes] : module_.data) {
      const std::string_view kept = offset ? std::string_view() : bytes;
      content += '\1';
      append_unsigned(content, kept.size());
      content.append(kept);
    }
    append_section(out(), Section::data, content);
  }

  void write_code() {
    out() += static_cast<char>(Section::code);
    SizePrefix section(out());
    append_unsigned(out(), module_.bodies.size());
    for (std::size_t index = module_.imported_functions; index < module_.functions.size();
         ++index) {
      SizePrefix body(out());
      write_function(decode_function(module_, static_cast<std::uint32_t>(index)));
      body.finish();
      check_size(fmt::format("function {}", index), body.size(), kMaxRewrittenFunctionBytes);
      check_size("the module", out().size(), kMaxRewrittenBytes);
    }
    section.finish();
  }

  static void check_size(std::string_view what, std::size_t bytes, std::size_t limit) {
    if (bytes <= limit) return;
    refuse(Code::too_large,
           fmt::format("{} is too large: with the code that counts gas, it exceeds {} bytes", what,
                       limit));
  }

  [[nodiscard]] std::uint64_t max_memory_bytes() const {
    constexpr std::uint32_t kMaxPages = 65'536;
    return module_.memory ? module_.memory->max.value_or(kMaxPages) * kPageBytes : 0;
  }

  void write_function(const DecodedFunction& function) {
    CodeWriter code(out(), function);
    CounterCode counters(code, module_.memory ? 1 : 0);
    Metering metering(function, max_memory_bytes(), counters);
    CanonicalNans nans(function, code);
    const std::vector<LoopInvariants> loops = find_loop_invariants(function);
    auto next_loop = loops.begin();

    code.begin();
    metering.at_entry();
    nans.at_entry();
    open_block(code, function.type->results);  // The function's own `end` closes it.
    for (std::size_t i = 0; i < function.code.size(); ++i) {
      if (function.code[i].opcode == op::loop) use_invariants(*next_loop++, code, counters, nans);
      metering.before(i);
      result_.offsets.add(out().size(), function.code[i].offset);
      nans.write(i);
      metering.after(i);
    }
    metering.at_exit();
    code.byte(op::end);
  }

  void use_invariants(const LoopInvariants& invariants, CodeWriter& code, CounterCode& counters,
                      const CanonicalNans& nans) const {
    for (std::size_t i = 0; i < std::min(invariants.locals.size(), kMaxLoopInvariants); ++i) {
      counters.use(nans.read_by_arithmetic(invariants.locals[i]), i);
    }
    // This makes the engine fetch the address of the memory. It cannot trap, as memories only grow.
    constexpr std::string_view kLoadAndDropFirstByte{"\x41\0\x2d\0\0\x1a", 6};
    if (invariants.uses_memory && module_.memory_min_bytes() > 0) code.copy(kLoadAndDropFirstByte);
  }

  void open_block(CodeWriter& code, const std::vector<ValueType>& results) const {
    if (results.size() > 1) return code.with_signed(op::block, block_types_.at(results));
    code.byte(op::block);
    code.byte(results.empty() ? kEmptyBlock : encoding_of(results.front()));
  }

  const DecodedModule& module_;
  RewrittenModule result_;
  std::map<std::vector<ValueType>, std::uint32_t> block_types_;
  bool has_memories_ = false;
};

}  // namespace

Result<RewrittenModule> rewrite(std::string_view binary) {
  VCP_TRY_ASSIGN(const DecodedModule module, decode(binary, any_shape()));
  // An imported memory would take the index that is meant for the counters.
  for (const DecodedModule::Import& item : module.imports) {
    if (item.kind != ExternKind::function)
      return fail(Code::invalid, "only functions may be imported");
  }
  try {
    return Rewriter(module).run();
  } catch (Refusal& refusal) {
    return std::unexpected(std::move(refusal.error));
  }
}

}  // namespace vcp::wasm
