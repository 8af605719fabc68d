# SPDX-License-Identifier: Apache-2.0
"""Recognises constructs that the runtime lacks, or for which clang's code fails GCC's tests."""

import re
from collections.abc import Sequence

from .. import BuildError, diagnosis

IN_IR = {
    "detached tasks": r"@__kmpc_task_allow_completion_event",
    "error directives": r"@__kmpc_error",
    "allocators": r"@__kmpc_(init_allocator|aligned_alloc)",
    # clang would keep a copy of all elements on the stack, and add them in another order.
    "parallel scans": r"\nomp\.outer\.log\.scan",
    "collapsed loops whose bounds depend on each other": r"%\.[lu]b_min = alloca",
    "conditional lastprivate variables": r"\nlp_cond_then",
    "reductions with the task modifier": r"@__kmpc_taskred_modifier_init",
}
IN_DIRECTIVES = {
    "taskloop simd directives": r"taskloop\s+simd",
    "reductions across tasks": r"\b(in|task)_reduction|taskloop.*reduction\s*\([^)]*\[",
    "reductions of sections with several dimensions": r"reduction\s*\(([^()]|\([^()]*\))*\]\s*\[",
}
# clang does not construct the object before it passes it to such a function.
IN_CXX = {"reductions initialised by a function": r"initializer\s*\((?!\s*omp_priv\s*[=({])"}
# Without any of these in the IR, there is no need to read the directives.
SUSPECT = r"@__kmpc_task(loop|_?red)|omp\.arrayinit|@\.omp_initializer"


def check(arguments: Sequence[str], module: str) -> str:
    """Returns the module unchanged, or raises an error. `arguments` are those that compiled it."""
    found = [name for name, sign in IN_IR.items() if re.search(sign, module)]
    if re.search(SUSPECT, module):
        source = diagnosis.ask_clang(*arguments, "-E").stdout
        directives = "\n".join(re.findall(r"#pragma omp .*", source))
        signs = IN_DIRECTIVES | (IN_CXX if "c++" in arguments else {})
        found += [name for name, sign in signs.items() if re.search(sign, directives)]
    if found:
        raise BuildError(f"{found[0]} are not supported")
    return module
