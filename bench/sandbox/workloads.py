# SPDX-License-Identifier: Apache-2.0
"""The programs that the sandbox benchmark runs, and how they are built."""

import hashlib
import subprocess
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
BUILD = ROOT / "build" / "sandbox"

NATIVE_FLAGS = "-O3 -march=native"
# Plain -O2 emits no vector instructions. -mrelaxed-simd adds none in clang 19 without intrinsics.
WASM_FLAGS = "-O3 -msimd128 -mbulk-memory -mnontrapping-fptoint"
NATIVE_PYTHON = "/usr/bin/python3"

# The size is a number of repetitions. Each of these takes about 0.2 s natively.
C_SIZES = {
    "cipher": 80,
    "compress": 40,
    "queens": 72,
    "trees": 100,
    "bytecode": 70,
    "sort": 60,
    "nbody": 60,
    "rays": 80,
    "heat": 140,
    "sgemm": 180,
    "graph": 2,
}
PYTHON_SIZES = {"words": 75, "springs": 85, "paths": 65, "subsets": 110}


@dataclass(frozen=True)
class Workload:
    """A program in both of its forms. Each form takes the size as one more argument."""

    name: str
    size: int
    native: tuple[str, ...]
    module: Path
    arguments: tuple[str, ...] = ()


def fingerprint(*parts: object) -> str:
    """Returns a file name for a cached result that depends on `parts`."""
    return hashlib.sha256(repr(parts).encode()).hexdigest()[:16]


def file_version(path: Path) -> str:
    """Returns a fingerprint that changes whenever the file is written."""
    status = path.stat()
    return fingerprint(path.resolve(), status.st_size, status.st_mtime_ns)


def compile_c(name: str, flags: str) -> Path:
    """Compiles a C program, unless it has been compiled from the same text with the same flags."""
    source = HERE / "c" / f"{name}.c"
    version = fingerprint(flags, source.read_text(), source.with_name("bench.h").read_text())
    program = BUILD / "programs" / f"{name}-{version}"
    if not program.exists():
        program.parent.mkdir(parents=True, exist_ok=True)
        command = ["clang-19", *flags.split(), "-s", "-Wall", "-Wextra", str(source), "-lm"]
        subprocess.run([*command, "-o", str(program)], check=True)
    return program


def c_workload(name: str, wasm_flags: str) -> Workload:
    native = compile_c(name, NATIVE_FLAGS)
    module = compile_c(name, f"--target=wasm32-wasi {wasm_flags}")
    return Workload(name, C_SIZES[name], (str(native),), module)


def python_workload(name: str, interpreter: Path, native_python: str = NATIVE_PYTHON) -> Workload:
    arguments = ("-c", (HERE / "python" / f"{name}.py").read_text())
    native = (native_python, "-I", "-S", *arguments)
    return Workload(name, PYTHON_SIZES[name], native, interpreter, arguments)
