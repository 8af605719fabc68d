# SPDX-License-Identifier: Apache-2.0
"""A program that runs for many intervals, and tasks of it."""

from typing import Any

from .. import modules, tasks
from ..expect import ok
from ..wait import eventually

Json = dict[str, Any]

INTERVAL = 1 << 30  # the gas of an interval with 1 MiB of memory
LIMITS = {"memory_mb": 1, "files_bytes": 1 << 20, "output_bytes": 1 << 20}
ENDED = ("completed", "failed", "cancelled")

# These instructions cost gas but no time, so that an interval takes about 10 ms.
_PADDING = "(drop (i32.const 0))" * 400


def program(rounds: int, pages: int = 1, logged: int = 1, ending: str = "") -> str:
    """Returns a command whose rounds take a little more than an interval each. Each round mixes a
    random number and the clock into a local, writes that to standard output and to an open file,
    and logs its letter `logged` times. All of `pages` hold data."""
    return modules.command(
        f"""
    (memory.fill (i32.const 1024) (i32.const 7) (i32.const {pages * 65536 - 1024}))
    (drop (call $path_open (i32.const 3) (i32.const 0) (i32.const 64) (i32.const 9) (i32.const 1)
                           (i64.const 64) (i64.const 0) (i32.const 0) (i32.const 12)))
    (loop $rounds
      (drop (call $random_get (i32.const 16) (i32.const 8)))
      (drop (call $clock_time_get (i32.const 1) (i64.const 0) (i32.const 24)))
      (local.set $sum (i64.add (local.get $sum)
                               (i64.xor (i64.load (i32.const 16)) (i64.load (i32.const 24)))))
      (local.set $left (i32.const {INTERVAL // 400}))
      (loop $steps
        {_PADDING}
        (local.set $sum (i64.add (i64.rotl (local.get $sum) (i64.const 7)) (i64.const 12345)))
        (br_if $steps (local.tee $left (i32.sub (local.get $left) (i32.const 1)))))
      (i64.store (i32.const 32) (local.get $sum))
      {modules.write(1, 32, 8)}
      (drop (call $fd_write (i32.load (i32.const 12)) (i32.const 0) (i32.const 1) (i32.const 8)))
      (memory.fill (i32.const 1024)
                   (i32.add (i32.const 97) (i32.rem_u (local.get $round) (i32.const 26)))
                   (i32.const {logged}))
      {modules.write(2, 1024, logged)}
      (br_if $rounds (i32.lt_u (local.tee $round (i32.add (local.get $round) (i32.const 1)))
                               (i32.const {rounds}))))
    {ending}""",
        ["path_open", "random_get", "clock_time_get", "fd_write", "proc_exit"],
        memory=str(pages),
        data='(data (i32.const 64) "out/trace")',
        locals_="(local $sum i64) (local $left i32) (local $round i32)",
    )


def submit(client: Any, source: str, intervals: int | None = 4, **changes: Any) -> str:
    """Submits a task whose stretches have this many intervals, and returns its id. With None, the
    task has no checkpoints. All have the same seed, and so the same states."""
    stretches = {} if intervals is None else {"checkpoint_gas": intervals * INTERVAL}
    members = {"limits": LIMITS, "seed": 7, "requirements": {}, **stretches, **changes}
    return str(tasks.submit(client, tasks.upload(client, source), **members)["task_id"])


def shown(client: Any, task_id: str, wait: int = 0) -> Json:
    """Returns the task, after waiting this long for it to end."""
    task: Json = ok(client.get(f"tasks/{task_id}?wait={wait}", timeout=wait + 30))
    return task


def completed(client: Any, task_id: str) -> Json:
    task = shown(client, task_id, wait=60)
    assert task["status"] == "completed", ok(client.get(f"tasks/{task_id}/explain"))
    return task


def reached(client: Any, task_id: str, count: int) -> Json:
    """Waits until this many checkpoints are verified, and returns the task's `checkpoints`."""

    def progress() -> Json | None:
        now: Json = shown(client, task_id)["checkpoints"]
        return now if now["count"] >= count else None

    found: Json = eventually(progress, f"{count} verified checkpoints", timeout=60)
    return found


def outcome(task: Json) -> Json:
    """Returns the members of a result that no interruption may change."""
    names = ("output", "files_sha256", "gas_used", "exit_code", "log", "log_truncated")
    return {name: task["result"].get(name) for name in names}


def stored_bytes(client: Any) -> int:
    return sum(int(each["stored_bytes"]) for each in client.items("usage"))


def referee_gas(daemon: Any) -> int:
    """Returns the gas that the coordinator has run for tasks with checkpoints."""
    lines = daemon.admin.get("/metrics").body.decode().splitlines()
    return next(int(float(line.split()[1])) for line in lines
                if line.startswith("vcp_referee_gas_total "))
