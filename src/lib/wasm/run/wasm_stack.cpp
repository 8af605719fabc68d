// SPDX-License-Identifier: Apache-2.0
#include "wasm_stack.hpp"

#include <sys/mman.h>

#include "vcp/wasm/process_limits.hpp"

#if VCP_SANITIZED
extern "C" {  // AddressSanitizer defines these, and must be told when the stack changes.
[[gnu::weak]] void __sanitizer_start_switch_fiber(void**, const void*, std::size_t);    // NOLINT
[[gnu::weak]] void __sanitizer_finish_switch_fiber(void*, const void**, std::size_t*);  // NOLINT
}
#endif

/// Calls `function(argument)` with the stack pointer at `top`. Unlike swapcontext, it makes no
/// system call, which matters to a Session with millions of short calls.
extern "C" void vcp_call_with_stack(void* argument, void (*function)(void*) noexcept, void* top);

asm(R"(
  .pushsection .text
  .p2align 4
  .globl vcp_call_with_stack
  .hidden vcp_call_with_stack
  .type vcp_call_with_stack, %function
vcp_call_with_stack:
  .cfi_startproc
)"
#if defined(__x86_64__)
    R"(
  pushq %rbp
  .cfi_def_cfa_offset 16
  .cfi_offset %rbp, -16
  movq %rsp, %rbp
  .cfi_def_cfa_register %rbp
  movq %rdx, %rsp
  callq *%rsi
  leave
  .cfi_def_cfa %rsp, 8
  ret
)"
#elif defined(__aarch64__)
    R"(
  stp x29, x30, [sp, -16]!
  mov x29, sp
  .cfi_def_cfa x29, 16
  .cfi_offset x29, -16
  .cfi_offset x30, -8
  mov sp, x2
  blr x1
  mov sp, x29
  ldp x29, x30, [sp], 16
  .cfi_def_cfa sp, 0
  ret
)"
#endif
    R"(
  .cfi_endproc
  .size vcp_call_with_stack, . - vcp_call_with_stack
  .popsection
)");

namespace vcp::wasm {
namespace {

/// These leave 3,355 and 838 bytes for each frame at the full depth. Only the pages in use take up
/// memory, but limits on the address space and on the data segment count all of them.
constexpr std::size_t kUsualWasmStackBytes = std::size_t{64} << 20;
constexpr std::size_t kLimitedWasmStackBytes = std::size_t{16} << 20;

/// Host functions run below the deepest WebAssembly frame, and a guard lies below them.
constexpr std::size_t kHostStackBytes = std::size_t{2} << 20;
constexpr std::size_t kStackGuardBytes = std::size_t{256} << 10;

/// Ordinary programs stay within this part of the stack, which is kept between calls.
constexpr std::size_t kKeptStackBytes = std::size_t{256} << 10;

class WasmStack {
 public:
  WasmStack() = default;
  ~WasmStack() {
    if (bottom_ != nullptr) munmap(bottom_, size_);
  }
  WasmStack(const WasmStack&) = delete;
  WasmStack& operator=(const WasmStack&) = delete;

  bool call(void (*function)(void*) noexcept, void* argument) {
    if (is_in_use_) {
      function(argument);
      return true;
    }
    if (bottom_ == nullptr && !map()) return false;
    is_in_use_ = true;
    switch_and_call(function, argument);
    is_in_use_ = false;
    return true;
  }

  void trim() {
    if (bottom_ != nullptr && !is_in_use_) madvise(bottom_, size_ - kKeptStackBytes, MADV_DONTNEED);
  }

 private:
  bool map() {
    void* range = mmap(nullptr, size_, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK | MAP_NORESERVE, -1, 0);
    if (range == MAP_FAILED) return false;
    if (mprotect(range, kStackGuardBytes, PROT_NONE) != 0) {
      munmap(range, size_);
      return false;
    }
    madvise(range, size_, MADV_NOHUGEPAGE);  // Otherwise each trim would cost a huge page fault.
    bottom_ = static_cast<char*>(range);
    return true;
  }

  void switch_and_call(void (*function)(void*) noexcept, void* argument) {
#if VCP_SANITIZED
    if (__sanitizer_start_switch_fiber != nullptr) return switch_sanitized(function, argument);
#endif
    vcp_call_with_stack(argument, function, bottom_ + size_);
  }

#if VCP_SANITIZED
  struct SanitizedCall {
    void (*function)(void*) noexcept;
    void* argument;
    void* fake_stack = nullptr;
    const void* caller_bottom = nullptr;
    std::size_t caller_size = 0;
  };

  void switch_sanitized(void (*function)(void*) noexcept, void* argument) {
    const auto enter = [](void* erased) noexcept {
      auto& call = *static_cast<SanitizedCall*>(erased);
      __sanitizer_finish_switch_fiber(call.fake_stack, &call.caller_bottom, &call.caller_size);
      call.function(call.argument);
      __sanitizer_start_switch_fiber(&call.fake_stack, call.caller_bottom, call.caller_size);
    };
    SanitizedCall call{.function = function, .argument = argument};
    __sanitizer_start_switch_fiber(&call.fake_stack, bottom_, size_);
    vcp_call_with_stack(&call, enter, bottom_ + size_);
    __sanitizer_finish_switch_fiber(call.fake_stack, nullptr, nullptr);
  }
#endif

  const std::size_t size_ = kStackGuardBytes + kHostStackBytes + wasm_stack_bytes();
  char* bottom_ = nullptr;
  bool is_in_use_ = false;
};

thread_local WasmStack this_thread_stack;

}  // namespace

std::size_t wasm_stack_bytes() {
  static const bool kIsLimited = spare_memory_bytes().has_value();
  return kIsLimited ? kLimitedWasmStackBytes : kUsualWasmStackBytes;
}

bool call_on_wasm_stack(void (*function)(void*) noexcept, void* argument) {
  return this_thread_stack.call(function, argument);
}

void trim_wasm_stack() { this_thread_stack.trim(); }

}  // namespace vcp::wasm
