#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures how the coordinator's processor time grows with ten times the users.

    ninja -C build/release vcpd
    bench/load/growth.py [--size 800] [--only streams metrics]

Each row starts one coordinator with N of something and one with 10 N, and does a job that is ten
times as large on the second. The goal is at most 15 times the cost. Ratios vary from run to run,
because the larger jobs depend on a cache that other machines may share.
"""

import argparse
import contextlib
import pathlib
import resource
import sys
import tempfile
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness import modules, tasks  # noqa: E402
from harness.events import Stream  # noqa: E402
from harness.expect import ok, status  # noqa: E402
from harness.node import CAPABILITIES, FakeNode  # noqa: E402
from harness.programs import Daemon, Programs  # noqa: E402
from harness.wait import eventually  # noqa: E402

REPEATS = 15
PREDECESSORS = 1_000
SETTINGS = ["--log-level", "warn", "--max-pending-per-owner", "0",
            "--heartbeat-interval-ms", "1200000", "--lease-ttl-ms", "3600000"]


def cost(daemon: Daemon, job: Callable[[], object]) -> float:
    """Returns the coordinator's processor seconds for a job. Ticks would be too coarse."""
    assert daemon.process is not None
    clock = (~daemon.process.pid << 3) | 2  # This is what clock_getcpuclockid returns on Linux.
    before = time.clock_gettime(clock)
    job()
    return time.clock_gettime(clock) - before


def least_cost(daemon: Daemon, job: Callable[[], object]) -> float:
    """A short job is repeated, because other work on the machine can double its cost."""
    return min(cost(daemon, job) for _ in range(REPEATS))


def together(make: Callable[[int], object], count: int) -> None:
    """Many requests at once share their commits."""
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(make, range(count)))


def submit_all(daemon: Daemon, bodies: Iterable[dict[str, Any]]) -> list[str]:
    return [line["task_id"] for line in tasks.batch(daemon.admin, tasks.lines(*bodies), timeout=600)
            if "task_id" in line]


def add_owners(daemon: Daemon, count: int) -> None:
    """Gives each owner a token and a pending task."""
    status(daemon.admin.send("POST", "modules?name=echo&published=true", "text/wat",
                             modules.echo().encode()), 201)

    def add(number: int) -> None:
        client = daemon.client(daemon.new_token("submitter", f"owner-{number}"))
        status(client.post("tasks", json={"module": "echo"}), 201)

    together(add, count)


def add_nodes(daemon: Daemon, count: int) -> None:
    join = daemon.new_token("join")
    together(lambda number: FakeNode(daemon, f"node-{number}", join), count)


def paging(fill: Callable[[Daemon, int], None], path: str) -> Callable[[Daemon, int], float]:
    def measure(daemon: Daemon, size: int) -> float:
        fill(daemon, size)
        assert len(daemon.admin.items(path)) >= size
        return least_cost(daemon, lambda: daemon.admin.items(path, limit=100))

    return measure


def scrape(daemon: Daemon, size: int) -> float:
    add_owners(daemon, size)
    return least_cost(daemon, lambda: status(daemon.admin.get("/metrics"), 200))


def runnable(daemon: Daemon) -> int:
    return sum(group["threads"] for group in ok(daemon.admin.get("cluster/demand"))["groups"])


def successors(daemon: Daemon, size: int) -> float:
    """Submits tasks that each wait for the same 1,000 others, and completes those."""
    module = tasks.upload(daemon.admin, modules.echo())
    size //= 4  # Each of them is a thousand times the work of another row's item.
    first = submit_all(daemon, [tasks.body(module)] * PREDECESSORS)
    node = FakeNode(daemon, "worker", slots=100,
                    capabilities={**CAPABILITIES, "memory_gb": 1_000})

    def job() -> None:
        for _ in range(size // 10):
            assert len(submit_all(daemon, [tasks.parked(module, after=first)] * 10)) == 10
        for _ in range(PREDECESSORS // 100):
            results = [node.result_body(lease, task_id=lease["task_id"])
                       for lease in node.lease(100, wait=10)]
            assert len(results) == 100
            status(node.results(results), 200)
        eventually(lambda: runnable(daemon) == size // 10 * 10, "all successors are released",
                   timeout=300)
        eventually(lambda: cost(daemon, lambda: time.sleep(0.1)) < 0.002, "the coordinator is idle",
                   timeout=300)

    return cost(daemon, job)


def streams(daemon: Daemon, size: int) -> float:
    """Gives each customer an event stream, and then submits one task for each."""
    module = tasks.upload(daemon.admin, modules.echo())
    with contextlib.ExitStack() as stack:
        opened = [stack.enter_context(Stream(daemon.admin, f"events?tag=customer={number}"))
                  for number in range(size)]

        def job() -> None:
            for number, stream in enumerate(opened):
                task = tasks.park(daemon.admin, module, tags={"customer": str(number)})
                assert stream.next().data["task_id"] == task["task_id"]

        return cost(daemon, job)


def cancelling(daemon: Daemon, size: int) -> float:
    """Takes the mean of several rounds, so that both sizes pay for flushes of the store."""
    module = tasks.upload(daemon.admin, modules.echo())

    def one_round() -> float:
        submit_all(daemon, [tasks.parked(module, tags={"customer": "1"})] * (10 * size))
        return cost(daemon, lambda: status(daemon.admin.post("tasks/cancel?tag=customer=1"), 200))

    return sum(one_round() for _ in range(REPEATS)) / REPEATS


ROWS = {
    "metrics": ("a scrape, by owners with pending tasks", scrape),
    "tokens": ("paging through tokens", paging(add_owners, "tokens")),
    "nodes": ("paging through nodes", paging(add_nodes, "nodes")),
    "health": ("the same, sorted by health", paging(add_nodes, "nodes?sort=health")),
    "usage": ("paging through the owners' usage", paging(add_owners, "usage?all=true")),
    "tasks": ("paging through the tasks of all owners", paging(add_owners, "tasks")),
    "successors": ("tasks that each wait for 1,000 others", successors),
    "streams": ("event streams by tag, with a task for each", streams),
    "cancel": ("cancelling by tag, with ten tasks for each of N", cancelling),
}


def measure_once(arguments: argparse.Namespace, row: str, size: int) -> float:
    programs = Programs(arguments.bin_dir)
    with tempfile.TemporaryDirectory(prefix="vcp-growth-") as directory:
        try:
            daemon = Daemon(programs, pathlib.Path(directory), args=SETTINGS).start()
            return ROWS[row][1](daemon, size)
        finally:
            programs.end_all()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", default="build/release/bin")
    parser.add_argument("--size", type=int, default=800, help="N")
    parser.add_argument("--only", nargs="+", choices=ROWS, default=list(ROWS))
    arguments = parser.parse_args()
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    print(f"{'':50}{'N, ms':>10}{'10 N, ms':>10}{'ratio':>8}")
    for row in arguments.only:
        small, large = (measure_once(arguments, row, times * arguments.size) for times in (1, 10))
        print(f"{ROWS[row][0]:50}{1e3 * small:10.1f}{1e3 * large:10.1f}{large / small:8.1f}",
              flush=True)


if __name__ == "__main__":
    main()
