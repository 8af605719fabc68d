// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/wasm/reader.hpp"

/// Tools for rewriting the sections of a binary (Core 2.0, sections 5.2 and 5.5).
namespace vcp::wasm {

/// Section ids.
enum class Section : std::uint8_t {
  custom,
  types,
  imports,
  functions,
  tables,
  memories,
  globals,
  exports,
  start,
  elements,
  code,
  data,
  data_count,
  tags,
};

inline void append_unsigned(std::string& out, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

inline void append_signed(std::string& out, std::int32_t value) {
  for (;; value >>= 7) {
    const auto digit = static_cast<std::uint8_t>(value & 0x7f);
    const bool last = (value >> 6) == 0 || (value >> 6) == -1;
    out.push_back(static_cast<char>(last ? digit : digit | 0x80));
    if (last) return;
  }
}

/// Returns a section's content, or nullopt if it is missing. The binary must have passed `inspect`.
inline std::optional<Reader> find_section(std::string_view binary, Section wanted) {
  Reader in(binary);
  in.take(8);
  while (!in.at_end()) {
    const Section id{in.byte()};
    const Reader content = in.part(in.u32());
    if (id == wanted) return content;
  }
  return std::nullopt;
}

/// Returns a copy of the binary with the content of an existing section replaced.
inline std::string replace_section(std::string_view binary, Section wanted,
                                   std::string_view content) {
  Reader in(binary);
  std::string whole(in.take(8));
  while (!in.at_end()) {
    const std::size_t begin = in.offset();
    const Section id{in.byte()};
    in.take(in.u32());
    if (id == wanted) {
      whole.push_back(static_cast<char>(id));
      append_unsigned(whole, content.size());
      whole.append(content);
    } else {
      whole.append(binary.substr(begin, in.offset() - begin));
    }
  }
  return whole;
}

}  // namespace vcp::wasm
