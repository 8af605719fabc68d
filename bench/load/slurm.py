#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs a set on a private Slurm while a job is killed every 20 s, and counts what is lost.

    sudo bench/load/slurm.py [--tasks 2000]

It needs `scripts/install-dependencies --clusters`. The tasks have no retries, and the kills give no
warning. It exits with 1 unless every task completes.
"""

import argparse
import random
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from clusters.network import enter_private_network  # noqa: E402
from clusters.slurm import Launcher, Slurm, submit_set  # noqa: E402
from harness.expect import ok  # noqa: E402
from harness.programs import Daemon, Programs  # noqa: E402


def measure(options: argparse.Namespace, slurm: Slurm, programs: Programs, work: Path) -> bool:
    daemon = Daemon(programs, work / "vcpd").start()
    set_id = submit_set(daemon.admin, options.tasks, options.rounds)
    launcher = Launcher(programs, work / "launcher", daemon, slurm.env).start(max_jobs=options.jobs)
    begin = time.monotonic()
    kills = 0
    while True:
        counts = ok(daemon.admin.get(f"sets/{set_id}"))
        seconds = time.monotonic() - begin
        ended = counts["completed"] + counts["failed"] + counts["cancelled"]
        if ended == options.tasks or seconds > options.give_up:
            break
        if seconds > (kills + 1) * options.every and (running := slurm.jobs("RUNNING")):
            kills += slurm.kill(random.choice(running))
        time.sleep(0.5)
    jobs = launcher.log().count("submitted job")
    print(f"{counts['completed']} of {options.tasks} tasks completed and {counts['failed']} failed "
          f"in {seconds:.0f} s; {kills} of {jobs} jobs were killed")
    return bool(counts["completed"] == options.tasks)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0],
                                     formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--bin-dir", default="build/release/bin", help="where the programs are")
    parser.add_argument("--tasks", type=int, default=2000, help="in the set")
    parser.add_argument("--rounds", type=int, default=100_000_000, help="of each task's loop")
    parser.add_argument("--jobs", type=int, default=4, help="at a time")
    parser.add_argument("--every", type=float, default=20, help="seconds between two kills")
    parser.add_argument("--give-up", type=float, default=900, help="after this many seconds")
    options = parser.parse_args()
    enter_private_network()
    programs = Programs(options.bin_dir)
    with tempfile.TemporaryDirectory(prefix="vcp-launch-") as work:
        slurm = Slurm()
        try:
            return 0 if measure(options, slurm, programs, Path(work)) else 1
        finally:
            programs.end_all()
            slurm.end()


if __name__ == "__main__":
    sys.exit(main())
