# SPDX-License-Identifier: Apache-2.0
"""Gives one warning for the doubtful results of a job that is not a set, such as a map."""

from __future__ import annotations

import asyncio
import os
from array import array
from datetime import datetime, timedelta
from typing import Any

from ..base.errors import ApiError, MeshError, logger
from ..net.transport import Api
from ..receipts.claims import Request
from .answers import TaskInfo
from .doubt import Doubt, give_warning, is_in_doubt
from .replicates import EqualReplicates, combination_of

LAST_CHECK_SECONDS = 30  # how long finished results wait for the coordinator's last word
CLOSING_SECONDS = 2  # the same for a job that is abandoned, as after Ctrl-C
TOGETHER = 200  # tasks that are read or cancelled with one request


class TaskGroup:
    """The tasks of one job. A node can be caught after its results were delivered, so the job's
    owner calls `report` at its end. All methods run in the event loop.

    A job that hands out futures has no such place. If it sets `has_futures`, its last pending
    future waits for the report, provided that a doubt is known or the job `is_closed`.
    """

    def __init__(self, api: Api, name: str, unchecked: set[TaskGroup]) -> None:
        """`unchecked` holds this group whenever it has results that no report has covered."""
        self._api = api
        self._name = name
        self.label = new_label(name.removeprefix("the "))
        self._unchecked = unchecked
        self.has_futures = self.is_closed = False
        self._pending: set[asyncio.Future[Any]] = set()
        self._received = array("q")  # the hashes of ids, because a map can have many millions
        self._derived: list[str] = []  # the tasks that may have read the files of others
        self._created_at = ""  # of the oldest task
        self._doubted: set[str] = set()
        self._example = ""
        self.unreported = Doubt()
        self.replicates: EqualReplicates | None = None  # set by the jobs that run a program

    @property
    def is_checked(self) -> bool:
        return self not in self._unchecked

    @property
    def is_due(self) -> bool:
        """Whether a job of futures should report now."""
        return self.has_futures and not self._pending and (self.is_closed or bool(self.unreported))

    def expect(self, future: asyncio.Future[Any]) -> None:
        if self.has_futures:
            self._pending.add(future)
            future.add_done_callback(self._pending.discard)

    def receive(self, future: asyncio.Future[Any], task: TaskInfo, request: Request | None) -> None:
        """Records an ended task, before its future gets the outcome."""
        self._pending.discard(future)
        if task.status == "cancelled":
            return
        self._unchecked.add(self)
        self._received.append(hash(task.id))
        self._created_at = min(self._created_at or task.data["created_at"], task.data["created_at"])
        if task.data.get("after") or "set_id" in task.data:
            self._derived.append(task.id)
        self._note(task.data)
        if self.replicates and request:
            self.replicates.add(task, combination_of(request))

    async def report(self, may_raise: bool = True, seconds: float | None = None) -> None:
        """Warns of the doubtful results that no earlier report has counted."""
        if self.is_checked:
            return
        if self.replicates:
            self.replicates.warn()
        count = len(self._received)
        try:
            await asyncio.wait_for(self._ask(), LAST_CHECK_SECONDS if seconds is None else seconds)
        except (TimeoutError, MeshError, ValueError) as error:
            # Coordinators before 0.4.0 suspect nothing, and may refuse the question.
            if not (isinstance(error, ApiError) and error.status in (400, 422)):
                log_failed_check(self._name, error)
        if count == len(self._received):
            self._unchecked.discard(self)
        doubt, self.unreported = self.unreported, Doubt()
        # Python shows equal warnings only once, so an id tells this job's from another's.
        give_warning(doubt.warning(f"{self._name} with task {self._example}"), may_raise)

    async def abandon(self) -> None:
        """Reports for a job that was stopped or has failed. It is quick and raises nothing."""
        await self.report(may_raise=False, seconds=CLOSING_SECONDS)

    def _note(self, task: dict[str, Any]) -> None:
        if is_in_doubt(task) and task["task_id"] not in self._doubted:
            self._example = task["task_id"]
            self._doubted.add(task["task_id"])
            self.unreported.add_task(task)

    async def _ask(self) -> None:
        start = datetime.fromisoformat(self._created_at[:19]) - timedelta(seconds=1)
        query = {"suspect": "true", "created_after": f"{start.isoformat()}Z"}
        own: set[int] = set()
        async for task in self._api.items("/tasks", query, None):
            if not task.get("suspect"):  # An old coordinator has ignored the filter.
                return
            own = own or set(self._received)
            if hash(task["task_id"]) in own:
                self._note(task)
        if self._derived:
            await self._ask_about_inputs()

    async def _ask_about_inputs(self) -> None:
        """Reads tasks again, because no list has those with suspect inputs."""
        if not [it async for it in self._api.items("/tasks", {"suspect": "true"}, 1)]:
            return
        ids = [id for id in self._derived if id not in self._doubted]
        for first in range(0, len(ids), TOGETHER):
            query = {"ids": ",".join(ids[first : first + TOGETHER])}
            async for task in self._api.items("/tasks", query, None):
                self._note(task)


def new_label(kind: str) -> str:
    """Returns the text that tells a job from all others, such as "map 5c0e19a2b7d4"."""
    return f"{kind} {os.urandom(6).hex()}"


def log_failed_check(subject: str, error: Exception) -> None:
    logger.warning(
        "could not check whether results of %s have become suspect: %s; "
        "mesh.tasks(suspect=True) lists such tasks",
        subject,
        str(error) or "the coordinator did not respond in time",
    )
