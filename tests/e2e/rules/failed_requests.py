# SPDX-License-Identifier: Apache-2.0
"""Reads responses.toml, and holds the checks that the node and the tab share."""

import tomllib
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from harness import modules, tasks
from harness.downloads import response
from harness.expect import ok
from harness.fakes.meter import Meter
from harness.rest import Client
from harness.wait import eventually

# This is less than the minute for which clients obey a Retry-After.
PATIENCE_SEC = 45


@dataclass(frozen=True)
class Case:
    status: int
    type: str = "text/plain"
    body: str = ""
    retry_after: int = 0
    is_own: bool = False
    final_for: Sequence[str] = ()

    def __bytes__(self) -> bytes:
        headers = ["Connection: close", f"Content-Type: {self.type}"]
        if self.retry_after:
            headers.append(f"Retry-After: {self.retry_after}")
        return response(f"{self.status} Failed", self.body.encode(), *headers)


_TABLE = tomllib.loads(Path(__file__).with_name("responses.toml").read_text(encoding="utf-8"))
CASES = {name: Case(**members) for name, members in _TABLE.items()}


def fail_once(line: Meter, case: Case, *parts: bytes) -> list[bytes]:
    """Fails the next request with each of the parts. Returns the parts that are still to come."""
    left = list(parts)

    def answer(head: bytes) -> bytes | None:
        for part in left:
            if part in head.partition(b"\r\n")[0]:
                left.remove(part)
                return bytes(case)
        return None

    line.answer = answer
    return left


def check_result(line: Meter, client: Client, case: Case, worker: str) -> None:
    """Fails the report of a worker. A proxy also asks it to wait for two minutes."""
    left = fail_once(line, case if case.is_own else replace(case, retry_after=120), b"/result")
    path = f"tasks/{tasks.submit(client, max_retries=0)['task_id']}"
    eventually(lambda: not left, "the result", PATIENCE_SEC)
    if worker in case.final_for:
        _await_heartbeats(line, 2)  # A repeated report would come sooner.
        assert ok(client.get(path))["status"] != "completed"
        client.post(f"{path}/cancel")
    else:
        task = ok(client.get(f"{path}?wait={PATIENCE_SEC}", timeout=2 * PATIENCE_SEC))
        assert (task["status"], task["attempts"]) == ("completed", 1)


def check_work_resumes(line: Meter, client: Client) -> None:
    """Lets a proxy answer a worker's heartbeat, poll and download with a long Retry-After."""
    left = fail_once(line, CASES["Cloudflare"], b"/heartbeat", b"/leases", b"/content")
    tasks.completed(client, modules.printing("new to the worker"), wait=PATIENCE_SEC)
    eventually(lambda: not left, "each kind of request", PATIENCE_SEC)
    _await_heartbeats(line, 1)
    tasks.completed(client, modules.echo(), wait=PATIENCE_SEC)


def _await_heartbeats(line: Meter, count: int) -> None:
    enough = len(line.asked(b"/heartbeat")) + count
    eventually(lambda: len(line.asked(b"/heartbeat")) >= enough, "heartbeats", PATIENCE_SEC)
