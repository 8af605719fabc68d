#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures what a lie costs the referee, and what killing its node costs a task with checkpoints.

    bench/load/stretches.py lie [--memory-mb 8] [--intervals 4]
    bench/load/stretches.py kills [--scale 0.1]

All figures are processor time. Exits with 1 if one is above its goal.

`lie` counts all of the coordinator's time for a task in which one replica lies once. It checks that
the referee ran one interval, so the length of the task does not matter. An interval and a state
both grow in proportion to the memory limit, and the program fills its memory, so the time is scaled
to the default of 256 MiB. That scales fixed costs too, and so errs on the high side.
`--memory-mb 256` needs no scaling, and `--intervals` makes the task as long as you like.

`kills` runs a task of ten minutes with a state every 20 s, and kills its node whenever that has
worked for two minutes. `--scale` multiplies these three times. It cannot shorten the start of a
node, so a small scale gives a higher figure.
"""

import argparse
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests/e2e"))

from harness import modules  # noqa: E402
from harness.expect import ok  # noqa: E402
from harness.machines.usage import children_seconds  # noqa: E402
from harness.programs import Daemon, NodeAgent, Programs  # noqa: E402
from harness.stretches.program import (  # noqa: E402
    ENDED,
    INTERVAL,
    Json,
    referee_gas,
    shown,
    submit,
)
from harness.stretches.relay import ReportRelay  # noqa: E402

DEFAULT_MEMORY_MB = 256
REFEREE_GOAL_SECONDS = 120
WORK_GOAL = 1.3
GAS_PER_STEP = 25


def stirring(gas: int, memory_mb: int) -> str:
    """Returns a program that keeps rewriting all of its memory, for about this much gas."""
    size = memory_mb << 20
    source: str = modules.command(
        f"""
    (local.set $left (i64.const {gas // GAS_PER_STEP}))
    (loop $steps
      (local.set $sum (i64.add (i64.mul (local.get $sum) (i64.const 6364136223846793005))
                               (i64.xor (i64.load (local.get $at)) (local.get $left))))
      (i64.store (local.get $at) (local.get $sum))
      (local.set $at (i32.rem_u (i32.add (local.get $at) (i32.const 8)) (i32.const {size})))
      (br_if $steps (i64.ne (local.tee $left (i64.sub (local.get $left) (i64.const 1)))
                            (i64.const 0))))
    (i64.store (i32.const 32) (local.get $sum))
    {modules.write(1, 32, 8)}""",
        ["fd_write"],
        memory=str(size // 65536),
        locals_="(local $sum i64) (local $left i64) (local $at i32)",
    )
    return source


def wait_for(daemon: Any, task_id: str) -> Json:
    while (task := shown(daemon.admin, task_id, wait=600))["status"] not in ENDED:
        pass
    assert task["status"] == "completed", task["failure"]
    return task


def measure_lie(daemon: Any, folder: Path, memory_mb: int, intervals: int) -> bool:
    interval = memory_mb * INTERVAL
    lied_about = intervals // 2 + 1

    def lie(report: Json, _: bytes) -> bool:
        for checkpoint in report.get("checkpoints", [])[:-1]:
            if checkpoint["gas"] // interval == lied_about:
                checkpoint["hash"] = "sha256:" + "f" * 64
        return True

    def start(name: str, url: str | None = None) -> None:
        NodeAgent(daemon.programs, folder / name, daemon, node_id=name, url=url,
                  token=daemon.new_token("join")).start()

    with ReportRelay(daemon, lie) as relay:
        start("liar", relay.url)
        start("honest")
        before = daemon.cpu_seconds(with_children=True)
        task_id = submit(daemon.admin, stirring(intervals * interval + interval // 10, memory_mb),
                         intervals * memory_mb, limits={"memory_mb": memory_mb},
                         verification={"mode": "quorum", "referee": True})
        while len(shown(daemon.admin, task_id, wait=1)["assigned_nodes"]) < 2:
            pass
        start("replacement")
        wait_for(daemon, task_id)
    seconds = daemon.cpu_seconds(with_children=True) - before
    ran = referee_gas(daemon) / interval
    assert ok(daemon.admin.get("nodes/liar"))["disputed"] == 1
    scaled = seconds * DEFAULT_MEMORY_MB / memory_mb
    print(f"the referee ran {ran:.2f} of {intervals} intervals; the coordinator took "
          f"{seconds:.1f} s with {memory_mb} MiB, which makes {scaled:.0f} s with the default")
    return ran < 1.01 and scaled <= REFEREE_GOAL_SECONDS


def work_for(daemon: Any, folder: Path, task_id: str, lifetime: float) -> tuple[Json, float, int]:
    """Runs a task on a node that is killed after each `lifetime`, and then starts with no files.
    Returns the task, the nodes' time and the number of kills."""
    before, kills = children_seconds(), 0
    while True:
        node = NodeAgent(daemon.programs, folder / f"{task_id}-{kills}", daemon).start()
        while (node.cpu_seconds(with_children=True) < lifetime
               and shown(daemon.admin, task_id)["status"] not in ENDED):
            time.sleep(0.1)
        node.kill()
        daemon.admin.delete(f"nodes/{node.node_id}")  # This saves waiting for its lease to expire.
        if shown(daemon.admin, task_id)["status"] in ENDED:
            return wait_for(daemon, task_id), children_seconds() - before, kills
        kills += 1


def measure_kills(daemon: Any, folder: Path, memory_mb: int, scale: float) -> bool:
    def run(gas: int, lifetime: float, **changes: Any) -> tuple[Json, float, int]:
        task_id = submit(daemon.admin, stirring(gas, memory_mb), None, **changes,
                         requirements={"max_execution_time_sec": 3600},
                         limits={"memory_mb": max(memory_mb, round(DEFAULT_MEMORY_MB * scale))})
        return work_for(daemon, folder, task_id, lifetime)

    _, starting, _ = run(GAS_PER_STEP, float("inf"))
    trial, seconds, _ = run(int(max(2e11 * scale, 1e10)), float("inf"))
    rate = trial["result"]["gas_used"] / (seconds - starting)
    gas = int(600 * scale * rate)
    whole, alone, _ = run(gas, float("inf"))
    parts, killed, kills = run(gas, 120 * scale, checkpoint_gas=int(20 * scale * rate))
    assert all(parts["result"][name] == whole["result"][name] for name in ("output", "gas_used"))
    print(f"{alone:.1f} s without checkpoints; {killed:.1f} s with {kills} kills and "
          f"{parts['checkpoints']['stretches']} stretches: {killed / alone:.2f} times the work, "
          f"including {starting:.1f} s for each start of a node")
    return killed <= WORK_GOAL * alone


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("what", choices=["lie", "kills"])
    parser.add_argument("--bin-dir", default="build/release/bin")
    parser.add_argument("--memory-mb", type=int, default=8, help="how much the program fills")
    parser.add_argument("--intervals", type=int, default=4, help="lie: the length of the task")
    parser.add_argument("--scale", type=float, default=1, help="kills: multiplies all times")
    options = parser.parse_args()
    if options.intervals < 3:
        parser.error("--intervals must be at least 3")
    programs = Programs(options.bin_dir)
    with tempfile.TemporaryDirectory(prefix="vcp-checkpoints-") as name:
        folder = Path(name)
        try:
            daemon = Daemon(programs, folder / "vcpd", args=["--audit-percent", 0]).start()
            if options.what == "lie":
                is_met = measure_lie(daemon, folder, options.memory_mb, options.intervals)
            else:
                is_met = measure_kills(daemon, folder, options.memory_mb, options.scale)
        finally:
            programs.end_all()
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())
