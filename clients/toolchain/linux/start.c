// SPDX-License-Identifier: Apache-2.0
// The entry point. ../vcp_build/x86.py gives every form of main this name and signature.
#include <stdlib.h>

extern int __vcp_argc;
extern char **__vcp_argv, **__environ;

void __vcp_start_process(void);
void __wasm_call_ctors(void);
int __vcp_main(int count, char** arguments, char** environment);
/// Null in a program that throws no exceptions.
weak void __vcp_terminate_on_exception(void (*function)(void));

/// Null in a program that creates no threads.
weak _Noreturn void __vcp_run_thread(void (*function)(void));

typedef void Constructor(void);
/// Ends with a null pointer. ../vcp_build/linking/loader.py defines it if there are shared libraries.
extern weak Constructor* const __vcp_library_constructors[];

/// Lower priorities belong to the C library, and higher ones to the program.
__attribute__((constructor(100))) void __vcp_start_libraries(void) {
  for (Constructor* const* next = __vcp_library_constructors; next && *next; ++next) (*next)();
}

static void run(void) {
  __wasm_call_ctors();
  exit(__vcp_main(__vcp_argc, __vcp_argv, __environ));
}

__attribute__((export_name("_start"))) void _start(void) {
  __vcp_start_process();
  if (__vcp_run_thread) __vcp_run_thread(run);
  if (__vcp_terminate_on_exception) __vcp_terminate_on_exception(run);
  run();
}
