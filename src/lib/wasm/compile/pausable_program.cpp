// SPDX-License-Identifier: Apache-2.0
#include "pausable_program.hpp"

#include <utility>

#include "artifact.hpp"
#include "rewrite/rewrite.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/sections.hpp"

namespace vcp::wasm {
namespace {

/// Leaves out the data and debugging information that follow the code, whose offsets name the
/// sites.
std::string without_data(std::string_view binary) {
  std::string kept(binary.substr(0, kHeaderBytes));
  bool follows_code = false;
  for_each_section(binary, [&](Section id, Reader content, std::string_view encoding) {
    if (!follows_code || (id == Section::custom && content.take(content.u32()) == "name"))
      kept += encoding;
    follows_code = follows_code || id == Section::code;
  });
  return kept;
}

/// Returns "" if the function has no name. Validation ignores the names, so they may be malformed.
std::string_view function_name(std::string_view binary, std::uint32_t function) {
  constexpr std::uint8_t kFunctionNames = 1;
  try {
    for (Reader in(find_custom_section(binary, "name")); !in.at_end();) {
      const std::uint8_t kind = in.byte();
      Reader names = in.part(in.u32());
      for (std::uint32_t count = kind == kFunctionNames ? names.u32() : 0; count > 0; --count) {
        const std::uint32_t index = names.u32();
        const std::string_view name = names.take(names.u32());
        if (index == function) return name;
      }
    }
    return {};
  } catch (const Refusal&) {
    return {};
  }
}

}  // namespace

PausableProgram::PausableProgram(wasm_engine_t& engine, std::string_view binary,
                                 SecondCopyCompiler compile)
    : engine_(engine),
      compile_(std::move(compile)),
      binary_(without_data(binary)),
      module_(decode(binary_, any_shape()).value()),
      plan_(module_) {}

// Two calls may compile the same copy at once, so that neither has to wait for the other's stop.
Result<std::shared_ptr<const SecondCopy>> PausableProgram::second_copy(
    std::uint32_t function, const std::stop_token& stop) {
  {
    const MutexLock lock(mutex_);
    if (const auto found = copies_.find(function); found != copies_.end()) return found->second;
  }
  VCP_TRY_ASSIGN(RewrittenModule rewritten, rewrite_second_copy(plan_, function));
  VCP_TRY_ASSIGN(const std::string code, compile_(rewritten.binary, stop));
  VCP_TRY_ASSIGN(ModulePtr module, load_machine_code(engine_, code));
  auto copy = std::make_shared<const SecondCopy>(
      SecondCopy{.module = std::move(module),
                 .offsets = std::move(rewritten.offsets),
                 .function = function,
                 .name = std::string(function_name(binary_, function)),
                 .bytes = rewritten.binary.size()});
  const MutexLock lock(mutex_);
  if (copies_.size() >= kMaxSecondCopies || copied_bytes_ > kMaxSecondCopyBytes) {
    copies_.clear();
    copied_bytes_ = 0;
  }
  copied_bytes_ += copy->bytes;
  copies_[function] = copy;
  return copy;
}

}  // namespace vcp::wasm
