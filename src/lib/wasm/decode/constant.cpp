// SPDX-License-Identifier: Apache-2.0
#include "vcp/wasm/constant.hpp"

#include "vcp/wasm/sections.hpp"

namespace vcp::wasm {
namespace {

/// Returns the index of the exported function called `name`.
std::optional<std::uint32_t> find_export(std::string_view binary, std::string_view name) {
  constexpr std::uint8_t kFunction = 0;
  std::optional<Reader> exports = find_section(binary, Section::exports);
  if (!exports) return std::nullopt;
  for (std::uint32_t left = exports->u32(); left > 0; --left) {
    const std::string_view found = exports->take(exports->u32());
    const std::uint8_t kind = exports->byte();
    const std::uint32_t index = exports->u32();
    if (kind == kFunction && found == name) return index;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::int32_t> constant_result(std::string_view binary, std::string_view function) {
  constexpr std::uint8_t kI32Const = 0x41;
  constexpr std::uint8_t kEnd = 0x0b;
  const auto index = find_export(binary, function);
  std::optional<Reader> code = find_section(binary, Section::code);
  std::optional<Reader> imports = find_section(binary, Section::imports);
  const std::uint32_t imported = imports ? imports->u32() : 0;  // all imports are functions
  if (!index || !code || *index < imported) return std::nullopt;
  code->u32();
  for (std::uint32_t before = *index - imported; before > 0; --before) code->take(code->u32());
  Reader body = code->part(code->u32());
  if (body.u32() != 0 || body.byte() != kI32Const) return std::nullopt;
  const std::int32_t value = body.s32();
  return body.byte() == kEnd && body.at_end() ? std::optional(value) : std::nullopt;
}

}  // namespace vcp::wasm
