# SPDX-License-Identifier: Apache-2.0
"""The exceptions of this package."""

from __future__ import annotations

import re
import warnings
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from .answers import TaskInfo

CLOSED = "the mesh was closed"
FORKED = "a mesh cannot be used after a fork: create one in the child process"

# The members of `limits`, by the names under which they are mistaken for options.
LIMITS = {
    **{name: name for name in ("gas", "memory_mb", "output_bytes", "files_bytes", "scratch_bytes")},
    "out_mb": "files_bytes",
    "scratch_mb": "scratch_bytes",
}
MORE_MEMORY = 'To allow more memory, use limits={"memory_mb": ...}.'
# What to do, by the start of the last line of Python's traceback.
ADVICE = {
    r"[\w.]*MemoryError\b": MORE_MEMORY,
    r"FileNotFoundError: ": "A task does not see this machine's files. Send them with files=[...].",
    r"OSError: .*Read-only file system": (
        'To get files back, write them below /out and use limits={"files_bytes": ...}. '
        'For temporary files, use limits={"scratch_bytes": ...}.'
    ),
    r"ModuleNotFoundError: ": "A function gets pure-Python packages with packages=[...].",
}

_WARNED: dict[Any, Any] = {}


class MeshWarning(UserWarning):
    """An argument or result may not have been handled as the caller intended."""


def warn(message: str) -> None:
    """Issues a MeshWarning, by default once per message. It has no line number, because most
    warnings arise in the background thread, far from the user's call."""
    warnings.warn_explicit(message, MeshWarning, "ambient_vcp", 0, "ambient_vcp", _WARNED)


class MeshError(Exception):
    """The base class of all errors from a mesh.

    If one item of a `map` or `submit_all` caused the error, `index` is its position, from 0.
    """

    index: int | None = None


class Unreachable(MeshError):
    """The coordinator could not be reached."""


def _advice_on_limits(fields: dict[str, str]) -> str:
    if fields.get("/timeout") == "unknown member":
        return "; use time_limit=SECONDS"
    unknown = (pointer for pointer, detail in fields.items() if detail == "unknown member")
    names = (pointer.removeprefix("/limits").removeprefix("/") for pointer in unknown)
    members = ", ".join(f'"{LIMITS[name]}": ...' for name in names if name in LIMITS)
    return f"; use limits={{{members}}}" if members else ""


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
        super().__init__(problem["detail"] + _advice_on_limits(self.fields))

    def __reduce__(self) -> tuple[Any, ...]:
        problem = {"status": self.status, "error": self.kind, "detail": str(self)}
        return type(self), (problem,), vars(self)


class ReceiptError(MeshError):
    """A receipt is invalid, or differs from what was asked for or received. `failed` is the name
    of the step that failed, such as "output_files"."""

    def __init__(self, message: str = "", failed: str | None = None) -> None:
        super().__init__(message)
        self.failed = failed


class WrongFile(ReceiptError, OSError):
    """A fetched file does not match the file listed in the task's result."""

    def __init__(self, message: str) -> None:
        super().__init__(message, "file_contents")


class TaskFailed(MeshError):
    """A task failed.

    `reason` is one word, such as "trap". `nodes` are the nodes that ran the task, `log` is the
    program's standard error, and `task` is the task's final state. The message includes the log,
    and shows where a long log was cut.
    """

    def __init__(self, task: TaskInfo) -> None:
        self.task = task
        self.reason = task.reason
        tried = (task.data.get("failure") or {}).get("attempts") or []
        self.nodes = task.nodes or tuple(dict.fromkeys(attempt["node_id"] for attempt in tried))
        self.log: str = (task.data.get("result") or {}).get("log") or ""
        super().__init__(self._message(""))

    def _mention(self, item: str) -> None:
        """Adds the failed item of a map to the message."""
        self.args = (self._message(f" ({item})"),)

    def _message(self, item: str) -> str:
        task = self.task
        where = f" on {', '.join(self.nodes)}" if self.nodes else ""
        said = f"\n{task.shown_log.rstrip()}" if self.log else ""
        why = f": {task.detail or task.reason}"
        if task.reason == "cancelled":
            why = why.removeprefix(": cancelled")  # The status has said so.
        return f"task {task.id} {task.status}{where}{why}{item}{said}{self._advice()}"

    def _advice(self) -> str:
        if self.reason == "out_of_memory":
            return f"\n{MORE_MEMORY}"
        last_line = self.log.rstrip().rpartition("\n")[2]
        return "".join(f"\n{text}" for start, text in ADVICE.items() if re.match(start, last_line))

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.task,), {"args": self.args, "index": self.index}
