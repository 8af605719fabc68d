#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares `vcp receipts export` with `vcp sets output --out`, and measures its memory.

    bench/load/export.py --bin-dir build/release/bin [--tasks 10000] [--file-mb 1024]

Each task echoes an input of its own with a prefix, so no input or output is shared.
"""

import argparse
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness import modules, tasks  # noqa: E402
from harness.expect import ok  # noqa: E402
from harness.programs import Daemon, NodeAgent, Programs  # noqa: E402


def measure(daemon: Daemon, *arguments: object) -> tuple[float, float]:
    """Runs vcp, and returns its seconds and an upper bound of its peak memory in MB."""
    command = [daemon.programs.path("vcp"), "--server", daemon.url, "--token-file",
               daemon.token_file(), *map(str, arguments)]
    os.sync()
    with tempfile.TemporaryFile() as log:
        start = time.monotonic()
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        _, process.returncode, usage = os.wait4(process.pid, 0)
        seconds = time.monotonic() - start
        log.seek(0)
        assert process.returncode == 0, log.read()
    return seconds, usage.ru_maxrss * 1024 / 1e6


def run_sweep(daemon: Daemon, count: int) -> str:
    client = daemon.admin
    module = tasks.upload(client, modules.echo(modules.write(1, 16, 4)))
    set_id = str(ok(client.post("sets", json={"tasks": count}), 201)["set_id"])
    for first in range(0, count, 1000):
        rows = range(first, min(first + 1000, count))
        tasks.batch(client, tasks.lines(*(tasks.body(module, set_id=set_id, inputs=[row])
                                          for row in rows)))
    assert ok(client.get(f"sets/{set_id}?wait=600", timeout=630))["status"] == "completed"
    return set_id


def compare(daemon: Daemon, place: Path, count: int, rounds: int) -> float:
    """Prints the median times for a sweep, and returns that of its export."""
    set_id = run_sweep(daemon, count)
    plain, exported = [], []
    for number in range(rounds):
        folder = place / f"{count}-{number}"
        plain.append(measure(daemon, "sets", "output", set_id, "--out", f"{folder}-plain")[0])
        exported.append(measure(daemon, "receipts", "export", set_id, "-o", folder)[0])
    base, export = statistics.median(plain), statistics.median(exported)
    replay, _ = measure(daemon, "receipts", "replay", folder)
    print(f"{count} tasks: sets output {base:.2f} s, export {export:.2f} s "
          f"({export / base:.1f} times), replay {replay:.2f} s", flush=True)
    return export


def measure_memory(daemon: Daemon, place: Path, size_mb: int) -> None:
    data, program, folder = place / "data", place / "read.wat", place / "large"
    with data.open("wb") as file:
        file.truncate(size_mb << 20)
    program.write_text(modules.reading("data"))
    measure(daemon, "submit", program, "--file", data, "--tag", "size=large")
    _, export = measure(daemon, "receipts", "export", "--tag", "size=large", "-o", folder)
    key = daemon.anonymous.get("/log/key").body.decode().strip()
    _, verify = measure(daemon, "receipts", "verify", folder, "--key", key)
    _, replay = measure(daemon, "receipts", "replay", folder)
    print(f"a file of {size_mb} MiB: export {export:.0f} MB, verify {verify:.0f} MB, "
          f"replay {replay:.0f} MB", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", default="build/release/bin")
    parser.add_argument("--tasks", type=int, default=10_000, help="a tenth is measured too")
    parser.add_argument("--file-mb", type=int, default=1024)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--directory", help="where the folders are made, on a real disk")
    arguments = parser.parse_args()
    programs = Programs(arguments.bin_dir)
    with tempfile.TemporaryDirectory(prefix="vcp-export-", dir=arguments.directory) as directory:
        place = Path(directory)
        try:
            daemon = Daemon(programs, place / "vcpd", args=["--log-level", "warn"]).start()
            NodeAgent(programs, place / "node", daemon, slots=256).start()
            measure_memory(daemon, place, arguments.file_mb)
            few, many = (compare(daemon, place, count, arguments.rounds)
                         for count in (arguments.tasks // 10, arguments.tasks))
            print(f"ten times the tasks take {many / few:.1f} times as long")
        finally:
            programs.end_all()


if __name__ == "__main__":
    main()
