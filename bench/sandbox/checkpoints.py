#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures what checkpoints cost `vcp run`: compiling, running, resuming and memory.

  bench/sandbox/checkpoints.py --bin-dir build/release/bin [--rows ROW...] [--programs NAME...]

Times are processor time. For the row `run`, each program gets the smallest memory limit that it
needs, from --memory-mb on, and runs for two intervals with and without checkpoints. That is
stricter than a node's work: each state is also written to a file and restored from it.
"""

import argparse
import os
import statistics
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path

from runners import Run, Sandbox
from speed import PACKAGE, print_row
from workloads import (
    BUILD,
    C_SIZES,
    PYTHON_SIZES,
    WASM_FLAGS,
    Workload,
    c_workload,
    python_workload,
)

ROWS = ["compile", "run", "resume", "memory"]
STATE = BUILD / "checkpoints.state"
GAS_PER_BYTE = 1024
ENDLESS = str(2**31 - 1)

# Grows to 256 MiB, and then writes to every STEP bytes of it again and again.
FILLER = """(module (memory (export "memory") 1)
  (func (export "_start") (local $at i32) (local $count i32)
    (drop (memory.grow (i32.const 4095)))
    (loop $again
      (local.set $count (i32.add (local.get $count) (i32.const 1)))
      (i32.store offset=508 (local.get $at) (i32.or (local.get $count) (i32.const 0x1000000)))
      (local.set $at (i32.and (i32.add (local.get $at) (i32.const STEP)) (i32.const 0xfffffff)))
      (br $again))))"""
FILLER_GAS = 20_000_000  # more than one pass needs


def sandbox(bin_dir: Path, *flags: object) -> Sandbox:
    return Sandbox("vcp", bin_dir, recompile=False, flags=[str(flag) for flag in flags])


def saving(gas: int) -> list[str]:
    """Returns the flags for a run that starts afresh, and is saved after every `gas`."""
    STATE.unlink(missing_ok=True)
    return ["--state", str(STATE), "--checkpoint-gas", str(gas)]


def used_up(run: Run) -> float:
    """Returns the time of a run that must have ended at its gas limit."""
    if "vcp: out_of_gas" not in run.log:
        sys.exit(f"a run ended before its gas limit: {run.log.strip()}")
    return run.seconds


def report_compiling(bin_dir: Path, workloads: Sequence[Workload]) -> None:
    plain, pausable = sandbox(bin_dir), sandbox(bin_dir, *saving(2**62))
    for module in dict.fromkeys(workload.module for workload in workloads):
        without, with_ = plain.compile_seconds(module), pausable.compile_seconds(module)
        name = module.stem.split("-")[0]
        print_row(f"compiling {name}", [f"{without:.2f} s", f"{with_ / without:.2f}"])


def least_memory_mb(bin_dir: Path, workload: Workload, memory_mb: int) -> int:
    while memory_mb < 256 and sandbox(bin_dir, "--memory-mb", memory_mb).run(workload, 2).status:
        memory_mb *= 2
    return memory_mb


def run_seconds(bin_dir: Path, workload: Workload, memory_mb: int, *, is_saved: bool) -> float:
    interval = GAS_PER_BYTE * memory_mb << 20
    runner = sandbox(bin_dir, "--memory-mb", memory_mb, *(saving(interval) if is_saved else []))
    load = min(runner.load_seconds(workload.module) for _ in range(2))
    run = runner.execute(workload.module, [*workload.arguments, ENDLESS], interval * 201 // 100)
    if is_saved and not STATE.exists():
        sys.exit(f"{workload.name} passed no checkpoint: {run.log.strip()}")
    return used_up(run) - load


def report_running(options: argparse.Namespace, workloads: Sequence[Workload]) -> None:
    ratios = []
    for workload in workloads:
        memory_mb = least_memory_mb(options.bin_dir, workload, options.memory_mb)
        turns = [
            [run_seconds(options.bin_dir, workload, memory_mb, is_saved=s) for s in (False, True)]
            for _ in range(options.rounds)
        ]
        without, with_ = map(min, zip(*turns, strict=True))
        ratios.append(with_ / without)
        print_row(f"{workload.name} in {memory_mb} MiB", [f"{without:.2f} s", f"{ratios[-1]:.2f}"])
    print_row("geometric mean", ["", f"{statistics.geometric_mean(ratios):.2f}"])


def filler(step: int) -> Path:
    module = BUILD / f"filler-{step}.wat"
    module.write_text(FILLER.replace("STEP", str(step)))
    return module


def report_resuming(bin_dir: Path) -> None:
    module, limit = filler(512), FILLER_GAS + 1000
    runner = sandbox(bin_dir, *saving(FILLER_GAS))
    used_up(runner.execute(module, [], limit))
    began = time.monotonic()
    seconds = used_up(runner.execute(module, [], limit))
    elapsed = time.monotonic() - began
    print(f"resuming {STATE.stat().st_size >> 20} MiB: {seconds:.2f} s ({elapsed:.2f} s elapsed)")


def peak_mib(runner: Sandbox, module: Path) -> float:
    command = [
        str(runner.vcp),
        "run",
        str(module),
        *runner.flags,
        "--gas",
        str(FILLER_GAS * 7 // 2),
    ]
    environment = {**os.environ, "XDG_CACHE_HOME": str(runner.cache)}
    with subprocess.Popen(command, env=environment, stderr=subprocess.PIPE, text=True) as process:
        usage = os.wait4(process.pid, 0)[2]
        used_up(Run(0, "", log=process.communicate()[1]))
    return usage.ru_maxrss / 1024


def report_memory(bin_dir: Path) -> None:
    """Prints the peak without checkpoints, and what three of them add as a share of the limit."""
    for title, step in [("all pages written", 512), ("one page in 16 written", 65536)]:
        module = filler(step)
        without = peak_mib(sandbox(bin_dir), module)
        with_ = peak_mib(sandbox(bin_dir, *saving(FILLER_GAS)), module)
        print_row(title, [f"{without:.0f} MiB", f"{(with_ - without) / 256:+.1%}"])


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add, programs = parser.add_argument, [*C_SIZES, *PYTHON_SIZES]
    add("--bin-dir", type=Path, required=True, help="folder of vcp")
    add("--rows", nargs="+", choices=ROWS, default=ROWS)
    add("--programs", nargs="+", choices=programs, default=programs)
    add("--memory-mb", type=int, default=16, help="least memory limit (default: %(default)s)")
    add("--rounds", type=int, default=2, help="turns for each program (default: %(default)s)")
    add("--interpreter", type=Path, default=PACKAGE / "python.wasm", help="CPython's module")
    options = parser.parse_args()
    if min(options.rounds, options.memory_mb) < 1:
        parser.error("--rounds and --memory-mb must be at least 1")

    BUILD.mkdir(parents=True, exist_ok=True)
    workloads = [
        c_workload(name, WASM_FLAGS)
        if name in C_SIZES
        else python_workload(name, options.interpreter)
        for name in options.programs
        if {"compile", "run"} & {*options.rows}
    ]
    print_row("", ["without", "with"])
    # Only the first run of a module shows the time for compiling it.
    if workloads:
        report_compiling(options.bin_dir, workloads)
    if "run" in options.rows:
        report_running(options, workloads)
    if "resume" in options.rows:
        report_resuming(options.bin_dir)
    if "memory" in options.rows:
        report_memory(options.bin_dir)
    STATE.unlink(missing_ok=True)


if __name__ == "__main__":
    main()
