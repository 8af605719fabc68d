#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures C and Python programs in the sandbox, as ratios to their native processor time.

  bench/sandbox/speed.py --bin-dir build/release/bin [--bin-dir OTHER] [--wasmtime] [PROGRAM...]

All runners take turns, and the least time of each counts. The time of a run with zero repetitions
is subtracted, which leaves out loading and starting. Exits with 1 if outputs or gas differ.
Builds are cached in build/sandbox. So is machine code, with the time that compiling it took, until
vcp is rebuilt.
"""

import argparse
import statistics
import sys
from collections.abc import Iterable, Sequence
from pathlib import Path

from runners import Native, Runner, Sandbox, StockWasmtime
from workloads import (
    BUILD,
    C_SIZES,
    NATIVE_PYTHON,
    PYTHON_SIZES,
    ROOT,
    WASM_FLAGS,
    Workload,
    c_workload,
    python_workload,
)

PACKAGE = ROOT / "clients" / "python" / "src" / "ambient_vcp"
GROUPS = {"c": list(C_SIZES), "python": [*PYTHON_SIZES, "start"]}


def print_row(title: str, cells: Iterable[str]) -> None:
    print(f"{title:28}" + "".join(f"{cell:>12}" for cell in cells), flush=True)


def require_equal(subject: str, values: Sequence[tuple[str, object]]) -> None:
    if len({value for _, value in values}) > 1:
        listed = ", ".join(f"{name}: {value!r}" for name, value in dict.fromkeys(values))
        sys.exit(f"{subject} differs: {listed}")


def least_seconds(workload: Workload, runners: Sequence[Runner], rounds: int) -> list[float]:
    """Returns each runner's time for the workload, and checks that all print the same."""
    least = {}
    for size in (0, workload.size):
        turns = [
            [r.run(workload, size).checked(f"{workload.name} on {r.name}") for r in runners]
            for _ in range(rounds)
        ]
        runs = dict(zip(runners, zip(*turns, strict=True), strict=True))
        outputs = [(runner.name, run.output) for runner in runners for run in runs[runner]]
        require_equal(f"the output of {workload.name}", outputs)
        least[size] = [min(run.seconds for run in runs[runner]) for runner in runners]
    return [full - empty for full, empty in zip(least[workload.size], least[0], strict=True)]


def report_speed(workloads: Sequence[Workload], runners: Sequence[Runner], rounds: int) -> None:
    """Prints the first runner's times, and those of the others as ratios to them."""
    rows = []
    for workload in workloads:
        native, *others = least_seconds(workload, runners, rounds)
        rows.append([seconds / native for seconds in others])
        print_row(workload.name, [f"{native * 1000:.0f} ms", *(f"{r:.2f}" for r in rows[-1])])
    means = [statistics.geometric_mean(column) for column in zip(*rows, strict=True)]
    print_row("geometric mean", ["", *(f"{mean:.2f}" for mean in means)])


def report_compiling(title: str, modules: set[Path], sandboxes: Sequence[Sandbox]) -> None:
    totals = [sum(map(sandbox.compile_seconds, modules)) for sandbox in sandboxes]
    print_row(title, ["", *(f"{seconds:.2f} s" for seconds in totals)])


def empty() -> None:
    pass


def empty_call() -> tuple[list[str], str, list[str]]:
    """Returns the arguments, input and files with which the Python package calls `empty`."""
    sys.path.insert(0, str(PACKAGE.parent))
    from ambient_vcp.calls.runtime import arguments
    from ambient_vcp.functions.definition import Definition

    definition = Definition(empty, False, (), ())
    for name, content in definition.files.items():
        (BUILD / name).parent.mkdir(parents=True, exist_ok=True)
        (BUILD / name).write_bytes(content)
    files = [f"{name}={BUILD / name}" for name in definition.files]
    return arguments([], []), definition.call([]).input.decode(), files


