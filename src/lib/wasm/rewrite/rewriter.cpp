// SPDX-License-Identifier: Apache-2.0
#include "rewriter.hpp"

#include <fmt/format.h>

#include "metering.hpp"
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

Rewriter::Rewriter(const DecodedModule& module)
    : module_(module), out_(module.binary.substr(0, kHeaderBytes)) {
  // An imported memory or global would take an index that is meant for the counters.
  for (const DecodedModule::Import& item : module.imports) {
    if (item.kind != ExternKind::function) refuse("only functions may be imported");
  }
}

void Rewriter::write_section(Section id, Reader content, std::string_view encoding) {
  if (id == Section::types) return write_types(content);
  if (id == Section::code) return write_code();
  if (id != Section::custom || is_name_section(content)) out_.append(encoding);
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
  std::string types;
  append_unsigned(types, content.u32() + block_types_.size());
  append_section(out_, Section::types, types.append(content.take(content.remaining())) + added);
}

void Rewriter::write_code() {
  out_ += static_cast<char>(Section::code);
  SizePrefix section(out_);
  append_unsigned(out_, module_.bodies.size());
  for (std::size_t index = module_.imported_functions; index < module_.functions.size(); ++index) {
    SizePrefix body(out_);
    write_function(decode_function(module_, static_cast<std::uint32_t>(index)));
    body.finish();
    check_rewritten_size(fmt::format("function {}", index), body.size(),
                         kMaxRewrittenFunctionBytes);
    check_rewritten_size("the module", out_.size(), kMaxRewrittenBytes);
  }
  section.finish();
}

void Rewriter::write_body(const DecodedFunction& function, CodeWriter& code, EngineCode& engine,
                          const std::function<void(std::size_t, const CanonicalNans&)>& before) {
  Metering metering(function, max_memory_pages(module_) * kPageBytes, engine);
  CanonicalNans nans(function, code);
  code.begin();
  metering.at_entry();
  nans.at_entry();
  open_block(code, function.type->results);  // The function's own `end` closes it.
  for (std::size_t i = 0; i < function.code.size(); ++i) {
    if (before) before(i, nans);
    metering.before(i);
    offsets_.add(out_.size(), function.code[i].offset);
    nans.write(i, engine);
    metering.after(i);
  }
  metering.at_exit();
  code.byte(op::end);
}

void Rewriter::open_block(CodeWriter& code, const std::vector<ValueType>& results) const {
  if (results.size() > 1) return code.with_signed(op::block, block_types_.at(results));
  code.byte(op::block);
  code.byte(results.empty() ? kEmptyBlock : encoding_of(results.front()));
}

}  // namespace vcp::wasm
