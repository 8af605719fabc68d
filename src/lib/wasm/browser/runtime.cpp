// SPDX-License-Identifier: Apache-2.0
// Debian's C++ runtime for WASI cannot unwind, so a throw ends the core. Each task has its own.
#include <cstdlib>
#include <string>
#include <typeinfo>

#include "vcp/base/check.hpp"
#include "vcp/wasm/reader.hpp"
#include "worker.hpp"

extern "C" void* __cxa_allocate_exception(std::size_t size) noexcept { return std::malloc(size); }

// NOLINTNEXTLINE(readability-identifier-naming): the C++ ABI chose this name
extern "C" [[noreturn]] void __cxa_throw(void* exception, std::type_info* type, void* (*)(void*)) {
  using namespace vcp::wasm;
  if (*type != typeid(Refusal)) worker::give_up("this browser is out of memory");
  const vcp::Error& error = static_cast<const Refusal*>(exception)->error;
  if (error.code != vcp::Code::too_large) worker::report("invalid", {});
  worker::give_up(error.message);
}

void vcp::invariant_broken(const char* what, const char* file, int line) {
  wasm::worker::give_up(
      fmt::format("{}:{}: internal error, please report it: check failed: {}", file, line, what));
}
