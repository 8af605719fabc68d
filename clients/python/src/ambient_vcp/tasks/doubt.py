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
        self._tasks: dict[str, bool] = {}  # the suspect ones outside sets, in the same form
        self._is_coordinator_old = False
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
        # Only a coordinator that names levels can repair.
        if task["status"] == "completed" and "verification_level" not in task:
            self._is_coordinator_old = True
        elif "set_id" in task:
            self.sets[task["set_id"]] = True
        else:
            self._tasks[task["task_id"]] = False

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
        """Returns the stages that `repair=True` repairs. A repair of the sources reaches all later
        stages."""
        return [
            {"id": id, "is_set": is_set, "dependents": bool(self._sources)}
            for id, is_set in (self._sources or self.sets).items()
        ]

    def warning(self, subject: str) -> str:
        """Returns the job's warning, or "" if nothing is in doubt."""
        return f"{subject}: {self}. {self._remedy()}" if self else ""

    def _remedy(self) -> str:
        """Names the repairs of this job alone. They always cover the later stages, because a client
        cannot tell whether there are any."""
        if self._is_coordinator_old:
            return "For new runs, call mesh.retry_suspect() or run `vcp tasks retry --suspect`"
        calls = [
            retry_call({"id": id, "is_set": is_set}, "suspect=True, dependents=True")
            for id, is_set in (self._sources | self.sets | self._tasks).items()
        ]
        if more := calls[NAMED_CALLS:]:
            where = ", which mesh.tasks(suspect=True) helps to find"
            calls[NAMED_CALLS:] = [f"the same for {len(more)} more{where}"]
        return f"To repair that, call {' and '.join(calls)}, and read the results again"
