# SPDX-License-Identifier: Apache-2.0
"""Marks the reads with which a thread may be spinning, so that others get a turn there.

In an object file, they look like any other read. So the compiler leaves a mark, and the linker
replaces it with a countdown if the program has threads, and otherwise with nothing.
"""

import re

# linux/threads/waits.h has the same mark for the C library.
MARK = b"\x41\xf6\xc6\xc1\x03\x1a"
# With alignstack, the function reserves its frame as if it made a call.
MARK_IN_IR = (
    '  call void asm sideeffect alignstack "i32.const 7365494\\0Adrop", ""()'
    " nounwind willreturn memory(inaccessiblemem: readwrite)\n"
)
FUNCTION = re.compile(r"^(define .*\n)((?:[^}\n].*\n|\n)*+)", re.M)
# The guard of a static variable is followed by a real wait.
READ = re.compile(r"^(?=  \S+ = (load (atomic|volatile)|cmpxchg|atomicrmw) (?!.*@_ZGV))", re.M)
COUNTS_REFERENCES = re.compile(
    r"@_ZN(9__gnu_cxx\d+__(exchange_and|atomic)_add|St16_Sp.*_M_release)"
)


def mark_reads(module: str) -> str:
    def mark(function: re.Match[str]) -> str:
        if COUNTS_REFERENCES.search(function[1]):
            return function[0]
        return function[1] + READ.sub(lambda _: MARK_IN_IR, function[2])

    return FUNCTION.sub(mark, module) if READ.search(module) else module
