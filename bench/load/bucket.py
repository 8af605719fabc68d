#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares a coordinator whose content is in a bucket with one whose content is on its disk.

    bench/load/bucket.py [bytes] [tasks] [--rounds 5]

`bytes` counts what the coordinator sends to nodes that all need one large input. `tasks` is the
rate of small tasks from submission to result. The bucket is in MinIO, on the same machine.
"""

import argparse
import contextlib
import os
import statistics
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness import modules, tasks  # noqa: E402
from harness.downloads import upload_blob  # noqa: E402
from harness.fakes.meter import Meter  # noqa: E402
from harness.programs import Daemon, NodeAgent, Programs  # noqa: E402
from harness.tools.s3 import MinIO, S3Server  # noqa: E402


@contextlib.contextmanager
def coordinator(programs: Programs, s3: S3Server | None) -> Iterator[Daemon]:
    with tempfile.TemporaryDirectory() as directory:
        daemon = Daemon(programs, directory, args=["--io-threads", "1", "--log-level", "warn"])
        if s3:
            bucket = s3.new_bucket()
            daemon.args += ["--content", bucket.url()]
            daemon.env |= bucket.env()
        try:
            yield daemon.start()
        finally:
            programs.end_all()


def start_node(daemon: Daemon, name: str, url: str, slots: int) -> None:
    NodeAgent(daemon.programs, daemon.work_dir / name, daemon, node_id=name, slots=slots, url=url,
              args=["--label", f"node={name}"]).start()


def bytes_sent(daemon: Daemon, options: argparse.Namespace) -> float:
    """Returns all bytes of the coordinator's responses to the nodes, after the upload."""
    blob = upload_blob(daemon, os.urandom(options.megabytes * 1_000_000))
    with Meter(daemon.port) as line:
        for number in range(options.nodes):
            start_node(daemon, f"n{number}", line.url, slots=1)
            tasks.completed(daemon.admin, modules.unlabelled(0), wait=60, input_blob=blob,
                            requirements=tasks.requirements(labels={"node": f"n{number}"}))
        return line.response_bytes


def task_rate(daemon: Daemon, options: argparse.Namespace) -> float:
    start_node(daemon, "n", daemon.url, slots=256)
    daemon.load("latency", "--count", 20)  # the module is compiled
    return float(daemon.load("e2e", "--count", options.tasks)[-1]["rate"])


def main() -> None:
    subjects = {"bytes": (bytes_sent, "bytes"), "tasks": (task_rate, "tasks/s")}
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0],
                                     formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("subject", nargs="*", default=list(subjects), help="bytes or tasks")
    parser.add_argument("--bin-dir", default="build/release/bin", help="where the programs are")
    parser.add_argument("--megabytes", type=int, default=200, help="of the input")
    parser.add_argument("--nodes", type=int, default=6, help="that need the input")
    parser.add_argument("--tasks", type=int, default=10_000, help="in each round")
    parser.add_argument("--rounds", type=int, default=5, help="of small tasks")
    options = parser.parse_args()
    if not subjects.keys() >= set(options.subject):
        parser.error("the subjects are bytes and tasks")
    programs = Programs(options.bin_dir)
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as running:
        s3 = MinIO(Path(directory)).start()
        running.callback(s3.stop)
        for subject in options.subject:
            measure, unit = subjects[subject]
            figures: dict[S3Server | None, list[float]] = {None: [], s3: []}
            for number in range(options.rounds if subject == "tasks" else 1):
                # Each comes first in turn: the second may still feel the other's files go.
                for store in (s3, None) if number % 2 else (None, s3):
                    with coordinator(programs, store) as daemon:
                        figures[store].append(measure(daemon, options))
            without, within = map(statistics.median, figures.values())
            print(f"{without:,.0f} {unit} without a bucket, {within:,.0f} with one: "
                  f"{within / without:.3g} times as many", flush=True)


if __name__ == "__main__":
    main()
