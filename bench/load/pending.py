#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What many pending tasks take of the server's memory, and of its time when it starts again.

    ninja -C build/release vcpd vcp-load ended_tasks
    bench/load/pending.py --bin-dir build/release/bin [--tasks 1000000] [--ended 0]

The memory is what the process has resident more than without the tasks. Leases are taken before and
after the restart, a hundred at a time, and what they cost the server's processor is told beside the
time: it says the same where others use the machine too.
"""

import argparse
import pathlib
import re
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness.node import FakeNode  # noqa: E402
from harness.programs import Daemon, Programs  # noqa: E402

MIB = 1 << 20
BATCH = 200_000
LEASES = 100
ROUNDS = 40
NODES = 10


def resident(daemon):
    status = pathlib.Path(f"/proc/{daemon.process.pid}/status").read_text()
    return int(re.search(r"VmRSS:\s+(\d+) kB", status).group(1)) * 1024


def cpu_seconds(daemon):
    """What the server's threads have taken of the processor so far."""
    threads = pathlib.Path(f"/proc/{daemon.process.pid}/task").glob("*/schedstat")
    return sum(int(thread.read_text().split()[0]) for thread in threads) / 1e9


def submit(daemon, tasks):
    for first in range(0, tasks, BATCH):
        daemon.load("batch", "--count", min(BATCH, tasks - first))


def take_leases(daemon, name):
    """Has nodes ask for work, and tells how long the first waited and what each lease cost."""
    capabilities = {"bandwidth_mbps": 100, "cpu_cores": 4, "memory_gb": 10_000, "gpu_available": False}
    used, first = 0, None
    for number in range(NODES):
        node = FakeNode(daemon, f"{name}-{number}", slots=4096, capabilities=capabilities)
        start = time.monotonic()
        assert len(node.lease(1, wait=60)) == 1
        first = first or time.monotonic() - start
        before = cpu_seconds(daemon)
        for _ in range(ROUNDS):
            assert len(node.lease(LEASES)) == LEASES
        used += cpu_seconds(daemon) - before
    each = used / (LEASES * ROUNDS * NODES)
    print(f"  first lease after {first:.2f} s, then {each * 1e6:.1f} us of the processor each",
          flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", default="build/release/bin")
    parser.add_argument("--tasks", type=int, default=1_000_000)
    parser.add_argument("--ended", type=int, default=0, help="so many others ended long ago")
    parser.add_argument("--directory", help="where the data directory is made, on a real disk")
    arguments = parser.parse_args()
    programs = Programs(arguments.bin_dir)
    with tempfile.TemporaryDirectory(prefix="vcp-pending-", dir=arguments.directory) as directory:
        settings = ["--log-level", "warn", "--max-pending-per-owner", "0"]
        daemon = Daemon(programs, pathlib.Path(directory), args=settings)
        try:
            if arguments.ended:
                daemon.start().terminate()
                done = programs.run("ended_tasks", daemon.data_dir, arguments.ended, timeout=3600)
                assert done.returncode == 0, done
            submit(daemon.start(), 1_000)  # what the first ones take once
            empty = resident(daemon)
            submit(daemon, arguments.tasks)
            print(f"{arguments.tasks} pending tasks: {(resident(daemon) - empty) / MIB:.0f} MiB "
                  f"beside {empty / MIB:.0f} of the server", flush=True)
            take_leases(daemon, "before")
            daemon.terminate(timeout=60)
            start = time.monotonic()
            daemon.start(timeout=600)
            print(f"started again: listening after {time.monotonic() - start:.2f} s, "
                  f"{cpu_seconds(daemon):.2f} of the processor; {resident(daemon) / MIB:.0f} MiB",
                  flush=True)
            take_leases(daemon, "after")
        finally:
            programs.end_all()


if __name__ == "__main__":
    main()
