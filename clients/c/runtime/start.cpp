// SPDX-License-Identifier: Apache-2.0
// The entry point of a C++ program. With the C library's own, an uncaught exception would leave the
// program, and the sandbox can tell neither its type nor its message.
#include <cstdlib>
#include <exception>

// NOLINTBEGIN(readability-identifier-naming): the linker and the C library set these names.
extern "C" {

void __wasm_call_ctors();
int __main_void();

[[clang::export_name("_start")]] void _start() {
  try {
    __wasm_call_ctors();
    std::exit(__main_void());
  } catch (...) {
    std::terminate();
  }
}
}
// NOLINTEND(readability-identifier-naming)
