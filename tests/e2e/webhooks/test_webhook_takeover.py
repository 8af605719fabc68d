# SPDX-License-Identifier: Apache-2.0
"""Webhooks of a mesh that two coordinators share."""

import contextlib

from harness import tasks
from harness.expect import ok
from harness.fakes.receiver import Hook
from harness.postgresql.shared import Database, Pair


def test_the_next_leader_delivers_what_was_pending(programs, receiver, tmp_path):
    with contextlib.ExitStack() as cleanup:
        database = Database()
        cleanup.callback(database.end)
        pair = Pair(programs, tmp_path, database,
                    args=["--webhook-hosts", "127.0.0.1", "--webhook-timeout-ms", 600_000])
        cleanup.callback(pair.kill)
        hook = Hook(pair.admin, receiver)
        receiver.responds.clear()
        *early, late = (tasks.park(pair.admin)["task_id"] for _ in range(11))
        for task_id in early:
            ok(pair.admin.post(f"tasks/{task_id}/cancel"))
        for _ in range(8):  # These calls are open, and two more deliveries wait.
            hook.event()

        pair.crash()
        receiver.responds.set()
        hook.client = pair.admin
        ok(pair.admin.post(f"tasks/{late}/cancel"))
        hook.drain()
        called = {hook.event()["data"]["task_id"] for _ in range(receiver.calls.qsize())}
        assert called == {*early, late}
