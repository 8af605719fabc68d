# SPDX-License-Identifier: Apache-2.0
"""Played nodes that are believed, and that are caught with a wrong result."""

from typing import Any

from .expect import ok
from .node import FakeNode
from .wait import eventually

QUORUM = {"mode": "quorum", "agree": 2, "max_replicas": 3, "adaptive": False}


def believe(node: FakeNode, client: Any, outcome: str = "ok", **changes: Any) -> str:
    """Lets the node end a task without any check, and returns the task's id."""
    lease = node.leased(client, **changes)
    ok(node.result(lease, b"unchecked", outcome))
    return str(lease["task_id"])


def catch(node: FakeNode) -> str:
    """Lets the node lie in a task that the coordinator repeats, and returns the task's id."""
    admin = node.daemon.admin

    def disputed() -> int:
        return int(ok(admin.get(f"nodes/{node.node_id}"))["disputed"])

    before = disputed()
    task = node.submit(admin, verification={"mode": "recheck", "probability": 1})
    ok(node.result(node.lease_one(wait=60), b"a lie"))
    eventually(lambda: disputed() > before, "the node is caught")
    admin.post(f"tasks/{task['task_id']}/cancel")
    return str(task["task_id"])
