// SPDX-License-Identifier: Apache-2.0
#include "advice.hpp"

#include <algorithm>
#include <array>
#include <initializer_list>

namespace vcp::wasm2r1cs::advice {
namespace {

bool mentions(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [text](std::string_view word) { return text.contains(word); });
}

}  // namespace

bool is_allocator(std::string_view function) {
  constexpr std::array<std::string_view, 6> kNames = {"malloc", "calloc", "realloc",
                                                      "free",   "dlfree", "aligned_alloc"};
  return std::ranges::find(kNames, function) != kNames.end() ||
         mentions(function, {"dlmalloc", "operator new", "operator delete", "__rust_alloc",
                             "__rust_realloc", "__rust_dealloc", "raw_vec"});
}

std::string for_imports(const wasm::InterfaceError& error) {
  const auto imports = [&error](std::initializer_list<std::string_view> words) {
    return std::ranges::any_of(error.unavailable_imports,
                               [words](const std::string& name) { return mentions(name, words); });
  };
  // A module that was linked with the C library imports the same functions for assert and printf.
  const bool is_wasi = error.lacks_start;
  std::string text;
  const auto add = [&text](std::string_view sentence) { text.append(". ").append(sentence); };
  if (is_wasi || imports({"printf", "env.puts", "env.putchar"})) add(kPrinting);
  if (is_wasi || imports({"assert"})) add(kAssert);
  if (imports({"env.malloc", "env.calloc", "env.realloc", "env._Zn"})) add(kAllocation);
  if (imports({"env.memcpy", "env.memset", "env.memmove"})) {
    add("With -mbulk-memory, clang needs no library for memcpy, memset and memmove");
  }
  return text;
}

}  // namespace vcp::wasm2r1cs::advice
