# SPDX-License-Identifier: Apache-2.0
"""Waits for any number of tasks over a single connection."""

from __future__ import annotations

import asyncio
import json
import re
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from itertools import chain, islice
from typing import Any, Protocol

import httpx

from ..base.errors import CLOSED, FORKED, ApiError, MeshError, MeshWarning, logger
from ..net.transport import Api
from ..receipts.claims import Request
from .answers import TaskFailed, TaskInfo
from .doubt import warn_of_task
from .events import events_of
from .obstacles import CHECK_SECONDS, Obstacles
from .partial import read_partial_files, read_partial_output
from .retries import RepairReport
from .retry_advice import ADVICE_SECONDS, ask_for_retries
from .task_group import CLOSING_SECONDS, TOGETHER, TaskGroup

IDLE_SECONDS = 10  # how long the connection stays open without pending tasks
SILENCE_SECONDS = 40  # read timeout; the coordinator sends a keep-alive every 15 seconds
CANCEL_SECONDS = 20  # how long a caller waits for a cancellation to be confirmed
PAUSE_SECONDS = 0.0002  # between two requests for results, per pending task
LONGEST_PAUSE_SECONDS = 0.1

# Most events do not report a final status. Filtering them out is faster than parsing them.
ENDS = re.compile("|".join(f'"{status}"' for status in TaskInfo.ENDED).encode())


class Check(Protocol):
    """A test of an ended task. Its exception takes the place of the task's outcome."""

    async def run(self, task: TaskInfo) -> None: ...

    def close(self) -> None: ...


class AsyncTask[T](asyncio.Future[T]):
    """A submitted task. `await` it to get its answer, or TaskFailed.

    Cancelling this future also cancels the task, as `asyncio.wait_for` does after its timeout.
    """

    def __init__(self, id: str, waiting: Waiting, read: Callable[[TaskInfo], T]) -> None:
        super().__init__()
        self.id = id
        self._waiting = waiting
        self._read = read
        self.made_here = False
        self._first_id = id
        self._request: Request | None = None
        self._completed: TaskInfo | None = None
        # Gets the ended task, and returns whether another takes its place.
        self._repeat: Callable[[AsyncTask[T], TaskInfo], bool] | None = None
        self._check: Check | None = None
        self._stops = 0  # the number of calls of `stop` in progress
        self._group: TaskGroup | None = None  # None if the task is a job by itself
        self.repair: RepairReport | None = None  # set by `retry(suspect=True)`

    async def info(self) -> TaskInfo:
        """Returns the task's current state."""
        return TaskInfo.read((await self._waiting.api.request("GET", f"/tasks/{self.id}")).json())

    async def partial_output(self) -> bytes:
        """Returns the incomplete output in the last verified checkpoint of a task that is running,
        has failed or was cancelled. No receipt covers it. Raises ApiError if there is no state."""
        return await read_partial_output(self._waiting.api, self.id)

    async def partial_files(self, *paths: str) -> dict[str, bytes]:
        """Like `partial_output`, for these files below `/out`, or for all of them."""
        return await read_partial_files(self._waiting.api, self.id, paths)

    def cancel(self, msg: Any = None) -> bool:
        """Cancels the task unless it has ended. `stop` also waits until the coordinator has done
        so."""
        if self.done():
            return False
        self._waiting.cancel(self.id)
        return super().cancel(msg)

    async def stop(self) -> bool:
        """Cancels the task. Returns False if it had already ended."""
        if self.done():
            return False
        self._stops += 1
        try:
            if await self._waiting.stop(self.id):
                super().cancel()
        finally:
            self._stops -= 1
        return self.cancelled()

    async def _announce(self, info: TaskInfo, advice_until: float) -> TaskInfo:
        """Warns of doubt before the outcome is delivered, and adds advice to a failure."""
        if self.done() or (self._stops and info.status == "cancelled"):
            return info
        is_completed = info.status == "completed"
        try:
            if self._group is None:
                warn_of_task(info.data, may_raise=is_completed)
            else:
                self._group.receive(self, info, self._request)
                if self._group.is_due:
                    await self._group.report(may_raise=is_completed)
        except MeshWarning as error:
            self.fail(error)
        # Among many tasks, only saved work is worth a request for each.
        wants_advice = self._group is None or "resumable" in (info.checkpoints or {})
        if is_completed or not wants_advice or time.monotonic() > advice_until:
            return info
        return replace(info, _retries=await ask_for_retries(self._waiting.api, f"/tasks/{info.id}"))

    def hold_for(self, check: Check) -> None:
        """Delays this future's outcome until a check has passed."""
        self._check = check
        self.add_done_callback(lambda _: check.close())

    def settle(self, info: TaskInfo) -> None:
        """Completes this future with the task's outcome."""
        if info.status == "cancelled" and self._stops:  # The event overtook the response.
            super().cancel()
        elif info.status != "completed":
            may_repeat = info.status == "failed" and not self.done() and not self._stops
            if not (may_repeat and self._repeat and self._repeat(self, info)):
                self._deliver(info)
        elif not self.done() and self._completed is None:
            if not self._stops and self._repeat and self._repeat(self, info):
                return
            self._deliver(info)

    def _deliver(self, info: TaskInfo) -> None:
        check, self._check = self._check, None
        if self.done():
            return
        if check is not None:
            checking = asyncio.create_task(check.run(info))
            checking.add_done_callback(lambda _: self._checked(checking, info))
            self.add_done_callback(lambda _: checking.cancel())
        elif info.status != "completed":
            self.fail(TaskFailed(info))
        else:
            self._completed = replace(info, _request=self._request, _first_id=self._first_id)
            try:
                result = self._read(self._completed)
            except Exception as error:  # Nodes can return arbitrary output.
                self.fail(error)
                return
            if isinstance(result, asyncio.Task):  # There is more to fetch.
                result.add_done_callback(self._fetched)
                self.add_done_callback(lambda _: result.cancel())
            else:
                self.set_result(result)

    def _checked(self, checking: asyncio.Task[None], info: TaskInfo) -> None:
        error = MeshError(CLOSED) if checking.cancelled() else checking.exception()
        if isinstance(error, Exception):
            self.fail(error)
        else:
            self._deliver(info)

    def _fetched(self, rest: asyncio.Task[T]) -> None:
        error = MeshError(CLOSED) if rest.cancelled() else rest.exception()
        if isinstance(error, Exception):
            self.fail(error)
        elif not self.done():
            self.set_result(rest.result())

    def fail(self, error: Exception) -> None:
        if not self.done():
            self.set_exception(error)
            self.exception()  # Keeps asyncio from logging an exception that is never retrieved.

    def __repr__(self) -> str:
        return f"<task {self.id}>"


