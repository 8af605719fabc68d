// SPDX-License-Identifier: Apache-2.0
#include "assembly_script.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <string>

#include "call.hpp"

namespace vcp::wasm {
namespace {

/// Longer strings are truncated to this length and end in an ellipsis.
constexpr std::uint32_t kMaxCharacters = 1'000;

void append_utf8(std::string& out, char32_t c) {
  const auto put = [&out](char32_t byte) { out.push_back(static_cast<char>(byte)); };
  if (c < 0x80) return put(c < ' ' ? U' ' : c);
  if (c < 0x800) {
    put(0xc0 | c >> 6);
  } else if (c < 0x10000) {
    put(0xe0 | c >> 12);
    put(0x80 | (c >> 6 & 0x3f));
  } else {
    put(0xf0 | c >> 18);
    put(0x80 | (c >> 12 & 0x3f));
    put(0x80 | (c >> 6 & 0x3f));
  }
  put(0x80 | (c & 0x3f));
}

bool is_high_surrogate(char32_t unit) { return unit >= 0xd800 && unit < 0xdc00; }

/// Reads an AssemblyScript string: UTF-16, preceded by its length in bytes. Returns an empty string
/// if it is out of bounds.
std::string read_string(const Call& call, std::uint32_t pointer) {
  constexpr std::uint32_t kLengthBytes = 4;
  if (pointer < kLengthBytes) return {};
  if (!call.in_memory(pointer - kLengthBytes, kLengthBytes)) return {};
  std::uint32_t bytes = 0;
  std::memcpy(&bytes, call.read(pointer - kLengthBytes, kLengthBytes).data(), sizeof bytes);
  const std::uint32_t count = std::min(bytes / 2, kMaxCharacters);
  if (count == 0 || !call.in_memory(pointer, std::uint64_t{count} * 2)) return {};
  std::u16string units(count, u'\0');
  std::memcpy(units.data(), call.read(pointer, count * 2).data(), units.size() * 2);
  const bool is_cut = units.size() < bytes / 2;
  if (is_cut && is_high_surrogate(units.back())) units.pop_back();
  std::string text;
  for (std::size_t i = 0; i < units.size(); ++i) {
    char32_t c = units[i];
    const bool paired = is_high_surrogate(c) && i + 1 < units.size() && units[i + 1] >= 0xdc00 &&
                        units[i + 1] < 0xe000;
    if (paired) {
      c = 0x10000 + ((c - 0xd800) << 10) + (units[++i] - 0xdc00);
    } else if (c >= 0xd800 && c < 0xe000) {
      c = 0xfffd;
    }
    append_utf8(text, c);
  }
  return is_cut ? text + "…" : text;
}

}  // namespace

const Import& abort_import() {
  using enum ValueType;
  static const Import kImport{
      .module = "env", .name = "abort", .type = {.params = {i32, i32, i32, i32}, .results = {}}};
  return kImport;
}

void abort_program(Call& call, std::uint32_t message, std::uint32_t file, std::uint32_t line,
                   std::uint32_t column) {
  const std::string text = read_string(call, message);
  const std::string name = read_string(call, file);
  call.stop(RunStatus::trap,
            fmt::format("abort: {} in {}:{}:{}", text.empty() ? "no message" : text,
                        name.empty() ? "?" : name, line, column));
}

}  // namespace vcp::wasm