def report_start(interpreter: Path, sandboxes: Sequence[Sandbox], rounds: int) -> None:
    """Prints the time of an empty call apart from that of loading, which a node does only once."""
    arguments, stdin, files = empty_call()
    loads: dict[Sandbox, list[float]] = {sandbox: [] for sandbox in sandboxes}
    calls: dict[Sandbox, list[float]] = {sandbox: [] for sandbox in sandboxes}
    for _ in range(3 * rounds):  # The difference is small, so it needs more samples.
        for sandbox in sandboxes:
            loads[sandbox].append(sandbox.load_seconds(interpreter))
            call = sandbox.execute(interpreter, arguments, stdin=stdin, files=files)
            calls[sandbox].append(call.checked(f"the empty call on {sandbox.name}").seconds)
    print_row("loading CPython", ["", *(f"{min(loads[s]) * 1000:.0f} ms" for s in sandboxes)])
    starts = [min(calls[sandbox]) - min(loads[sandbox]) for sandbox in sandboxes]
    print_row("an empty Python call", ["", *(f"{seconds * 1000:.0f} ms" for seconds in starts)])


def parse_options() -> argparse.Namespace:
    known = [*GROUPS, *GROUPS["c"], *GROUPS["python"]]
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("programs", nargs="*", metavar="PROGRAM", help=f"{', '.join(known)} (default: all)")
    add("--bin-dir", type=Path, action="append", required=True, help="folder of vcp; repeatable")
    add("--wasmtime", action="store_true", help="also run PyPI's wasmtime, without the sandbox")
    add("--rounds", type=int, default=3, help="turns for each runner (default: %(default)s)")
    add("--wasm-flags", default=WASM_FLAGS, help="flags for clang (default: %(default)s)")
    add("--interpreter", type=Path, default=PACKAGE / "python.wasm", help="CPython's module")
    add("--python", default=NATIVE_PYTHON, help="native CPython of the same version")
    add("--recompile", action="store_true", help="measure compiling again")
    add("--no-gas", action="store_true", help="do not compare the gas of the builds")
    options = parser.parse_args()

    if unknown := [name for name in options.programs if name not in known]:
        parser.error(f"unknown program {unknown[0]}: choose from {', '.join(known)}")
    options.programs = {n for name in options.programs or GROUPS for n in GROUPS.get(name, [name])}
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")
    for folder in options.bin_dir:
        if not (folder / "vcp").is_file():
            parser.error(f"{folder} does not contain vcp")
    if options.programs & {*GROUPS["python"]} and not options.interpreter.is_file():
        parser.error(f"{options.interpreter} is missing: run clients/python/interpreter/build")
    return options


def main() -> None:
    options = parse_options()
    chosen, interpreter = options.programs, options.interpreter
    c = [c_workload(name, options.wasm_flags) for name in C_SIZES if name in chosen]
    python = [python_workload(n, interpreter, options.python) for n in PYTHON_SIZES if n in chosen]
    sandboxes = [
        Sandbox(f"vcp {number}", folder, options.recompile)
        for number, folder in enumerate(options.bin_dir, 1)
    ]
    runners: list[Runner] = [Native(), *sandboxes, *([StockWasmtime()] if options.wasmtime else [])]

    for sandbox in sandboxes:
        print(f"{sandbox.name}: {sandbox.vcp}")
    print_row("", [runner.name for runner in runners])
    if c:
        report_compiling("compiling the C programs", {w.module for w in c}, sandboxes)
        report_speed(c, runners, options.rounds)
    if python or "start" in chosen:
        report_compiling("compiling CPython", {interpreter}, sandboxes)
    if python:
        report_speed(python, runners, options.rounds)
    if "start" in chosen:
        report_start(interpreter, sandboxes, options.rounds)
    if len(sandboxes) > 1 and not options.no_gas and (c or python):
        for workload in c + python:
            counts = [(sandbox.name, sandbox.gas(workload)) for sandbox in sandboxes]
            require_equal(f"the gas of {workload.name}", counts)
        print("All builds use the same gas.")


if __name__ == "__main__":
    main()
