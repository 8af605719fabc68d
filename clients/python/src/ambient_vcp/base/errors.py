# SPDX-License-Identifier: Apache-2.0
"""Exceptions, warnings and the logger. TaskFailed holds a task, so it is in `tasks.answers`."""

from __future__ import annotations

import functools
import logging
import warnings
from typing import Any

from .released_words import predates_members, with_cause

CLOSED = "the mesh was closed"
FORKED = "a mesh cannot be used after a fork: create one in the child process"

# The members of `limits`, by the names under which they are mistaken for options.
LIMITS = {
    **{name: name for name in ("gas", "memory_mb", "output_bytes", "files_bytes", "scratch_bytes")},
    "dev_null": "dev_null",
    "out_mb": "files_bytes",
    "scratch_mb": "scratch_bytes",
}

logger = logging.getLogger("ambient_vcp")
_WARNED: dict[Any, Any] = {}


class MeshWarning(UserWarning):
    """An argument or result may not have been handled as the caller intended."""


def warn(message: str) -> None:
    """Issues a MeshWarning, by default once per message. It has no line number, because most
    warnings arise in the background thread, far from the user's call."""
    warnings.warn_explicit(message, MeshWarning, "ambient_vcp", 0, "ambient_vcp", _WARNED)


def warn_of_difference(message: str) -> None:
    """Warns that a result may differ from a local worker's. Many scripts ignore all warnings to
    quieten their libraries, and then the message is logged."""
    warn(message)
    for action, text, category, module, _ in warnings.filters:
        if issubclass(MeshWarning, category) and not module and (not text or text.match(message)):
            if action == "ignore" and not text and category is not MeshWarning:
                log_once(message)
            return


@functools.lru_cache(maxsize=1000)
def log_once(message: str) -> None:
    logger.warning("%s", message)


class MeshError(Exception):
    """The base class of all errors from a mesh.

    If one item of a `map` or `submit_all` caused the error, `index` is its position, from 0.
    """

    index: int | None = None


class Unreachable(MeshError):
    """The coordinator could not be reached."""


class RepairFailed(MeshError):
    """A call with `repair=True` could not remove all doubt about its results."""


class ResultsDiffer(MeshError):
    """With the option `compare`, a call had another outcome on a node than on this machine."""


def _advice_on_limits(fields: dict[str, str]) -> str:
    if "/timeout" in fields:
        return "; use time_limit=SECONDS"
    known = {f"/limits/{member}" for member in LIMITS.values()}
    names = (it.removeprefix("/limits").removeprefix("/") for it in fields if it not in known)
    members = ", ".join(f'"{LIMITS[name]}": ...' for name in names if name in LIMITS)
    return f"; use limits={{{members}}}" if members else ""


def _advice_on_options(fields: dict[str, str], cause: str | None) -> str:
    if predates_members(fields, "success_codes", "running_clock"):
        return "; success_codes and running_clock need a coordinator of release 0.5.0 or later"
    if predates_members(fields, "checkpoints", "checkpoint_gas"):
        return "; checkpoints need a coordinator of release 0.4.0 or later"
    return "; use checkpoints=True" if cause == "needs_checkpoints" else ""


class ApiError(MeshError):
    """The coordinator refused a request.

    `kind` is one word, such as "not_found". `fields` maps JSON pointers of invalid fields to what
    is wrong with them. `cause` tells some errors of one kind apart, such as "job_paused", and is
    None for the rest.
    """

    def __init__(self, problem: dict[str, Any]) -> None:
        self.status: int = problem["status"]
        self.kind: str = problem["error"]
        self.cause: str | None = with_cause(problem).get("cause")
        self.fields: dict[str, str] = {
            wrong.get("pointer", ""): wrong["detail"] for wrong in problem.get("errors", [])
        }
        advice = _advice_on_limits(self.fields) + _advice_on_options(self.fields, self.cause)
        super().__init__(problem["detail"] + advice)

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
