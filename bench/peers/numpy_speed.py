#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares numpy in the sandbox with native numpy on one thread.

    bench/peers/numpy_speed.py --bin-dir build/release/bin

Each figure is processor time: the difference between a run that repeats the work and one that does
not, which leaves out loading the interpreter. The two sides take turns, and the least time counts.
The start is measured on a node, because only there does the interpreter stay loaded.
"""

import argparse
import os
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests" / "e2e"), str(ROOT / "clients" / "python" / "src")]

from ambient_vcp import Mesh  # noqa: E402
from harness.machines.usage import children_seconds, process_seconds  # noqa: E402
from harness.programs import Daemon, NodeAgent, Programs  # noqa: E402
from harness.tools.interpreters import native_numpy, numpy_interpreter  # noqa: E402

SETUP = """
import numpy as np
rng = np.random.default_rng(0)
a, b = rng.random((2, 400, 400))
x, y = rng.random((2, 100_000))
"""

# Each statement, and how often to repeat it.
Work = dict[str, tuple[str, int]]
WORK: Work = {
    "matmul, 400 x 400": ("a @ b", 200),
    "solve, 400 x 400": ("np.linalg.solve(a, b[0])", 200),
    "elementwise, 100,000": ("x * y + x", 4000),
    "exp, 100,000": ("np.exp(x)", 500),
    "sort, 100,000": ("np.sort(x)", 100),
    "FFT, 100,000": ("np.fft.rfft(x)", 200),
}
STARTS = 300


def seconds(command: Sequence[str | Path]) -> float:
    """Runs a command, and returns its processor time."""
    # glibc would otherwise give large arrays back to the kernel, which slows the native side.
    settings = {"OPENBLAS_NUM_THREADS": "1", "MALLOC_MMAP_THRESHOLD_": str(1 << 25),
                "MALLOC_TRIM_THRESHOLD_": str(1 << 30)}  # fmt: skip
    before = children_seconds()
    subprocess.run(command, env=os.environ | settings, check=True)
    return children_seconds() - before


def least_seconds(pythons: Sequence[Sequence[str | Path]], code: str, rounds: int) -> list[float]:
    turns = [[seconds([*python, "-c", code]) for python in pythons] for _ in range(rounds)]
    return [min(times) for times in zip(*turns, strict=True)]


def start_seconds(bin_dir: Path, interpreter: Path, code: str, memory_mb: int = 256) -> float:
    """Returns all that a node spends on a task that runs this code."""
    programs = Programs(bin_dir, None)
    with tempfile.TemporaryDirectory() as folder:
        try:
            daemon = Daemon(programs, Path(folder, "vcpd"))
            daemon.start()
            node = NodeAgent(programs, Path(folder, "node"), daemon, threads=1).start()
            with Mesh(daemon.url, daemon.token("submitter")) as mesh:
                module, arguments = mesh.upload(interpreter), ["-c", code]
                limits = {"memory_mb": memory_mb}
                mesh.run(module, *arguments, limits=limits)  # The node compiles the module.
                before = process_seconds(node.process.pid)
                list(mesh.map(module, [arguments] * STARTS, limits=limits))
                return (process_seconds(node.process.pid) - before) / STARTS
        finally:
            for process in list(programs.started):
                programs.end(process)


def compare(
    pythons: Sequence[Sequence[str | Path]], setup: str, work: Work, rounds: int
) -> list[float]:
    """Prints a row for each statement, and returns the ratios of the sandbox to native code."""
    print(f"{'':24}{'native ms':>10}{'sandbox ms':>12}{'ratio':>8}")
    idle = least_seconds(pythons, setup, rounds + 1)  # The first run may compile.
    ratios = []
    for title, (statement, count) in work.items():
        busy = least_seconds(pythons, f"{setup}for _ in range({count}): {statement}", rounds)
        native, sandbox = ((full - empty) / count for full, empty in zip(busy, idle, strict=True))
        print_row(title, native, sandbox)
        ratios.append(sandbox / native)
    return ratios


def print_row(title: str, native: float, sandbox: float) -> None:
    print(f"{title:24}{native * 1e3:10.3f}{sandbox * 1e3:12.3f}{sandbox / native:8.2f}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", type=Path, required=True)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    interpreter = numpy_interpreter()
    sandbox = [options.bin_dir / "vcp", "run", interpreter, "--"]
    pythons: list[Sequence[str | Path]] = [[native_numpy()], sandbox]

    compare(pythons, SETUP, WORK, options.rounds)
    [native] = least_seconds(pythons[:1], "import numpy", options.rounds)
    print_row("start", native, start_seconds(options.bin_dir, interpreter, "import numpy"))


if __name__ == "__main__":
    main()
