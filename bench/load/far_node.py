#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures how many trivial tasks per second a node runs over a high-latency link.

    bench/load/far_node.py [--round-trip-ms 150] [--tasks 10000] [-- FLAGS of vcp-node]

A relay on loopback adds the latency by delaying every byte. The first batch is not counted: the
node learns from it how long tasks take.
"""

import argparse
import pathlib
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness import modules, tasks  # noqa: E402
from harness.expect import ok  # noqa: E402
from harness.fakes.relay import Relay  # noqa: E402
from harness.programs import Daemon, Process, Programs  # noqa: E402
from harness.wait import eventually  # noqa: E402


def run_batch(daemon: Daemon, module: str, count: int) -> float:
    """Returns the seconds from submitting the tasks until the last one finishes."""
    begin = time.monotonic()
    tasks.batch(daemon.submitter(), tasks.lines(*[tasks.body(module)] * count), timeout=60)
    while True:
        statistics = ok(daemon.admin.get("cluster/stats"))
        if statistics["pending_tasks"] + statistics["running_tasks"] == 0:
            return time.monotonic() - begin
        time.sleep(0.01)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--bin-dir", default="build/release/bin")
    parser.add_argument("--round-trip-ms", type=float, default=150)
    parser.add_argument("--tasks", type=int, default=10_000)
    parser.add_argument("flags", nargs="*", help="of vcp-node, behind --")
    arguments = parser.parse_args()

    programs = Programs(arguments.bin_dir)
    with tempfile.TemporaryDirectory() as name:
        directory = pathlib.Path(name)
        daemon = Daemon(programs, directory / "vcpd").start()
        node = Process(programs, "vcp-node", directory / "node")
        try:
            relay = Relay(daemon.port, delay=arguments.round_trip_ms / 2000)
            node.launch(["--coordinator", relay.url, "--token-file", daemon.token_file(),
                         "--node-id", "far", "--data-dir", directory / "data",
                         "--max-latency-ms", 5000, *arguments.flags])
            eventually(lambda: daemon.admin.get("nodes/far").status == 200, "the node")
            module = tasks.upload(daemon.submitter(), modules.unlabelled())
            run_batch(daemon, module, arguments.tasks)
            seconds = run_batch(daemon, module, arguments.tasks)
            print(f"{arguments.tasks / seconds:.0f} tasks/s over {arguments.round_trip_ms:g} ms")
        finally:
            programs.end(node)
            programs.end(daemon)


if __name__ == "__main__":
    main()
