#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures how long a backup takes and how much it slows the server down.

    ninja -C build/release vcpd vcp-node vcp-load vcp ended_tasks
    bench/load/backup.py --bin-dir build/release/bin [--ended 1000000] [--blobs 1000] [--rounds 5]

Rounds of `vcp-load e2e` alternate: one runs alone, the next during back-to-back backups.
"""

import argparse
import os
import pathlib
import statistics
import sys
import tempfile
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness.expect import ok  # noqa: E402
from harness.programs import Daemon, NodeAgent, Programs  # noqa: E402

MIB = 1 << 20


class Bench:
    def __init__(self, programs: Programs, directory: pathlib.Path, ended: int) -> None:
        self.programs = programs
        self.archive = directory / "vcp.tar"
        self.daemon = Daemon(programs, directory / "vcpd", args=["--log-level", "warn"])
        if ended:
            self.daemon.start().terminate()
            self.run("ended_tasks", self.daemon.data_dir, ended)
        self.daemon.start(timeout=600)

    def run(self, program: str, *arguments: object) -> None:
        done = self.programs.run(program, *arguments, timeout=3600)
        assert done.returncode == 0, done

    def call(self, program: str, *arguments: object) -> None:
        self.run(program, "--server", self.daemon.url, "--token-file", self.daemon.token_file(),
                 *arguments)

    def back_up(self) -> float:
        """Returns the elapsed time in seconds."""
        start = time.monotonic()
        self.call("vcp", "backup", self.archive)
        return time.monotonic() - start

    def rate(self, tasks: int) -> float:
        """Returns the end-to-end throughput in tasks per second."""
        requests = self.daemon.load("e2e", "--count", tasks, timeout=3600)
        return next(float(each["rate"]) for each in requests if each["name"] == "end to end")

    def rate_beside_backups(self, tasks: int) -> tuple[float, list[float]]:
        """Returns the throughput during backups, and their durations in seconds."""
        done, seconds = threading.Event(), []

        def repeat() -> None:
            while not done.is_set():
                seconds.append(self.back_up())

        thread = threading.Thread(target=repeat)
        thread.start()
        try:
            return self.rate(tasks), seconds
        finally:
            done.set()
            thread.join()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", default="build/release/bin")
    parser.add_argument("--ended", type=int, default=1_000_000, help="tasks that ended long ago")
    parser.add_argument("--blobs", type=int, default=1_000, help="of a MiB each")
    parser.add_argument("--tasks", type=int, default=50_000, help="of each round")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--directory", help="where the data directory is made, on a real disk")
    arguments = parser.parse_args()
    programs = Programs(arguments.bin_dir)
    with tempfile.TemporaryDirectory(prefix="vcp-backup-", dir=arguments.directory) as directory:
        try:
            bench = Bench(programs, pathlib.Path(directory), arguments.ended)
            client = bench.daemon.submitter()
            for _ in range(arguments.blobs):
                ok(client.send("POST", "blobs", "application/octet-stream", os.urandom(MIB)), 201)
            alone = min(bench.back_up() for _ in range(3))
            size = bench.archive.stat().st_size
            print(f"a backup of {size / MIB:.0f} MiB: {alone:.2f} s", flush=True)
            NodeAgent(programs, pathlib.Path(directory) / "node", bench.daemon, slots=256).start()
            bench.rate(arguments.tasks)
            ratios, times = [], []
            for _ in range(arguments.rounds):
                without = bench.rate(arguments.tasks)
                beside, seconds = bench.rate_beside_backups(arguments.tasks)
                ratios.append(beside / without)
                times += seconds
                print(f"  {without:.0f} tasks/s, {beside:.0f} beside backups", flush=True)
            print(f"beside backups {statistics.median(ratios):.2f} of the tasks a second; a backup "
                  f"then takes {statistics.median(times):.2f} s")
        finally:
            programs.end_all()


if __name__ == "__main__":
    main()
