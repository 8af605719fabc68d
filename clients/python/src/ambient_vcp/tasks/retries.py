# SPDX-License-Identifier: Apache-2.0
"""Sends a retry or a repair, with the options in which it differs from the work that has ended."""

from __future__ import annotations

import asyncio
import operator
import time
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

from ..base.errors import MeshError, logger, warn
from ..net.releases import is_older_than, require_release
from ..net.transport import Api, once

RETRY_SECONDS = 3600  # Retrying a set of a million tasks takes several minutes.
FIRST_PAUSE_SECONDS, STEP_INTERVAL_SECONDS = 0.2, 1.0
FIRST_LOG_SECONDS = 10  # A repair says that it still waits, each time after twice as long.
CHANGES = ("resume", "time_limit", "limits", "requirements", "checkpoints", "checkpoint_gas")
ROW_CHOICES = ("indexes", "causes")
OPTIONS = (*CHANGES, "dependents", "suspect", *ROW_CHOICES)


@dataclass(frozen=True)
class RepairReport:
    """The outcome of a retry with `suspect=True`. `failed` repairs left the old result in place,
    and `left` results are still in doubt. `stages` has the same counts for each set or task."""

    changed: int
    unchanged: int
    failed: int
    left: int
    stages: list[dict[str, Any]] = field(repr=False)

    @staticmethod
    def read(data: dict[str, Any]) -> RepairReport:
        counts = data["changed"], data["unchanged"], data["failed"], data["left"]
        return RepairReport(*counts, data["stages"])

    @property
    def obstacles(self) -> list[str]:
        """The reasons why results are still in doubt."""
        refused = (it for it in self.stages if it["refusal"])
        reasons = [f"{stage_name(it)} cannot be repaired: {it['refusal']}" for it in refused]
        if self.failed:
            reasons.append(f"{self.failed} of the new runs failed or were cancelled")
        return reasons

    def __str__(self) -> str:
        results = "1 result" if self.changed == 1 else f"{self.changed} results"
        moved = (it for it in self.stages if it["retry_id"] not in (None, it["id"]))
        places = "".join(f"; {stage_name(it)} ran again as {it['retry_id']}" for it in moved)
        return f"{results} changed, and {self.unchanged} did not{places}"


def stage_name(stage: dict[str, Any]) -> str:
    return f"{'set' if stage['is_set'] else 'task'} {stage['id']}"


def stage_path(stage: dict[str, Any]) -> str:
    return f"/{'sets' if stage['is_set'] else 'tasks'}/{stage['id']}"


async def send_retry(api: Api, stage: dict[str, Any], options: dict[str, Any]) -> dict[str, Any]:
    """Retries a task or a set, and returns the last response. It takes several steps if the owner
    may not have all tasks pending at once, and a repair takes steps until it has ended."""
    body = _body_of(options, stage["is_set"])
    await _check_release(api, body)
    path = f"{stage_path(stage)}/retry"
    path += "/dependents" if options.get("dependents") else ""
    # Coordinators that know neither `partial` nor `cursor` ignore the query.
    query = {"partial": "true"} if stage["is_set"] or options.get("dependents") else {}
    is_repair, reports = "suspect" in body, []
    # Release 0.6.0 refuses `warn_first` in a query that also has `partial` or `cursor`.
    if is_repair and not await is_older_than(api, "0.7.0"):
        query["warn_first"] = "true"
    pause = FIRST_PAUSE_SECONDS if is_repair else STEP_INTERVAL_SECONDS
    start, log_after = time.monotonic(), FIRST_LOG_SECONDS
    while True:
        answer = await api.request(
            "POST", path, params=query, headers=once(), timeout=RETRY_SECONDS, json=body or None
        )
        response: dict[str, Any] = answer.json()
        if body and ("repair" if is_repair else "retry") not in response:
            raise MeshError("the coordinator ignored the options, and made a plain retry")
        if "retry" in response and not is_repair:
            reports.append(response["retry"])
        if is_repair and "warning" in response["repair"]:
            # As an error, this warning stops the repair before it has submitted anything.
            warn(f"repair of {stage_name(stage)}: {response['repair']['warning']}")
        if "next_cursor" not in response:
            break
        if not is_repair and "cursor" not in query:
            logger.warning("the limit of pending tasks is reached; the retry waits for room")
        if is_repair and time.monotonic() > start + log_after:
            running = response["repair"].get("running", 0)
            logger.warning("the repair of %s waits for %d of its tasks", stage_name(stage), running)
            log_after *= 2
        query["cursor"] = response["next_cursor"]
        await asyncio.sleep(pause)
        pause = min(1.25 * pause, STEP_INTERVAL_SECONDS)
    if is_repair:
        logger.warning("repair of %s: %s", stage_name(stage), RepairReport.read(response["repair"]))
    _warn_of_reports(reports)  # A warning can be an error, which must not stop a retry halfway.
    return response


