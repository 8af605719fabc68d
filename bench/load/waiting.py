#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures whether counting very many waiting tasks holds up the writer.

    ninja -C build/release vcpd
    bench/load/waiting.py [--tasks 1000000] [--different] [--nodes 10] [--seconds 60]

One client submits tasks one by one: first alone, and then while another asks for the metrics, the
counts or the list of stuck tasks over and over. Any delay of the writer shows in its latencies.
Meanwhile a node takes one task after another, and returns its result.
"""

import argparse
import pathlib
import statistics
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness import modules, tasks  # noqa: E402
from harness.expect import status  # noqa: E402
from harness.node import FakeNode  # noqa: E402
from harness.programs import Daemon, Programs  # noqa: E402
from harness.wait import eventually  # noqa: E402

BATCH = 20_000
STUCK = "tasks?waiting_for=eligible_nodes"
SETTINGS = ["--log-level", "warn", "--max-pending-per-owner", "0",
            "--heartbeat-interval-ms", "1200000", "--lease-ttl-ms", "3600000"]


def fill(daemon: Daemon, module: str, count: int, different: bool) -> None:
    for first in range(0, count, BATCH):
        needs = ({"min_memory_gb": 1 + number / count} if different else {}
                 for number in range(first, min(first + BATCH, count)))
        bodies = (tasks.body(module, requirements=tasks.requirements(**it)) for it in needs)
        tasks.batch(daemon.admin, tasks.lines(*bodies), timeout=600)


def submit_until(daemon: Daemon, module: str, end: float) -> list[float]:
    """Returns the milliseconds that each submission took."""
    latencies = []
    while (start := time.monotonic()) < end:
        tasks.submit(daemon.admin, module)
        latencies.append(1000 * (time.monotonic() - start))
    return sorted(latencies)


def work_until(node: FakeNode, end: float) -> int:
    """Returns how many tasks the node has run."""
    done = 0
    while time.monotonic() < end:
        status(node.result(node.lease_one()), 200)
        done += 1
    return done


def measure(daemon: Daemon, module: str, node: FakeNode, path: str | None, seconds: float) -> None:
    end = time.monotonic() + seconds
    slowest = 0.0
    with ThreadPoolExecutor(2) as pool:
        working = pool.submit(work_until, node, end)
        submitting = pool.submit(submit_until, daemon, module, end)
        while path and (start := time.monotonic()) < end:
            status(daemon.admin.get(path, timeout=600), 200, 503)
            slowest = max(slowest, time.monotonic() - start)
            time.sleep(0.1)
        took = submitting.result()
    print(f"{path or 'alone':34}{statistics.median(took):10.1f}{took[len(took) * 99 // 100]:10.1f}"
          f"{took[-1]:10.1f}{slowest:17.2f}{working.result() / seconds:12.0f}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", default="build/release/bin")
    parser.add_argument("--tasks", type=int, default=1_000_000)
    parser.add_argument("--different", action="store_true", help="no two have equal requirements")
    parser.add_argument("--nodes", type=int, default=10, help="one of them asks for work")
    parser.add_argument("--seconds", type=float, default=60, help="for each row")
    parser.add_argument("--directory", help="where the data directory is made, on a real disk")
    arguments = parser.parse_args()
    programs = Programs(arguments.bin_dir)
    with tempfile.TemporaryDirectory(prefix="vcp-waiting-", dir=arguments.directory) as directory:
        try:
            daemon = Daemon(programs, pathlib.Path(directory), args=SETTINGS).start()
            module = tasks.upload(daemon.admin, modules.echo())
            stuck = tasks.park(daemon.admin, module)["task_id"]
            count = max(1, arguments.nodes)
            nodes = [FakeNode(daemon, f"node-{number}") for number in range(count)]
            fill(daemon, module, arguments.tasks, arguments.different)
            print(f"{'submissions beside':34} median ms    p99 ms    max ms   slowest read s"
                  "   results/s")
            for path in (None, "/metrics", "tasks/waiting", STUCK):
                measure(daemon, module, nodes[0], path, arguments.seconds)
            groups = eventually(lambda: daemon.admin.get("tasks/waiting").json().get("reasons"),
                                "a complete count", timeout=600)
            assert groups[0]["tasks"] == 1 and groups[1]["tasks"] >= arguments.tasks // 2, groups
            assert [task["task_id"] for task in daemon.admin.items(STUCK)] == [stuck]
        finally:
            programs.end_all()


if __name__ == "__main__":
    main()
