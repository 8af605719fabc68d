#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures what a new node spends on its first Python task, with a cold and a warm --shared-dir.

    bench/load/warm_node.py --bin-dir build/release/bin

Each figure is the processor time of one ephemeral node and its compiler, from start to exit.
Exits with 1 if the median of the warm nodes is above the goal.
"""

import argparse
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

GOAL_SECONDS = 1.0


def square(number: int) -> int:
    return number * number


def first_task(daemon: Daemon, mesh: Mesh, folder: Path, number: int) -> float:
    before = children_seconds()
    node = launch_ephemeral(daemon, folder / f"node-{number}", "--shared-dir", folder / "shared")
    assert mesh.function(square)(number) == number * number
    assert node.terminate() == 0
    return children_seconds() - before


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", default="build/release/bin")
    parser.add_argument("--rounds", type=int, default=5, help="how many warm nodes to start")
    options = parser.parse_args()
    programs = Programs(options.bin_dir)
    with tempfile.TemporaryDirectory(prefix="vcp-warm-") as name:
        folder = Path(name)
        try:
            daemon = Daemon(programs, folder / "vcpd").start()
            with Mesh(daemon.url, daemon.token("submitter"), python=python_interpreter()) as mesh:
                cold, *warm = [
                    first_task(daemon, mesh, folder, number) for number in range(options.rounds + 1)
                ]
        finally:
            programs.end_all()
    median = statistics.median(warm)
    print(f"cold: {cold:.1f} s; warm: {median:.2f} s ({min(warm):.2f} to {max(warm):.2f})")
    return 0 if median <= GOAL_SECONDS else 1


if __name__ == "__main__":
    sys.exit(main())
