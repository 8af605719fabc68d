// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/wasm/reader.hpp"

/// Tools for finding and writing the sections of a binary (Core 2.0, sections 5.2 and 5.5).
namespace vcp::wasm {

/// The size of the magic number and the version, which precede the sections.
inline constexpr std::size_t kHeaderBytes = 8;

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

inline void append_signed(std::string& out, std::int64_t value) {
  for (;; value >>= 7) {
    const auto digit = static_cast<std::uint8_t>(value & 0x7f);
    const bool last = (value >> 6) == 0 || (value >> 6) == -1;
    out.push_back(static_cast<char>(last ? digit : digit | 0x80));
    if (last) return;
  }
}

/// Calls `visit(id, content, encoding)` for each section of a binary that has passed `inspect`.
/// `encoding` is the whole section, including its id and size.
template <class Visit>
void for_each_section(std::string_view binary, Visit visit) {
  Reader in(binary);
  in.take(kHeaderBytes);
  while (!in.at_end()) {
    const std::size_t begin = in.offset();
    const Section id{in.byte()};
    const Reader content = in.part(in.u32());
    visit(id, content, in.since(begin));
  }
}

/// Returns a section's content, or nullopt if it is missing.
inline std::optional<Reader> find_section(std::string_view binary, Section wanted) {
  std::optional<Reader> found;
  for_each_section(binary, [&](Section id, Reader content, std::string_view) {
    if (id == wanted) found = content;
  });
  return found;
}

/// Returns the content of the first custom section called `name`, or "" if there is none.
inline std::string_view find_custom_section(std::string_view binary, std::string_view name) {
  std::optional<std::string_view> found;
  for_each_section(binary, [&](Section id, Reader content, std::string_view) {
    if (!found && id == Section::custom && content.take(content.u32()) == name) {
      found = content.take(content.remaining());
    }
  });
  return found.value_or("");
}

inline void append_section(std::string& out, Section id, std::string_view content) {
  out.push_back(static_cast<char>(id));
  append_unsigned(out, content.size());
  out.append(content);
}

}  // namespace vcp::wasm
