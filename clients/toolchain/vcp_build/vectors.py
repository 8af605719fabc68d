# SPDX-License-Identifier: Apache-2.0
"""Warns of vector code whose native results the sandbox cannot promise."""

import re

from . import say

# Each key matches the name of an inline function, which the IR has only if the file uses it.
WARNINGS = {
    "__builtin_ia32_(rcp|rsqrt)ps": (
        "uses approximate reciprocals (_mm_rcp_ps, _mm_rsqrt_ps, or Eigen's sqrt of floats). "
        "They give the bits of Intel's processors; AMD's differ."
    ),
    "_mm_[gs]etcsr": (
        "uses SSE's control register (_mm_setcsr, _mm_getcsr). Subnormal numbers are never "
        "flushed to zero, and exceptions are neither flagged nor raised."
    ),
    r"Eigen\w*evaluateProductBlockingSizesHeuristic": (
        "uses Eigen's matrix products, whose last bits depend on the processor's caches if the "
        "matrices are large. Results are those of a native build with -DEIGEN_NO_CPUID."
    ),
}


def warn_about_vectors(module: str) -> str:
    """Prints the warnings that apply, and returns the module unchanged."""
    functions = "\n".join(re.findall(r"\ndefine [^@\n]*@(\w+)", module))
    source = re.search(r'^source_filename = "(.*)"', module, re.M)
    for name, warning in WARNINGS.items():
        if re.search(name, functions):
            say(f"warning: {source[1] if source else 'this file'} {warning}")
    return module
