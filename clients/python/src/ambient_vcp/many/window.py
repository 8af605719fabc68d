# SPDX-License-Identifier: Apache-2.0
"""The tasks of one map whose results have not been handed to the caller yet."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

from ..base.errors import ApiError, MeshError, ResultsDiffer
from ..base.progress import Progress
from ..tasks.answers import TaskFailed, TaskInfo
from ..tasks.replicates import EqualReplicates
from ..tasks.submission import Input
from ..tasks.uploads.content import Content
from ..tasks.waiting import AsyncTask
from ..tasks.work import BATCH, Repair, Submitted, Work
from .copies import CopyCounts
from .items import name_item

AHEAD = 10_000  # maximum number of items whose results have not been handed to the caller
UNSENT_BYTES = 64 << 20  # Reading pauses while inputs of this size wait to be sent.

Item = tuple[Any, Input | Content]  # a submission, possibly unfinished, and its input
Finish = Callable[[list[Item]], Awaitable[Sequence[Submitted]]]


class Window[T]:
    """A queue that turns submissions into results, in order.

    The thread that reads the input calls `add` and the properties. Everything else runs in the
    event loop, which sends whatever has accumulated while its previous request was in flight.
    """

    def __init__(
        self,
        work: Work,
        finish: Finish | None,
        read: Callable[[TaskInfo], T],
        progress: Progress,
        return_exceptions: bool,
        repair: Repair | None,
        replicates: EqualReplicates | None,
    ) -> None:
        self._work = work
        self._finish = finish
        self._read = read
        self._repair = repair
        self._progress = progress
        self._return_exceptions = return_exceptions
        self._unsent: deque[Item] = deque()
        self._tasks: deque[AsyncTask[T]] = deque()
        self._values: deque[str] = deque()  # a description of each item, sent or not
        self._taken = 0
        self._sending: asyncio.Future[None] | None = None
        self._error: Exception | None = None  # the reason why sending stopped
        self._unflushed_bytes = 0
        self._is_cancelled = False
        self._copies = CopyCounts()
        self._group = work.waiting.group("the map")
        self._group.replicates = replicates
        work.waiting.open_maps.add(self._cancel)

    # --- In the thread that reads the input

    def add(self, submission: Item, values: str) -> bool:
        """Queues a submission. Returns True if none was queued before, so `send` must be called."""
        input = submission[1]
        if isinstance(input, Content):
            self._unflushed_bytes += input.size
        elif isinstance(input, (bytes, str)):
            self._unflushed_bytes += len(input)
        self._unflushed_bytes += getattr(submission[0], "file_bytes", 0)
        self._values.append(values)
        self._unsent.append(submission)
        return len(self._unsent) == 1

    @property
    def has_room(self) -> bool:
        return len(self._values) < AHEAD and self._error is None and not self._is_cancelled

    @property
    def needs_flush(self) -> bool:
        return len(self._unsent) >= BATCH or self._unflushed_bytes >= UNSENT_BYTES

    @property
    def has_result(self) -> bool:
        return bool(self._tasks) and self._tasks[0].done()

    # --- In the event loop

    def send(self) -> asyncio.Future[None]:
        """Starts to submit the queued items in the background."""
        if self._sending is None or self._sending.done():
            self._sending = asyncio.ensure_future(self._send())
        return self._sending

    async def flush(self) -> None:
        """Waits until all queued items are submitted. Raises an error if one was refused."""
        while True:
            self._raise_if_cancelled()
            if self._error is not None:
                raise self._error
            if not self._unsent and (self._sending is None or self._sending.done()):
                break
            await asyncio.wait({self.send()})
        self._unflushed_bytes = 0

    async def take(self) -> list[Any]:
        """Waits for the next result, and returns it with those after it that are also ready.
        Returns none if the window is empty, which ends the map."""
        await self.flush()
        if not self._tasks:
            await self._group.report()
            return []
        await asyncio.wait({self._tasks[0]})
        ready: list[Any] = []
        while self.has_result and self._is_result(self._tasks[0]):
            task = self._pop()
            ready.append(task.result() if task.exception() is None else task.exception())
        if not ready:
            self._raise_if_cancelled()
            self._pop().result()  # raises
        return ready

    async def close(self) -> None:
        """Cancels the unfinished tasks."""
        self._work.waiting.open_maps.discard(self._cancel)
        self._cancel()
        if self._sending is not None:
            await asyncio.wait({self._sending})
        await self._work.waiting.cancelled()
        await self._group.abandon()

    async def _send(self) -> None:
        batch = []
        try:
            while self._unsent and self._error is None and not self._is_cancelled:
                batch = [self._unsent.popleft() for _ in range(min(len(self._unsent), BATCH))]
                finished = batch if self._finish is None else await self._finish(batch)
                checks = [getattr(submission, "check", None) for submission, _ in batch]
                tasks = await self._work.submit(
                    finished, self._count_and_read, self._repair, self._group, checks
                )
                self._tasks += tasks
                for task in tasks:
                    task.add_done_callback(self._progress.count)
        except Exception as error:
            for submission, _ in (*batch, *self._unsent):
                if check := getattr(submission, "check", None):
                    check.close()
            if isinstance(error, ApiError) and error.index is not None:
                place = len(self._tasks) + error.index
                name_item(error, self._taken + place, self._values[place])
            self._error = error

    def _count_and_read(self, task: TaskInfo) -> T:
        if self._copies.add(task):
            self._progress.annotate(str(self._copies))
        return self._read(task)

    def _is_result(self, task: AsyncTask[T]) -> bool:
        """Returns whether a task's outcome is yielded. Errors of the mesh itself never are."""
        if task.cancelled():
            return False
        return task.exception() is None or (self._return_exceptions and _has_failed(task))

    def _pop(self) -> AsyncTask[T]:
        task, values = self._tasks.popleft(), self._values.popleft()
        if not task.cancelled() and (error := task.exception()):
            if _has_failed(task) or isinstance(error, ResultsDiffer):
                name_item(error, self._taken, values)
        self._taken += 1
        return task

    def _cancel(self) -> None:
        if self._is_cancelled:
            return
        self._is_cancelled = True
        self._progress.close()
        self._copies.log()
        if self._sending is not None:
            self._sending.cancel()
        for task in self._tasks:
            task.cancel()

    def _raise_if_cancelled(self) -> None:
        if self._is_cancelled:
            raise MeshError("the map was cancelled: its mesh was closed or the program ended")


def _has_failed(task: AsyncTask[Any]) -> bool:
    """Returns whether a task's exception is its own: it failed, or its result is unreadable."""
    return isinstance(task.exception(), TaskFailed) or task._completed is not None
