# SPDX-License-Identifier: Apache-2.0
"""Helpers for tests of a log with witnesses."""

import uuid
from typing import Any

from harness.expect import ok, status
from harness.node import FakeNode
from harness.programs import Daemon
from harness.wait import eventually

from .witness import cosigners


def witness_args(*settings: str, interval_ms: int = 10, timeout_ms: int = 60_000) -> list[str]:
    """Returns the flags of a vcpd with these witnesses, each given as "URL KEY"."""
    return ["--checkpoint-interval-ms=1", f"--witness-interval-ms={interval_ms}",
            f"--witness-timeout-ms={timeout_ms}", *(f"--witnesses={each}" for each in settings)]


def complete(daemon: Daemon, count: int = 1) -> str:
    """Completes `count` tasks, and returns the id of the last one."""
    node = FakeNode(daemon, f"node-{uuid.uuid4().hex[:8]}")
    for _ in range(count):
        lease = node.leased(daemon.admin)
        ok(node.result(lease, b"answer"))
    return lease["task_id"]


def checkpoint(daemon: Daemon, query: str = "?witnessed=true") -> str:
    return status(daemon.anonymous.get(f"/log/checkpoint{query}"), 200).body.decode()


def witnessed_receipt(daemon: Daemon, task: str, *keys: str) -> dict[str, Any]:
    """Waits until the receipt comes with a checkpoint that all these witnesses have cosigned."""
    def cosigned() -> dict[str, Any] | None:
        receipt = ok(daemon.admin.get(f"tasks/{task}/receipt?witnessed=true"))
        return receipt if cosigners(receipt["checkpoint"], *keys) == set(keys) else None
    return eventually(cosigned, "the cosignatures", 60)


def states(daemon: Daemon) -> list[dict[str, Any]]:
    return ok(daemon.anonymous.get("health"))["witnesses"]


def log_lines(daemon: Daemon, text: str) -> list[str]:
    return [line for line in daemon.log().splitlines() if text in line]


def logged(daemon: Daemon, text: str) -> str:
    """Waits for a line with that text in the server's log, and returns it."""
    return eventually(lambda: log_lines(daemon, text), f"a line with {text!r}", 60)[0]
