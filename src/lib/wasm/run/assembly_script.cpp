// SPDX-License-Identifier: Apache-2.0
#include "assembly_script.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <exception>
#include <string>

#include "call.hpp"
#include "vcp/base/check.hpp"

namespace vcp::wasm {
namespace {

constexpr std::string_view kModule = "env";
constexpr std::string_view kName = "abort";
constexpr std::size_t kParameters = 4;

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
  const std::uint8_t* head = call.memory_at(pointer - kLengthBytes, kLengthBytes);
  if (head == nullptr) return {};
  std::uint32_t bytes = 0;
  std::memcpy(&bytes, head, sizeof bytes);
  std::u16string units(std::min(bytes / 2, kMaxCharacters), u'\0');
  const std::uint8_t* source = call.memory_at(pointer, units.size() * 2);
  if (source == nullptr) return {};
  if (!units.empty()) std::memcpy(units.data(), source, units.size() * 2);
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

wasm_trap_t* abort(void*, wasmtime_caller_t* caller, wasmtime_val_raw_t* values,
                   std::size_t) noexcept {
  auto* call = static_cast<Call*>(wasmtime_context_get_data(wasmtime_caller_context(caller)));
  const auto value = [values](int i) { return static_cast<std::uint32_t>(values[i].i32); };
  try {
    const std::string message = read_string(*call, value(0));
    const std::string file = read_string(*call, value(1));
    call->stop(RunStatus::trap,
               fmt::format("abort: {} in {}:{}:{}", message.empty() ? "no message" : message,
                           file.empty() ? "?" : file, value(2), value(3)));
  } catch (const std::exception& error) {
    call->stop(RunStatus::node_error, error.what());
  }
  constexpr std::string_view kStopped = "stopped";
  return wasmtime_trap_new(kStopped.data(), kStopped.size());
}

}  // namespace

bool is_abort(const Import& import) {
  return import.module == kModule && import.name == kName && import.type.results.empty() &&
         import.type.params == std::vector(kParameters, ValueType::i32);
}

void define_abort(wasmtime_linker_t& linker) {
  std::array<wasm_valtype_t*, kParameters> types{};
  std::ranges::generate(types, [] { return wasm_valtype_new(WASM_I32); });
  wasm_valtype_vec_t params;
  wasm_valtype_vec_t results;
  wasm_valtype_vec_new(&params, types.size(), types.data());
  wasm_valtype_vec_new_empty(&results);
  const FunctionTypePtr type(wasm_functype_new(&params, &results));
  const ErrorPtr error(
      wasmtime_linker_define_func_unchecked(&linker, kModule.data(), kModule.size(), kName.data(),
                                            kName.size(), type.get(), abort, nullptr, nullptr));
  VCP_CHECK(error == nullptr);
}

}  // namespace vcp::wasm
