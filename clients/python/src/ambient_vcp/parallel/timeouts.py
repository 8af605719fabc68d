# SPDX-License-Identifier: Apache-2.0
"""Ends a batch at its first timeout, which the coordinator would retry like the loss of a node.

`max_retries=0` would give up on lost nodes and refuted results too. No event tells of a failed
attempt, so the client asks.
"""

from __future__ import annotations

import asyncio
from contextlib import suppress
from typing import Any

from ..base.errors import MeshError
from ..tasks.task_group import TOGETHER
from ..tasks.waiting import AsyncTask, Waiting

CHECK_SECONDS = 1


class BatchTimedOut(MeshError):
    """An attempt at a batch has reached the time limit, and its task was cancelled."""


class Timeouts:
    """Watches tasks until they end. All methods run in the event loop."""

    def __init__(self, waiting: Waiting) -> None:
        self._waiting = waiting
        self._ended_attempts: dict[AsyncTask[Any], int] = {}  # as of the last check
        self._watching: asyncio.Future[None] | None = None

    def watch(self, task: AsyncTask[Any]) -> None:
        self._ended_attempts[task] = 0
        task.add_done_callback(lambda _: self._ended_attempts.pop(task))
        if self._watching is None or self._watching.done():
            self._watching = asyncio.ensure_future(self._run())

    async def _run(self) -> None:
        while tasks := list(self._ended_attempts):
            await asyncio.sleep(CHECK_SECONDS)
            tasks = [it for it in tasks if not it.done()]
            for first in range(0, len(tasks), TOGETHER):
                with suppress(MeshError, ValueError):  # The wait for the results reports these.
                    await self._check({it.id: it for it in tasks[first : first + TOGETHER]})

    async def _check(self, tasks: dict[str, AsyncTask[Any]]) -> None:
        for found in (await self._get("/tasks", ids=",".join(tasks)))["items"]:
            task = tasks[found["task_id"]]
            ended = found["attempts"] - len(found["assigned_nodes"])
            if task.done() or ended == self._ended_attempts[task]:
                continue
            self._ended_attempts[task] = ended
            attempts = (await self._get(f"/tasks/{task.id}/explain"))["attempts"]
            if any(it["reason"] == "timeout" for it in attempts) and not task.done():
                self._waiting.cancel(task.id)
                task.fail(BatchTimedOut())

    async def _get(self, path: str, **query: str) -> Any:
        return (await self._waiting.api.request("GET", path, params=query)).json()
