// SPDX-License-Identifier: Apache-2.0
#include "throws.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "vcp/base/try.hpp"
#include "vcp/wasm/decoder.hpp"
#include "vcp/wasm/sections.hpp"

namespace vcp::wasm {
namespace {

/// A `memory.copy` of the first 4,096 bytes onto themselves. It costs one unit of gas per byte, but
/// changes nothing and takes negligible time.
constexpr std::string_view kCharge{"\x41\0\x41\0\x41\x80\x20\xfc\x0a\0\0", 11};

/// Returns a function body with kCharge inserted before each offset in `throws`.
std::string charge(std::string_view binary, std::size_t begin, std::size_t end,
                   std::span<const std::size_t> throws) {
  std::string body;
  body.reserve(end - begin + throws.size() * kCharge.size());
  for (const std::size_t at : throws) {
    body.append(binary.substr(begin, at - begin)).append(kCharge);
    begin = at;
  }
  return body.append(binary.substr(begin, end - begin));
}

/// Returns the new content of the code section.
std::string charge_bodies(const DecodedModule& module) {
  std::span<const std::size_t> throws = module.throws;
  std::string content;
  append_unsigned(content, module.bodies.size());
  for (const Reader& code : module.bodies) {
    const std::size_t end = code.offset() + code.remaining();
    std::size_t inside = 0;
    while (inside < throws.size() && throws[inside] < end) ++inside;
    const std::string body = charge(module.binary, code.offset(), end, throws.first(inside));
    throws = throws.subspan(inside);
    append_unsigned(content, body.size());
    content.append(body);
  }
  return content;
}

}  // namespace

Result<std::optional<std::string>> charge_for_throws(std::string_view binary) {
  if (!find_section(binary, Section::tags)) return std::nullopt;
  VCP_TRY_ASSIGN(const DecodedModule module, decode(binary, {.module_bytes = binary.size()}));
  if (module.throws.empty()) return std::nullopt;
  return replace_section(binary, Section::code, charge_bodies(module));
}

}  // namespace vcp::wasm
