#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures and breaks down the downtime after the leader of a shared mesh is killed.

    bench/load/takeover.py --pending 1000000 --rounds 3
"""

import argparse
import re
import sys
import tempfile
import time
from datetime import UTC, datetime
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness.postgresql.shared import Database, Pair  # noqa: E402
from harness.programs import Daemon, Programs  # noqa: E402

BATCH = 200_000


def moment(daemon: Daemon, words: str) -> float:
    """Returns the time of the daemon's last log line that contains these words."""
    line = [line for line in daemon.log().splitlines() if re.search(words, line)][-1]
    return datetime.fromisoformat(line.split()[0].replace("Z", "+00:00")).timestamp()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0],
                                     formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--bin-dir", default="build/release/bin", help="where the programs are")
    parser.add_argument("--pending", type=int, default=1_000_000, help="tasks that wait")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    programs = Programs(options.bin_dir)
    database = Database()
    with tempfile.TemporaryDirectory(prefix="vcp-takeover-") as work_dir:
        pair = Pair(programs, work_dir, database)
        for first in range(0, options.pending, BATCH):
            pair.leader.load("batch", "--count", min(BATCH, options.pending - first))
        for _ in range(options.rounds):
            time.sleep(1)
            before = pair.other.cpu_seconds()
            killed = datetime.now(UTC).timestamp()
            pair.crash()
            used = pair.leader.cpu_seconds() - before
            leads = moment(pair.leader, "this coordinator leads")
            serves = moment(pair.leader, "vcpd .* serves")
            print(f"{serves - killed:.1f} s without service: {leads - killed:.1f} s until the next"
                  f" one led, {serves - leads:.1f} s to load ({used:.1f} s of processor time)",
                  flush=True)
        pair.kill()
    database.end()


if __name__ == "__main__":
    main()
