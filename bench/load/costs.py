#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the server's processor time for a registration, a submission and a placement.

    ninja -C build/release vcpd vcp-load
    bench/load/costs.py [--count 20000] [--rounds 5]

Each is made over HTTP and synced to disk. `bench_placement` has the same for the scheduler alone.
"""

import argparse
import pathlib
import statistics
import sys
import tempfile
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness.node import FakeNode  # noqa: E402
from harness.programs import Daemon, Programs  # noqa: E402

LEASES_PER_REQUEST = 100
SLOTS = 4_000
MACHINE = {"bandwidth_mbps": 100, "cpu_cores": 4, "memory_gb": 10_000, "gpu_available": False}


def lease_all(nodes: list[FakeNode]) -> None:
    for node in nodes:
        while node.lease(LEASES_PER_REQUEST):
            pass


def measure(daemon: Daemon, count: int) -> dict[str, float]:
    """Returns the microseconds for each kind of step."""

    def cost(steps: Callable[[], object]) -> float:
        before = daemon.cpu_seconds()
        steps()
        return float(daemon.cpu_seconds() - before) / count * 1e6

    nodes = [
        FakeNode(daemon, f"worker-{number}", slots=SLOTS, capabilities=MACHINE)
        for number in range(count // SLOTS + 1)
    ]
    load = ["--count", count, "--connections", 64]
    return {
        "registration": cost(lambda: daemon.load("register", *load)),
        "submission": cost(lambda: daemon.load("submit", *load)),
        f"placement, {LEASES_PER_REQUEST} to a request": cost(lambda: lease_all(nodes)),
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", default="build/release/bin")
    parser.add_argument("--count", type=int, default=20_000)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--directory", help="where the data directory is made, on a real disk")
    arguments = parser.parse_args()
    programs = Programs(arguments.bin_dir)
    rounds = []
    for _ in range(arguments.rounds):
        with tempfile.TemporaryDirectory(prefix="vcp-costs-", dir=arguments.directory) as directory:
            try:
                daemon = Daemon(programs, pathlib.Path(directory)).start()
                rounds.append(measure(daemon, arguments.count))
            finally:
                programs.end_all()
    for step in rounds[0]:
        costs = [each[step] for each in rounds]
        print(f"{step}: {statistics.median(costs):.0f} µs ({min(costs):.0f} to {max(costs):.0f})")


if __name__ == "__main__":
    main()