class Waiting:
    """The pending tasks of one client.

    While tasks are pending, one connection follows the mesh's events, and ended tasks are fetched
    in batches. Each new connection first polls all pending tasks, so nothing is missed while a
    laptop sleeps or the coordinator restarts.
    """

    def __init__(self, api: Api) -> None:
        self.api = api
        self._tasks: dict[str, list[AsyncTask[Any]]] = {}
        self._to_read: dict[str, None] = {}
        self._news = asyncio.Event()
        self._connected = False
        self._connection = 0  # the number of connections opened so far
        self._making = 0  # the number of task-creating requests in flight
        self._early: set[str] = set()  # tasks that ended before their ids were known
        self._asked_at = 0.0
        self._work: asyncio.Future[None] | None = None
        self._to_cancel: list[str] = []
        self._cancelling: asyncio.Future[None] | None = None
        self._cancellation_overdue = False
        self.open_maps: set[Callable[[], None]] = set()  # each cancels the tasks of one `map`
        self._unchecked: set[TaskGroup] = set()

    def group(self, name: str) -> TaskGroup:
        """Starts a job. If it never reports, it does so when the mesh or the program ends."""
        return TaskGroup(self.api, name, self._unchecked)

    @contextmanager
    def making(self) -> Iterator[int]:
        """Wraps a request that creates tasks and the `add` calls for those tasks. Yields the value
        to pass as `made_on`."""
        self._start()
        self._making += 1
        try:
            yield self._connection if self._connected else 0
        finally:
            self._making -= 1
            if self._making == 0:
                self._early.clear()

    def add[T](
        self, id: str, read: Callable[[TaskInfo], T], made_on: int | None = None
    ) -> AsyncTask[T]:
        """Starts waiting for a task. `read` turns its final state into an answer. `made_on` is
        the result of `making`, if this client created the task."""
        task = AsyncTask(id, self, read)
        task.made_here = made_on is not None
        self._tasks.setdefault(id, []).append(task)
        if made_on != self._connection or id in self._early:  # It may have ended already.
            self._read_soon(id)
        self._start()
        return task

    async def find[T](self, id: str, read: Callable[[TaskInfo], T]) -> AsyncTask[T]:
        """Starts waiting for an existing task, given its id or a prefix of that."""
        if 8 <= len(id) < 36:
            id = (await self.api.request("GET", f"/tasks/{id}")).json()["task_id"]
        return self.add(id, read)

    def redirect(self, task: AsyncTask[Any], id: str, request: Request) -> None:
        """Lets a future wait for the task that replaces its first one."""
        if task.done():  # It was cancelled in the meantime.
            self.cancel(id)
            return
        task.id = task._first_id = id
        task._request = request
        self._tasks.setdefault(id, []).append(task)
        self._read_soon(id)
        self._start()

    def cancel(self, id: str) -> None:
        """Requests the cancellation of a task. `cancelled` waits until the coordinator has
        confirmed it."""
        self._to_cancel.append(id)
        self._start_cancelling()

    def cancel_all(self) -> None:
        """Cancels all tasks that this client created."""
        for task in list(chain.from_iterable(self._tasks.values())):
            if task.made_here:
                task.cancel()

    @property
    def needs_cleanup(self) -> bool:
        """Returns whether `cancel_maps` has anything to do."""
        return bool(self.open_maps or self._to_cancel or self._unchecked)

    async def cancel_maps(self) -> None:
        """Cancels the tasks of all unfinished maps, because their answers will never be read. Logs
        a warning and abandons any cancellation that the coordinator does not confirm. Then
        reports the doubtful results of all jobs that have not done so."""
        while self.open_maps:
            self.open_maps.pop()()
        await self.cancelled()
        if self._to_cancel and self._cancelling is not None:
            _warn_of(self._to_cancel, f"no answer from {self.api.server}")
            self._to_cancel.clear()
            self._cancelling.cancel()
        end = time.monotonic() + CLOSING_SECONDS
        for group in list(self._unchecked):
            await group.report(may_raise=False, seconds=end - time.monotonic())

    async def cancelled(self) -> None:
        """Waits until the coordinator has confirmed all cancellations. If it is silent for
        CANCEL_SECONDS, they continue in the background, so that a program can still end."""
        while self._to_cancel:
            cancelling, oldest = self._start_cancelling(), self._to_cancel[0]
            if self._cancellation_overdue:
                return
            done, _ = await asyncio.wait({cancelling}, timeout=CANCEL_SECONDS)
            self._cancellation_overdue = not done and self._to_cancel[:1] == [oldest]

    def _start_cancelling(self) -> asyncio.Future[None]:
        if self._cancelling is None or self._cancelling.done():
            self._cancellation_overdue = False
            self._cancelling = asyncio.ensure_future(self._cancel())
        return self._cancelling

    async def _cancel(self) -> None:
        """Cancels the queued tasks in batches. They stay queued until the response arrives, in case
        this coroutine is itself cancelled."""
        while ids := self._to_cancel[:TOGETHER]:
            try:
                await self.api.request("POST", "/tasks/cancel", params={"ids": ",".join(ids)})
            except Exception as error:  # There may be no caller to raise it to.
                _warn_of(ids, str(error))
            del self._to_cancel[: len(ids)]
            self._cancellation_overdue = False

    async def stop(self, id: str) -> bool:
        """Cancels a task. Returns False if it had already ended."""
        try:
            await self.api.request("POST", f"/tasks/{id}/cancel")
        except ApiError as refused:
            if refused.status not in (404, 409):
                raise
            return False
        return True

    async def not_started[T](self, tasks: list[AsyncTask[T]]) -> list[AsyncTask[T]]:
        """Returns the tasks that are still waiting for a node, except those with saved work."""
        pending: set[str] = set()
        ids = [task.id for task in tasks if not task.done()]
        while ids:
            asked, ids = ids[:TOGETHER], ids[TOGETHER:]
            page = (await self.api.request("GET", "/tasks", params={"ids": ",".join(asked)})).json()
            infos = {info.id: info for info in map(TaskInfo.read, page["items"])}
            pending.update(id for id, info in infos.items() if _has_not_started(info))
            if page["next_cursor"] is not None:
                ids += (id for id in asked if id not in infos)
        return [task for task in tasks if task.id in pending]

    async def close(self) -> None:
        await self.cancel_maps()
        if self._work is not None:
            self._work.cancel()
            await asyncio.wait({self._work})
        self._fail_all(MeshError(CLOSED))

    # --- Background work while tasks are pending

    def _start(self) -> asyncio.Future[None]:
        if self.api.is_forked:
            raise MeshError(FORKED)
        self._asked_at = time.monotonic()
        if self._work is None or self._work.done():
            self._work = asyncio.ensure_future(self._run())
            self._work.add_done_callback(self._ended)
        return self._work

    def _ended(self, work: asyncio.Future[None]) -> None:
        self._connected = False
        error = None if work.cancelled() else work.exception()
        if isinstance(error, Exception):
            self._fail_all(error)
        elif self._tasks and not work.cancelled():  # A task came while an idle connection closed.
            self._start()

    def _fail_all(self, error: Exception) -> None:
        tasks, self._tasks = self._tasks, {}
        for task in chain.from_iterable(tasks.values()):
            task.fail(error)

    async def _run(self) -> None:
        jobs = (self._follow(), self._read(), self._explain())
        parts = [asyncio.ensure_future(job) for job in jobs]
        try:
            await asyncio.wait(parts, return_when=asyncio.FIRST_COMPLETED)
            for part in parts:
                if part.done():
                    part.result()
        except asyncio.CancelledError:
            # `asyncio.run` cancels this coroutine and waits for it before it returns. If the mesh
            # is never closed, that is the only sign that the program is exiting.
            await self.cancel_maps()
            raise
        finally:
            for part in parts:
                part.cancel()

    async def _follow(self) -> None:
        """Follows the event stream until the client has been idle for IDLE_SECONDS."""
        while True:
            answer = await self.api.open(
                "GET", "/events", endless=True, params={"types": "task"}, timeout=SILENCE_SECONDS
            )
            self._connection += 1
            self._connected = True
            self._read_soon(*self._tasks)
            try:
                async for events in events_of(answer, ENDS):
                    for event in events:
                        if event.data.get("status") not in TaskInfo.ENDED:
                            continue
                        id = event.data["task_id"]
                        if id in self._tasks:
                            self._read_soon(id)
                        elif self._making:
                            self._early.add(id)
                    if not self._tasks and time.monotonic() > self._asked_at + IDLE_SECONDS:
                        return
            except httpx.TransportError:
                pass
            finally:
                self._connected = False
                await answer.aclose()
            await asyncio.sleep(0.1)

    async def _explain(self) -> None:
        """Reports why tasks cannot go on. The oldest and the newest task stand for all of them,
        because each question costs the coordinator a look at every node."""
        obstacles = Obstacles(self.api)
        while True:
            sample = dict.fromkeys([*islice(self._tasks, 1), *islice(reversed(self._tasks), 1)])
            await asyncio.sleep(CHECK_SECONDS)
            await obstacles.check_tasks([id for id in sample if id in self._tasks])

    def _read_soon(self, *ids: str) -> None:
        self._to_read.update(dict.fromkeys(ids))
        self._news.set()

    async def _read(self) -> None:
        """Fetches the queued tasks in batches."""
        while True:
            await self._news.wait()
            ids = list(islice(self._to_read, TOGETHER))
            for id in ids:
                del self._to_read[id]
            if not self._to_read:
                self._news.clear()
            if ids := [id for id in ids if id in self._tasks]:
                await self._read_all(ids)
                if len(ids) > 1:  # A caller that runs tasks one by one is never delayed.
                    await self._let_results_accumulate()

    async def _let_results_accumulate(self) -> None:
        """Pauses while many tasks are pending, because a request costs as much processor time as
        dozens of results. The pause shrinks to nothing for the last tasks."""
        running = len(self._tasks) - len(self._to_read)
        pause = min(running * PAUSE_SECONDS, LONGEST_PAUSE_SECONDS)
        if pause >= 0.002 and len(self._to_read) < TOGETHER:
            await asyncio.sleep(pause)

    async def _read_all(self, ids: list[str]) -> None:
        asked = {"ids": ",".join(ids)}
        try:
            page = await self.api.request("GET", "/tasks", endless=True, params=asked)
        except ApiError as error:
            if len(ids) > 1:  # Retry individually to find the task that caused the error.
                for id in ids:
                    await self._read_all([id])
            else:
                for task in self._tasks.pop(ids[0], []):
                    task.fail(error)
        else:
            await self._settle(ids, json.loads(page.content))

    async def _settle(self, ids: list[str], page: dict[str, Any]) -> None:
        advice_until = time.monotonic() + ADVICE_SECONDS
        infos = {info.id: info for info in map(TaskInfo.read, page["items"])}
        for id in ids:
            if id not in infos and page["next_cursor"] is not None:
                self._read_soon(id)
            elif id not in infos:
                for task in self._tasks.pop(id, []):
                    task.fail(MeshError(f"task {id} is no longer stored"))
            elif next := infos[id].data.get("next_segment"):
                for task in self._tasks.pop(id, []):
                    task.id = next  # The run continues under this id.
                    self._tasks.setdefault(next, []).append(task)
                self._read_soon(next)
            elif infos[id].ended:
                # The futures stay listed meanwhile, so that closing the mesh still ends them.
                for task in self._tasks.get(id, []):
                    task.settle(await task._announce(infos[id], advice_until))
                self._tasks.pop(id, None)


def _has_not_started(task: TaskInfo) -> bool:
    # A task with checkpoints can be pending again after days of work.
    return task.status == "pending" and not (task.checkpoints and task.checkpoints["count"])


def _warn_of(ids: list[str], reason: str) -> None:
    logger.warning("could not cancel %d tasks, such as %s: %s", len(ids), ids[0], reason)
