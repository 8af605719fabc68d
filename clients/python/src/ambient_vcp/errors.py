# SPDX-License-Identifier: Apache-2.0
"""The exceptions of this package."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from .answers import TaskInfo

CLOSED = "the mesh was closed"


class MeshError(Exception):
    """The base class of all errors from a mesh."""


class Unreachable(MeshError):
    """The coordinator could not be reached."""


class ApiError(MeshError):
    """The coordinator refused a request.

    `kind` is one word, such as "not_found". `fields` maps JSON pointers of invalid fields to what
    is wrong with them.
    """

    def __init__(self, problem: dict[str, Any]) -> None:
        self.status: int = problem["status"]
        self.kind: str = problem["error"]
        self.fields: dict[str, str] = {
            wrong.get("pointer", ""): wrong["detail"] for wrong in problem.get("errors", [])
        }
        super().__init__(problem["detail"])


class ReceiptError(MeshError):
    """A receipt is invalid, or belongs to another task or answer."""


class TaskFailed(MeshError):
    """A task failed.

    `reason` is one word, such as "trap". `nodes` are those that ran the task, `log` is the
    program's standard error, and `task` is the task's final state.
    """

    def __init__(self, task: TaskInfo) -> None:
        self.task = task
        self.reason = task.reason
        tried = (task.data.get("failure") or {}).get("attempts") or []
        self.nodes = task.nodes or tuple(dict.fromkeys(attempt["node_id"] for attempt in tried))
        self.log = task.log
        where = f" on {', '.join(self.nodes)}" if self.nodes else ""
        said = f"\n{task.log.rstrip()}" if task.log else ""
        super().__init__(f"task {task.id} {task.status}{where}: {task.detail or task.reason}{said}")

    def __reduce__(self) -> tuple[type[TaskFailed], tuple[TaskInfo]]:
        return type(self), (self.task,)
