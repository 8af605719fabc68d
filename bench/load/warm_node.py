#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures what a new node spends on its first Python task.

    bench/load/warm_node.py --bin-dir build/release/bin

Each figure is the processor time of one ephemeral node and its compiler, from start to exit.
A cold node compiles the interpreter, a warm one finds it in --shared-dir, and the others download
it and load installed machine code. Exits with 1 if a median is above its goal.
"""

import argparse
import itertools
import statistics
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests/e2e"), str(ROOT / "clients/python/src")]

from ambient_vcp import Mesh  # noqa: E402
from harness.machines.jobs import launch_ephemeral  # noqa: E402
from harness.machines.usage import children_seconds  # noqa: E402
from harness.programs import Daemon, Programs  # noqa: E402
from harness.tools.interpreters import python_interpreter  # noqa: E402

GOAL_SECONDS = {"warm": 1.0, "installed": 1.2}
NUMBERS = itertools.count()  # Each call is new, so that no result is reused.


def square(number: int) -> int:
    return number * number


def first_task(daemon: Daemon, mesh: Mesh, folder: Path, *flags: object) -> float:
    number = next(NUMBERS)
    before = children_seconds()
    node = launch_ephemeral(daemon, Path(tempfile.mkdtemp(dir=folder)), *flags)
    assert mesh.function(square)(number) == number * number
    assert node.terminate() == 0
    return children_seconds() - before


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", default="build/release/bin")
    parser.add_argument("--rounds", type=int, default=5, help="how many nodes of each kind")
    options = parser.parse_args()
    programs = Programs(options.bin_dir)
    with tempfile.TemporaryDirectory(prefix="vcp-warm-") as name:
        folder = Path(name)
        code = folder / "code"
        command = ["modules", "compile", python_interpreter(), "--out", code]
        programs.run("vcp", *command, timeout=3600).check_returncode()
        flags = {
            "warm": ["--shared-dir", folder / "shared"],
            "installed": ["--machine-code-dir", code],
        }
        try:
            daemon = Daemon(programs, folder / "vcpd").start()
            with Mesh(daemon.url, daemon.token("submitter"), python=python_interpreter()) as mesh:
                cold = first_task(daemon, mesh, folder, *flags["warm"])
                seconds = {
                    kind: [first_task(daemon, mesh, folder, *given) for _ in range(options.rounds)]
                    for kind, given in flags.items()
                }
        finally:
            programs.end_all()
    print(f"cold: {cold:.1f} s")
    medians = {kind: statistics.median(each) for kind, each in seconds.items()}
    for kind, each in seconds.items():
        print(f"{kind}: {medians[kind]:.2f} s ({min(each):.2f} to {max(each):.2f})")
    return 0 if all(medians[kind] <= goal for kind, goal in GOAL_SECONDS.items()) else 1


if __name__ == "__main__":
    sys.exit(main())
