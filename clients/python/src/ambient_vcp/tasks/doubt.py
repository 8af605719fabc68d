# SPDX-License-Identifier: Apache-2.0
"""Counts the results that the coordinator doubts, and names the calls that repair them."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from ..base.errors import MeshWarning, logger, warn_of_difference
from .retry_advice import retry_call

NAMED_CALLS = 10  # in a warning


def is_in_doubt(data: dict[str, Any]) -> bool:
    """Returns whether the coordinator doubts a task, or any row of an ended set."""
    return bool(data.get("suspect") or data.get("suspect_inputs"))


def give_warning(message: str, may_raise: bool = True) -> None:
    """Warns of doubt, unless the message is empty. If warnings are errors but nobody would get this
    one, or it would hide another error, pass `may_raise=False` to log it instead."""
    if not message:
        return
    try:
        warn_of_difference(message)
    except MeshWarning:
        if may_raise:
            raise
        logger.warning("%s", message)


def warn_of_task(task: dict[str, Any], may_raise: bool = True) -> None:
    """Warns if the result of a task that is a job by itself is in doubt."""
    if not is_in_doubt(task):
        return
    doubt, subject = Doubt(), f"task {task['task_id']}"
    doubt.add_task(task)
    message = doubt.warning(subject)
    # The retry of a set's row may be a repair that has failed, or that leaves the set as it is.
    if newer := task.get("repaired_as") or ("set_id" not in task and task.get("retry_id")):
        message = f'{subject}: {doubt}. Its new run is mesh.task("{newer}")'
    give_warning(message, may_raise)


class Doubt:
    """The doubtful results of one job. It is false if there are none."""

    def __init__(self, sets: Iterable[dict[str, Any]] = ()) -> None:
        """Starts with the counts of these ended sets."""
        self._suspect = self._suspect_inputs = 0
        self._sources: dict[str, bool] = {}  # whether each is a set
        self.sets: dict[str, bool] = {}  # those with suspect rows, in the same form
        self._has_other_tasks = False
        for info in filter(is_in_doubt, sets):
            self._suspect += info.get("suspect", 0)
            self._suspect_inputs += info.get("suspect_inputs", 0)
            if not self._add_sources(info):
                self.sets[info["set_id"]] = True

    def add_task(self, task: dict[str, Any]) -> None:
        if not is_in_doubt(task):
            return
        self._suspect += bool(task.get("suspect"))
        self._suspect_inputs += not task.get("suspect")
        if self._add_sources(task):
            return
        # Only a coordinator that names levels can repair a set.
        is_old = task["status"] == "completed" and "verification_level" not in task
        if "set_id" in task and not is_old:
            self.sets[task["set_id"]] = True
        else:
            self._has_other_tasks = True

    def _add_sources(self, data: dict[str, Any]) -> bool:
        sources = data.get("suspect_sources", ())
        self._sources.update((it["id"], it["is_set"]) for it in sources)
        return bool(sources)

    def __bool__(self) -> bool:
        return bool(self._suspect or self._suspect_inputs)

    def __str__(self) -> str:
        parts = []
        if count := self._suspect:
            results = "1 result is" if count == 1 else f"{count} results are"
            parts.append(f"{results} suspect, because a node was caught with a wrong one")
        if count := self._suspect_inputs:
            results = "1 result has" if count == 1 else f"{count} results have"
            parts.append(f"{results} suspect inputs, which rest on the files of a suspect task")
        return "; ".join(parts)

    def repairs(self) -> list[dict[str, Any]]:
        """Returns the stages to repair. A repair of the sources reaches all later stages."""
        return [
            {"id": id, "is_set": is_set, "dependents": bool(self._sources)}
            for id, is_set in (self._sources or self.sets).items()
        ]

    def warning(self, subject: str) -> str:
        """Returns the job's warning, or "" if nothing is in doubt."""
        if not self:
            return ""
        options = "suspect=True, dependents=True" if self._sources else "suspect=True"
        calls = [retry_call(stage, options) for stage in self.repairs()]
        if more := calls[NAMED_CALLS:]:
            calls[NAMED_CALLS:] = [f"the same for {len(more)} more"]
        remedy = f"To repair that, call {' and '.join(calls)}, and read the results again"
        if self._has_other_tasks and not self._sources:
            remedy = "For new runs, call mesh.retry_suspect() or run `vcp tasks retry --suspect`"
        return f"{subject}: {self}. {remedy}"
