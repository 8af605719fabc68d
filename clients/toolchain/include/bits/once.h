// SPDX-License-Identifier: Apache-2.0
// The core of std::call_once. The library's own form for this machine holds one lock for all flags
// while it waits, and never tries again after an exception.
#pragma once

extern "C" bool __vcp_begin_once(int*) noexcept;
extern "C" void __vcp_end_once(int*, bool __has_succeeded) noexcept;

template <class _Callable>
void __vcp_call_once(int* __flag, _Callable& __callable) {
  struct _Attempt {
    int* __flag;
    bool __has_succeeded;
    ~_Attempt() { __vcp_end_once(__flag, __has_succeeded); }
  };
  if (!__vcp_begin_once(__flag)) return;
  _Attempt __attempt{__flag, false};
  __callable();
  __attempt.__has_succeeded = true;
}
