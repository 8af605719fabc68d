#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures real programs from vcp-build, beside their native builds and stock Wasmtime.

Each figure is the least processor time of several runs, with the machine code cached. The ratio to
native covers the whole `vcp run`. The ratio to Wasmtime leaves out loading, on both sides. The
first run builds the programs, which takes a few minutes. The last rows are tools with two threads,
beside the processor time of all threads of Debian's binaries.

With --beside, the modules run against those of another vcp-build, at the same time and on one
core, so that a change in the machine's speed affects both alike.
"""

import argparse
import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from statistics import geometric_mean

from runners import StockWasmtime, children_seconds
from workloads import BUILD

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/e2e"))

from toolchain import real_programs as real  # noqa: E402
from toolchain import real_tools  # noqa: E402
from toolchain.building import reference_compilers  # noqa: E402

SORT = real.Program("qsort", "", "", "")


def seconds(command: list[str | Path], code: int) -> float:
    before = children_seconds()
    ran = subprocess.run(command, cwd=real.inputs(), input=b"", capture_output=True)
    if ran.returncode != code:
        sys.exit(f"{command} exited with {ran.returncode}: {ran.stderr.decode()}")
    return children_seconds() - before


def build(program: real.Program) -> tuple[list[str | Path], Path]:
    """Returns the native program's command, and the module."""
    if program in real_tools.MEASURED:
        real_tools.tool_inputs()
        variables = (f"{name}={value}" for name, value in real_tools.NATIVE_VARIABLES.items())
        return ["env", *variables, real_tools.native(program)], real.module(program)
    if program is not SORT:
        return [real.native(program)], real.module(program)
    BUILD.mkdir(parents=True, exist_ok=True)
    command = ["gcc", "-O2", str(ROOT / "bench/sandbox/qsort.c"), "-o"]
    subprocess.run([*command, BUILD / "qsort"], check=True)
    subprocess.run([real.VCP_BUILD, *command, BUILD / "qsort.wasm"], check=True)
    return [BUILD / "qsort"], BUILD / "qsort.wasm"


def run_command(program: real.Program, module: Path) -> list[str | Path]:
    files = (f"--file={one}" for one in program.files)
    return ["vcp", "run", module, "--success-codes=10", "--memory-mb=512", *files]


def race(program: real.Program, earlier: Path, runs: int) -> float:
    """Prints a row, and returns the time of today's module divided by that of the earlier one."""
    modules = real.module(program), real.earlier_module(program, earlier)
    on_one_core = ["taskset", "--cpu-list", str(max(os.sched_getaffinity(0)))]
    totals, quiet = [0.0, 0.0], subprocess.DEVNULL
    for module in modules:
        seconds([*run_command(program, module), "--gas=1"], 1)  # This caches the machine code.
    for _ in range(runs):
        started = [
            subprocess.Popen(
                [*on_one_core, *run_command(program, one), "--", *program.arguments],
                cwd=real.inputs(),
                stdin=quiet,
                stdout=quiet,
                stderr=quiet,
            )
            for one in modules
        ]
        for index, process in enumerate(started):
            before = children_seconds()
            if process.wait() != 0:
                sys.exit(f"{modules[index]} failed")
            totals[index] += children_seconds() - before
    new, old = (total / runs for total in totals)
    print(f"{program.package:14}{new:8.3f} s{old:8.3f} s{new / old:6.2f}", flush=True)
    return new / old


def measure(program: real.Program, stock: StockWasmtime | None, runs: int) -> list[float]:
    """Prints a row, and returns the sandbox's time divided by each of the others."""
    native, module = build(program)
    ways: list[Callable[[], float]] = [
        lambda: seconds([*run_command(program, module), "--", *program.arguments], 0),
        lambda: seconds([*run_command(program, module), "--gas=1"], 1),
        lambda: seconds([*native, *program.arguments], program.code),
    ]
    if stock:
        ways.append(
            lambda: (
                stock.execute(module, program.arguments, real.inputs(), program.code)
                .checked(program.package)
                .seconds
            )
        )
    rounds = [[way() for way in ways] for _ in range(runs)]
    own, loading, *others = map(min, zip(*rounds, strict=True))
    ratios = [a / b for a, b in zip((own, own - loading), others, strict=False)]
    cells = (f"{time:9.3f} s {ratio:5.2f}" for time, ratio in zip(others, ratios, strict=True))
    print(f"{program.package:14}{own:8.3f} s{loading:8.3f} s", *cells, flush=True)
    return ratios


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin-dir", type=Path, default=ROOT / "build/release/bin")
    parser.add_argument("--runs", type=int, default=5)
    parser.add_argument("--wasmtime", action="store_true", help="also run on stock Wasmtime")
    parser.add_argument("--beside", type=Path, metavar="VCP_BUILD", help="an earlier vcp-build")
    options = parser.parse_args()
    os.environ |= reference_compilers()
    os.environ["PATH"] = f"{options.bin_dir.resolve()}:{os.environ['PATH']}"
    if options.beside:
        print(f"{'today':>24}{'earlier':>10} ratio")
        gains = [race(one, options.beside.resolve(), options.runs) for one in real.NAMED]
        print(f"{'geometric mean':34}{geometric_mean(gains):6.2f}\n")
    stock = StockWasmtime() if options.wasmtime else None
    print(
        f"{'sandbox':>24}{'loading':>10}",
        *(f"{name:>11} ratio" for name in ["native", "Wasmtime"][: 1 + bool(stock)]),
    )
    ratios = [measure(one, stock, options.runs) for one in real.NAMED]
    print(
        f"{'geometric mean':34}",
        *(f"{geometric_mean(one):17.2f}" for one in zip(*ratios, strict=True)),
    )
    for program in SORT, *real_tools.MEASURED:
        measure(program, stock, options.runs)


if __name__ == "__main__":
    main()
