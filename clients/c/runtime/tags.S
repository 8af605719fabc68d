// SPDX-License-Identifier: Apache-2.0
// The tags that throw and longjmp use, each with a pointer. clang 22 expects them in its own runtime
// library, which Debian builds without them.
#ifdef __wasm64__
#define POINTER i64
#else
#define POINTER i32
#endif

.globl __cpp_exception
.tagtype __cpp_exception POINTER
__cpp_exception:

.globl __c_longjmp
.tagtype __c_longjmp POINTER
__c_longjmp:
