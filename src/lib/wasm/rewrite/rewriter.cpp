// SPDX-License-Identifier: Apache-2.0
#include "rewriter.hpp"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "metering.hpp"
#include "pause/pausable_module.hpp"
#include "pause/pausing_code.hpp"
#include "rewrite.hpp"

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

/// Returns true for the custom section that names functions. Other custom sections are dropped,
/// because they may refer to offsets that no longer hold.
bool is_name_section(Reader content) { return content.take(content.u32()) == "name"; }

void check_rewritten_size(std::string_view what, std::size_t bytes, std::size_t limit) {
  if (bytes <= limit) return;
  refuse(Code::too_large,
         fmt::format("{} is too large: with the code that counts gas, it exceeds {} bytes", what,
                     limit));
}

}  // namespace

std::uint64_t max_memory_pages(const DecodedModule& module) {
  constexpr std::uint32_t kMaxPages = 65'536;
  return module.memory ? module.memory->max.value_or(kMaxPages) : 0;
}

Rewriter::Rewriter(const DecodedModule& module, PauseLayout* pauses)
    : module_(module), out_(module.binary.substr(0, kHeaderBytes)), pauses_(pauses) {
  // An imported memory or global would take an index that is meant for the counters.
  for (const DecodedModule::Import& item : module.imports) {
    if (item.kind != ExternKind::function) refuse("only functions may be imported");
  }
}

void Rewriter::write_section(Section id, Reader content, std::string_view encoding) {
  if (id == Section::types) return write_types(content);
  if (id == Section::code) return write_code(module_.imported_functions, module_.bodies.size());
  if (id != Section::custom || is_name_section(content)) out_.append(encoding);
}

std::string Rewriter::finish() {
  constexpr std::string_view kName = "metadata.code.branch_hint";
  std::string hints;
  append_unsigned(hints, kName.size());
  append_unsigned(hints.append(kName), hinted_functions_);
  hints += hints_;
  if (pauses_ != nullptr) return complete_pausable_module(out_, hints, *pauses_, offsets_);
  // The section belongs ahead of the code, but Wasmtime also reads it here, where it moves nothing.
  if (hinted_functions_ > 0) append_section(out_, Section::custom, hints);
  return std::move(out_);
}

std::string Rewriter::write_second_copy() {
  write_types(find_section(module_.binary, Section::types).value());
  write_code(pauses_->second_copy.value(), 1);
  return complete_second_copy(out_, *pauses_, offsets_);
}

/// Adds the types of the blocks that wrap the bodies of functions with several results.
void Rewriter::write_types(Reader content) {
  std::string added;
  for (const FunctionType& type : module_.types) {
    const std::size_t index = module_.types.size() + block_types_.size();
    if (type.results.size() < 2 || !block_types_.try_emplace(type.results, index).second) continue;
    added.append(std::string_view("\x60\0", 2));
    append_unsigned(added, type.results.size());
    for (const ValueType result : type.results) added += static_cast<char>(encoding_of(result));
  }
  if (pauses_ != nullptr) {
    pauses_->first_type = static_cast<std::uint32_t>(module_.types.size() + block_types_.size());
  }
  std::string types;
  append_unsigned(types, content.u32() + block_types_.size());
  append_section(out_, Section::types, types.append(content.take(content.remaining())) + added);
}

void Rewriter::write_code(std::size_t first, std::size_t count) {
  out_ += static_cast<char>(Section::code);
  SizePrefix section(out_);
  append_unsigned(out_, count);
  if (pauses_ != nullptr) offset_origin_ = out_.size();  // The code will move.
  for (function_ = static_cast<std::uint32_t>(first); function_ < first + count; ++function_) {
    SizePrefix body(out_);
    write_function(decode_function(module_, function_));
    body.finish();
    check_rewritten_size(fmt::format("function {}", function_), body.size(),
                         kMaxRewrittenFunctionBytes);
    check_rewritten_size("the module", out_.size(), max_rewritten_bytes(module_.binary.size()));
  }
  section.finish();
}

void Rewriter::write_body(const DecodedFunction& function, CodeWriter& code, EngineCode& engine,
                          const Additions& additions) {
  const bool may_pause = pauses_ != nullptr && pauses_->plan.may_pause[function_];
  Metering metering(function, max_memory_pages(module_) * kPageBytes, engine, may_pause);
  CanonicalNans nans(function, code);
  const auto open = [&](const std::vector<ValueType>& results) { open_block(code, results); };
  std::optional<PausingCode> pausing;
  if (may_pause) pausing.emplace(*pauses_, function_, function, code, engine, nans, open);
  code.begin();
  metering.at_entry();
  nans.at_entry();
  if (pausing) pausing->before_body();
  open(function.type->results);  // The function's own `end` closes it.
  if (pausing) pausing->at_entry();
  for (std::size_t i = 0; i < function.code.size(); ++i) {
    if (additions.before) additions.before(i, nans);
    metering.before(i);
    if (pausing) pausing->before(i);
    if (additions.before_loop && function.code[i].opcode == op::loop) additions.before_loop(nans);
    offsets_.add(out_.size() - offset_origin_, function.code[i].offset);
    if (!pausing || !pausing->replace(i)) nans.write(i, engine);
    metering.after(i);
    if (pausing) pausing->after(i);
  }
  metering.at_exit();
  if (pausing) pausing->after_body();
  code.byte(op::end);
  if (const std::string hints = code.hints(); !hints.empty()) {
    ++hinted_functions_;
    append_unsigned(hints_, function_);
    hints_ += hints;
  }
}

void Rewriter::open_block(CodeWriter& code, const std::vector<ValueType>& results) const {
  if (results.size() > 1) return code.with_signed(op::block, block_types_.at(results));
  code.byte(op::block);
  code.byte(results.empty() ? kEmptyBlock : encoding_of(results.front()));
}

}  // namespace vcp::wasm
