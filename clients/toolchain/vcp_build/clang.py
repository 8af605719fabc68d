# SPDX-License-Identifier: Apache-2.0
"""Compiles one file, for a program or for the libraries."""

import subprocess
from collections.abc import Callable, Sequence
from pathlib import Path

Rule = Callable[[str], str]

CLANG, AR = "clang-22", "llvm-ar-22"
TARGET = [
    "--target=wasm64-wasip1",
    "-Qunused-arguments",
    "-msimd128",
    # These instructions call the host, so memcpy uses them only for large blocks.
    *("-mno-bulk-memory", "-mno-bulk-memory-opt"),
    "-ffp-contract=off",
    "-fwasm-exceptions",
    *("-mllvm", "-wasm-enable-sjlj", "-mllvm", "-wasm-use-legacy-eh=false"),
]
# Programs see Linux, and none of the machine's headers.
SYSTEM = ["-nostdinc", "-U__wasi__", "-D__linux__", "-D__linux", "-D__unix__", "-D__unix"]
BUILTIN_HEADERS = "/usr/lib/llvm-22/lib/clang/22/include"


def compile_file(arguments: Sequence[str], output: Path, rules: Sequence[Rule]) -> None:
    """Compiles to LLVM IR, applies the rules to it, and then optimises and writes the object."""
    to_ir = [
        "-S",
        "-fno-discard-value-names",
        "-emit-llvm",
        "-Xclang",
        "-disable-llvm-passes",
        "-o",
        "-",
    ]
    front = [CLANG, *TARGET, *SYSTEM, *arguments, *to_ir]
    module = subprocess.run(front, stdout=subprocess.PIPE, check=True, encoding="latin-1").stdout
    for rule in rules:
        module = rule(module)
    options = [one for one in arguments if one.startswith(("-O", "-mrelaxed", "-mbulk"))]
    back = [CLANG, *TARGET, *options, "-w", "-c", "-x", "ir", "-", "-o", str(output)]
    subprocess.run(back, input=module, check=True, encoding="latin-1")
