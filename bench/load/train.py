#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The training workload that scripts/build-pgo uses to profile vcpd and vcp-node.

    scripts/python bench/load/train.py build/pgo/bin
"""

import argparse
import pathlib
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness.programs import Daemon, NodeAgent, Process, Programs  # noqa: E402

# Scenarios of vcp-load. They use counts, not durations, so their weights are the same on any
# machine.
WITH_A_NODE = {"latency": 5_000, "e2e": 50_000}
WITHOUT = {"health": 50_000, "submit": 100_000, "batch": 100_000, "register": 5_000}


def load(daemon: Daemon, scenarios: dict[str, int]) -> None:
    for scenario, count in scenarios.items():
        daemon.load(scenario, "--count", count)


def stop(process: Process) -> None:
    """A program writes its profile only as it exits."""
    if process.terminate(timeout=120) != 0:
        raise SystemExit(f"{process.name} failed:\n{process.log()}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("bin_dir", help="where the programs are")
    programs = Programs(parser.parse_args().bin_dir)
    with tempfile.TemporaryDirectory(prefix="vcp-train-") as name:
        directory = pathlib.Path(name)
        try:
            daemon = Daemon(programs, directory / "vcpd").start()
            node = NodeAgent(programs, directory / "node", daemon, slots=256).start()
            load(daemon, WITH_A_NODE)
            stop(node)
            load(daemon, WITHOUT)
            stop(daemon)
        finally:
            programs.end_all()


if __name__ == "__main__":
    main()
