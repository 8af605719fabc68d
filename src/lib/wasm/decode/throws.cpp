// SPDX-License-Identifier: Apache-2.0
#include "throws.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "function_body.hpp"
#include "vcp/wasm/reader.hpp"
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
std::string charge_bodies(std::string_view binary, Reader code,
                          std::span<const std::size_t> throws) {
  std::string content;
  const std::uint32_t count = code.u32();
  append_unsigned(content, count);
  for (std::uint32_t i = 0; i < count; ++i) {
    const std::uint32_t size = code.u32();
    const std::size_t begin = code.offset();
    code.take(size);
    std::size_t inside = 0;
    while (inside < throws.size() && throws[inside] < begin + size) ++inside;
    const std::string body = charge(binary, begin, begin + size, throws.first(inside));
    throws = throws.subspan(inside);
    append_unsigned(content, body.size());
    content.append(body);
  }
  return content;
}

}  // namespace

std::optional<std::string> charge_for_throws(std::string_view binary) {
  const std::vector<std::size_t> throws = find_throws(binary);
  if (throws.empty()) return std::nullopt;
  const Reader code = *find_section(binary, Section::code);
  return replace_section(binary, Section::code, charge_bodies(binary, code, throws));
}

}  // namespace vcp::wasm
