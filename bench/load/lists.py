#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures how long lists take if there are many ended tasks, and few or none of them match.

    ninja -C build/release vcpd ended_tasks
    bench/load/lists.py --bin-dir build/release/bin [--ended 1000000]
"""

import argparse
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness.expect import ok
from harness.programs import Daemon, Programs

QUERIES = [
    "limit=100",
    "status=failed,cancelled",
    "updated_after=2024-01-01T00:00:00Z",
    "node_id=another",
    "name_contains=fit",
]


def milliseconds_to_answer(daemon: Daemon, query: str) -> float:
    """Returns the time until the first match or the end of the list."""
    start = time.monotonic()
    page = ok(daemon.admin.get(f"tasks?{query}"))
    while not page["items"] and page["next_cursor"]:
        page = ok(daemon.admin.get(f"tasks?{query}&cursor={page['next_cursor']}"))
    return (time.monotonic() - start) * 1000


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin-dir", default="build/release/bin")
    parser.add_argument("--ended", type=int, default=1_000_000)
    arguments = parser.parse_args()
    programs = Programs(arguments.bin_dir)
    with tempfile.TemporaryDirectory(prefix="vcp-lists-") as directory:
        keep_all = ["--retain-ended-tasks", "0", "--retain-ended-days", "0"]
        daemon = Daemon(programs, Path(directory), args=keep_all)
        try:
            daemon.start().terminate()
            filled = programs.run("ended_tasks", daemon.data_dir, arguments.ended, timeout=3600)
            filled.check_returncode()
            daemon.start(timeout=600)
            for query in QUERIES:
                first, *later = (milliseconds_to_answer(daemon, query) for _ in range(6))
                print(f"{query:40} first {first:8.1f} ms, best of five more {min(later):6.1f} ms")
        finally:
            programs.end_all()


if __name__ == "__main__":
    main()
