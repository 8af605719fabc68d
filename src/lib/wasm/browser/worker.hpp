// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "call/scalar.hpp"
#include "rewrite/browser/globals.hpp"

/// The functions that web/tab/worker.js provides to the core.
namespace vcp::wasm::worker {

/// The ways in which code of the program can end, by the type of what the browser throws.
enum class Ending : std::uint32_t { returned, trap, exception, browser_failure };

/// Hands over one named part of a result.
[[clang::import_name("report")]] void report(const char* name, std::size_t name_size,
                                             const char* bytes, std::size_t size);

inline void report(std::string_view name, std::string_view bytes) {
  report(name.data(), name.size(), bytes.data(), bytes.size());
}

[[clang::import_name("instantiate")]] Ending instantiate();

/// Calls an export of the program, if there is one of that name.
[[clang::import_name("invoke")]] Ending invoke(const char* name, std::size_t name_size,
                                               const ValueType* params, std::size_t param_count,
                                               const ValueType* results, std::size_t result_count,
                                               ScalarBits* values);

/// Copies the browser's words for the last ending, and returns their size. They only inform people.
[[clang::import_name("describeEnding")]] std::size_t describe_ending(char* out, std::size_t room);

[[clang::import_name("getGlobal")]] std::int64_t get_global(AddedGlobal global);

/// Sets a global of type i64.
[[clang::import_name("setGlobal")]] void set_global(AddedGlobal global, std::int64_t value);

/// Returns the value of kStackPointerExport, or the largest number if there is no such export.
[[clang::import_name("stackPointer")]] std::int32_t stack_pointer();

// The program's memory, which must exist.
[[clang::import_name("memoryPages")]] std::uint32_t memory_pages();
[[clang::import_name("readMemory")]] void read_memory(std::uint32_t pointer, void* out,
                                                      std::size_t size);
[[clang::import_name("writeMemory")]] void write_memory(std::uint32_t pointer, const void* bytes,
                                                        std::size_t size);

/// Reports the reason, and traps. The worker then discards the core and hands the task back.
[[noreturn]] inline void give_up(std::string_view reason) {
  report("failure", reason);
  __builtin_trap();
}

}  // namespace vcp::wasm::worker