def _body_of(options: dict[str, Any], is_set: bool) -> dict[str, Any]:
    if unknown := sorted(options.keys() - OPTIONS):
        raise TypeError(f"a retry has no option {unknown[0]}=; it takes {', '.join(OPTIONS)}")
    body = {name: each for name, each in options.items() if each is not None and each is not False}
    if not body.pop("dependents", False) and "suspect" in body and not is_set:
        raise TypeError(
            "for a task, suspect=True needs dependents=True; a plain retry runs only the task "
            "again, and mesh.sets.retry with both options repairs the rows of a set"
        )
    if "time_limit" in body:
        limit = {"max_execution_time_sec": body.pop("time_limit")}
        body["requirements"] = limit | body.get("requirements", {})
    for name in body.keys() & ROW_CHOICES:
        if not is_set:
            raise TypeError(f"{name}= chooses the rows of a set; use mesh.sets.retry")
        body[name] = chosen_rows(name, body[name], "retried")
    return body


def chosen_rows(name: str, given: Any, done: str) -> list[Any]:
    """Returns the values of an option that chooses rows. `done` is a word such as "retried"."""
    if isinstance(given, (str, bytes)) or not isinstance(given, Iterable):
        example = [3, 5] if name == "indexes" and isinstance(given, str) else [given]
        raise TypeError(f"{name} is a list, such as {example}")
    if not (values := list(given)):
        raise ValueError(f"{name} is empty, so nothing was {done}")
    if any(isinstance(it, bool) for it in values):
        raise TypeError(f"{name} lists what is {done}, and is not a mask of True and False")
    return list(map(operator.index, values)) if name == "indexes" else values


async def _check_release(api: Api, body: dict[str, Any]) -> None:
    """Raises MeshError if the coordinator would ignore a part of the body."""
    outcome = ", so nothing was retried"
    if newer := sorted(body.keys() - CHANGES):
        await require_release(api, "0.6.0", f"{newer[0]}= needs", outcome)
    elif body:
        await require_release(api, "0.5.0", "resume and new limits need", outcome)


def _warn_of_reports(reports: list[dict[str, Any]]) -> None:
    """Warns about the tasks that keep old files, start over or pass over a further state."""
    if count := sum(it.get("with_old_files", 0) for it in reports):
        warn(
            f"{_tasks(count, 'keep')} the old files of a task that did not complete, even if that "
            "task has been retried; to read new files, submit the run anew"
        )
    restarts: Counter[tuple[str, str]] = Counter()
    for report in reports:
        for each in report.get("started_over", ()):
            restarts[each["reason"], each["detail"]] += each["tasks"]
    for (reason, detail), count in restarts.items():
        if reason == "not_requested":
            detail += "; to use the state, cancel this retry and repeat it with resume=True"
        warn(f"{_tasks(count, 'start')} over, because {detail}")
    if passed := [it for it in reports if it.get("further_states")]:
        warn(
            f"{_tasks(sum(it['further_states'] for it in passed), 'resume')}, but another attempt "
            f"has a further state, such as that of task {passed[0]['further_task_id']}"
        )


def _tasks(count: int, verb: str) -> str:
    return f"1 task {verb}s" if count == 1 else f"{count} tasks {verb}"
