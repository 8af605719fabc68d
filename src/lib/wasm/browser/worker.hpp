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

[[clang::import_name("setGlobal")]] void set_global(AddedGlobal global, std::int64_t value);

/// Returns the value of kStackPointerExport, or the largest number if there is no such export.
[[clang::import_name("stackPointer")]] std::int32_t stack_pointer();

// The program's memory, which must exist.
[[clang::import_name("memoryPages")]] std::uint32_t memory_pages();
[[clang::import_name("readMemory")]] void read_memory(std::uint32_t pointer, void* out,
                                                      std::size_t size);
[[clang::import_name("writeMemory")]] void write_memory(std::uint32_t pointer, const void* bytes,
                                                        std::size_t size);

// The following serve only tasks with checkpoints.

/// Returns the number by which the next six functions take an export of the program.
[[clang::import_name("findExport")]] std::uint32_t find_export(const char* name,
                                                               std::size_t name_size);

[[clang::import_name("getSlot")]] std::uint64_t get_slot(std::uint32_t global);
[[clang::import_name("setSlot")]] void set_slot(std::uint32_t global, std::uint64_t value);
[[clang::import_name("tableSize")]] std::uint32_t table_size(std::uint32_t table);
[[clang::import_name("growTable")]] Ending grow_table(std::uint32_t table, std::uint32_t added);

/// Returns 0 for a null element, and otherwise a number that stands for its function.
[[clang::import_name("identify")]] std::uint32_t identify(std::uint32_t table, std::uint32_t index);

/// Copies an element from the table `source`, which may be kCoreTable.
[[clang::import_name("copyElement")]] void copy_element(std::uint32_t table, std::uint32_t index,
                                                        std::uint32_t source, std::uint32_t from);

/// Stands for the table of the core's own functions.
inline constexpr std::uint32_t kCoreTable = 0;

/// Compiles and instantiates a module that imports the program's exports.
[[clang::import_name("link")]] Ending link(const char* binary, std::size_t size);

// The worker holds one state file: first the one to continue from, and then the one to report.
[[clang::import_name("readState")]] void read_state(std::size_t offset, void* out,
                                                    std::size_t size);
[[clang::import_name("replaceState")]] void replace_state(std::size_t size);
[[clang::import_name("writeState")]] void write_state(std::size_t offset, const void* bytes,
                                                      std::size_t size);

/// Returns the share of the call's time limit that has passed.
[[clang::import_name("timeUsed")]] double time_used();

/// Reports the reason, and traps. The worker then discards the core and hands the task back.
[[noreturn]] inline void give_up(std::string_view reason) {
  report("failure", reason);
  __builtin_trap();
}

}  // namespace vcp::wasm::worker
