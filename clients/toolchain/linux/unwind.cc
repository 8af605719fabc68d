// SPDX-License-Identifier: Apache-2.0
// Connects GCC's C++ library with WebAssembly's exceptions. The engine unwinds the stack, and each
// landing pad asks here which of its handlers matches. See "Exception handling scheme" in
// WebAssembly's tool conventions.
#include <exception>

#include "unwind-cxx.h"

extern "C" {

struct LandingPad {
  uintptr_t index;
  void* table;
  uintptr_t selector;
} __wasm_lpad_context;

_Unwind_Reason_Code __gxx_personality_sj0(int, _Unwind_Action, _Unwind_Exception_Class,
                                          _Unwind_Exception*, _Unwind_Context*);

_Unwind_Reason_Code _Unwind_CallPersonality(_Unwind_Exception* exception) {
  const auto result =
      __gxx_personality_sj0(1, _UA_SEARCH_PHASE, exception->exception_class, exception, nullptr);
  const auto* header = __cxxabiv1::__get_exception_header_from_ue(exception);
  __wasm_lpad_context.selector = result == _URC_HANDLER_FOUND ? header->handlerSwitchValue : 0;
  return result;
}

_Unwind_Reason_Code _Unwind_RaiseException(_Unwind_Exception* exception) {
  __builtin_wasm_throw(0, exception);
}

_Unwind_Reason_Code _Unwind_Resume_or_Rethrow(_Unwind_Exception* exception) {
  __builtin_wasm_throw(0, exception);
}

void _Unwind_DeleteException(_Unwind_Exception* exception) {
  exception->exception_cleanup(_URC_FOREIGN_EXCEPTION_CAUGHT, exception);
}

void* _Unwind_GetLanguageSpecificData(_Unwind_Context*) { return __wasm_lpad_context.table; }

_Unwind_Word _Unwind_GetIPInfo(_Unwind_Context*, int* is_before_instruction) {
  *is_before_instruction = 1;
  return __wasm_lpad_context.index + 1;
}

// Addresses in the tables are absolute, and a search sets no registers.
_Unwind_Ptr _Unwind_GetRegionStart(_Unwind_Context*) { return 0; }
_Unwind_Ptr _Unwind_GetDataRelBase(_Unwind_Context*) { return 0; }
_Unwind_Ptr _Unwind_GetTextRelBase(_Unwind_Context*) { return 0; }
void _Unwind_SetGR(_Unwind_Context*, int, _Unwind_Word) { __builtin_trap(); }
void _Unwind_SetIP(_Unwind_Context*, _Unwind_Word) { __builtin_trap(); }

/// Prints the type and message of an uncaught exception, which the sandbox could not.
void __vcp_terminate_on_exception(void (*function)()) {
  try {
    function();
  } catch (...) {
    std::terminate();
  }
}
}
