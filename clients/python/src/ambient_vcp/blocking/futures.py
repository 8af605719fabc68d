# SPDX-License-Identifier: Apache-2.0
"""Tasks as blocking futures, and the functions that return them."""

from __future__ import annotations

import asyncio
import concurrent.futures
import functools
import threading
from collections.abc import Callable, Coroutine, Iterable, Iterator
from contextlib import suppress
from typing import Any

from ..functions import AsyncFunction
from ..functions.calls import Calls
from ..functions.definition import Call
from ..tasks.answers import TaskInfo
from ..tasks.task_group import TaskGroup
from ..tasks.waiting import AsyncTask
from .loop import Loop, pass_on
from .unread import Outcome
from .waits import slices


class Task[T](concurrent.futures.Future[T]):
    """A submitted task, as a future that works with `concurrent.futures.wait` and `as_completed`.

    `result()` raises TaskFailed if the task fails. Callbacks run one after another in a thread of
    the mesh, and may use the mesh.
    """

    def __init__(self, loop: Loop, task: AsyncTask[T]) -> None:
        super().__init__()
        self.id = task.id
        self.repair = task.repair
        self._loop = loop
        self._task = task
        self._has_callbacks = False
        self._outcome: Outcome | None = None  # An executor sets it.
        self._cancellers: list[None] = []  # an entry for each call of `cancel` in progress
        self._settling = threading.Lock()  # The thread that settles this future never releases it.
        task.add_done_callback(self._ended)

    def _ended(self, task: asyncio.Future[T]) -> None:
        """Chooses the thread that settles this future, and thereby runs its callbacks."""
        self.id = self._task._first_id  # Another task may have replaced a failed one.
        if task.cancelled() and self._cancellers:
            return  # As with any future, the callbacks have run when `cancel` returns.
        if self._has_callbacks:
            self._loop.callbacks.add(self._settle)
        else:
            self._settle()

    def _settle(self) -> None:
        if self._task.cancelled():
            super().cancel()
        if self._settling.acquire(blocking=False):
            pass_on(self._task, self)

    def add_done_callback(self, fn: Callable[[concurrent.futures.Future[T]], object]) -> None:
        def call(task: concurrent.futures.Future[T]) -> None:
            if self._loop.is_current:  # The task ended while this callback was being added.
                self._loop.callbacks.add(lambda: fn(task))
            else:
                fn(task)

        if not self.done():
            self._loop.callbacks.start()
            self._has_callbacks = True
        super().add_done_callback(call)

    def result(self, timeout: float | None = None) -> T:
        self._wait_to_read(timeout)
        return super().result(0)

    def exception(self, timeout: float | None = None) -> BaseException | None:
        self._wait_to_read(timeout)
        return super().exception(0)

    def _wait_to_read(self, timeout: float | None) -> None:
        self._wait(timeout)
        if self.done():
            self._mark_as_read()

    def _mark_as_read(self) -> None:
        if self._outcome is not None:
            self._outcome.is_read = True

    def _wait(self, timeout: float | None) -> None:
        for seconds in slices(self._prepare_to_wait(timeout)):
            with suppress(concurrent.futures.TimeoutError):
                super().exception(seconds)
                return

    def _prepare_to_wait(self, timeout: float | None) -> float | None:
        """Makes sure that a wait can end, and returns how much of the timeout is left."""
        if self.done():
            return timeout
        self._loop.check_can_wait()
        if not self._loop.callbacks.is_current:
            return timeout
        # This is the thread that may have to settle the future.
        if not self._loop.call(lambda: asyncio.wait({self._task}, timeout=timeout))[0]:
            return 0
        self._settle()
        return None

    def info(self) -> TaskInfo:
        """Returns the task's current state."""
        return self._loop.run(self._task.info())

    def partial_output(self) -> bytes:
        """Returns the incomplete output in the last verified checkpoint of a task that is running,
        has failed or was cancelled. No receipt covers it. Raises ApiError if there is no state."""
        return self._loop.run(self._task.partial_output())

    def partial_files(self, *paths: str) -> dict[str, bytes]:
        """Like `partial_output`, for these files below `/out`, or for all of them."""
        return self._loop.run(self._task.partial_files(*paths))

    def cancel(self) -> bool:
        """Cancels the task, even if it is running. Returns whether it is cancelled now, which is
        False if it had already completed or failed."""
        if self.done():
            return self.cancelled()
        self._cancellers.append(None)
        try:
            self._loop.call(self._task.stop)
        finally:
            self._cancellers.pop()
            if self._task.cancelled():
                self._settle()
        return self.cancelled()

    def __repr__(self) -> str:
        return f"<task {self.id}>"

    def _repr_html_(self) -> str:
        return self.info()._repr_html_()


def submit_one[T](loop: Loop, submit: Callable[[], Coroutine[Any, Any, AsyncTask[T]]]) -> Task[T]:
    """Submits a task and returns a future for it."""

    async def made() -> Task[T]:
        return Task(loop, await submit())

    return loop.run(made())


def submit_many[T](
    loop: Loop, submit: Callable[[], Coroutine[Any, Any, list[AsyncTask[T]]]]
) -> list[Task[T]]:
    async def made() -> list[Task[T]]:
        return [Task(loop, task) for task in await submit()]

    return loop.run(made())


class Function[**P, T]:
    """A function whose calls run on nodes, in CPython for WASI.

    The function is sent as source code, with the helpers, classes and constants that it uses.
    Printed output goes to the log, and exceptions become TaskFailed. `__wrapped__` is the original
    function.
    """

    def __init__(self, loop: Loop, function: AsyncFunction[P, T]) -> None:
        # This copies attributes, so it is first.
        functools.update_wrapper(self, function._remote.function)
        self._remote = function._remote
        self._loop = loop
        self._function = function

    def __call__(self, *args: P.args, **options: P.kwargs) -> T:
        return self._loop.run(self._function(*args, **options))

    def submit(self, *args: P.args, **options: P.kwargs) -> Task[T]:
        """Calls the function without waiting for its result."""
        return submit_one(self._loop, lambda: self._function.submit(*args, **options))

    def task(self, task_id: str, /, *args: Any, **options: Any) -> Task[T]:
        """Returns an earlier call of this function by its task's id, also in another process.
        If its result has classes that only its arguments brought, pass such arguments too."""
        return submit_one(self._loop, lambda: self._function.task(task_id, *args, **options))

    def _start_calls(self, group: TaskGroup) -> Calls:
        calls = Calls(self._remote, {}, is_shared=True)
        calls.group = group
        self._loop.call(calls.start)
        return calls

    def _submit_all(self, calls: Calls, batch: Iterable[tuple[Call, bytes]]) -> list[Task[T]]:
        return submit_many(self._loop, lambda: calls.submit(batch))

    def map(self, *each: Iterable[Any], progress: bool | None = None, **same: Any) -> Iterator[T]:
        """Calls the function for each item, like the built-in `map`. `same` are keyword
        arguments for all calls. `progress` and `return_exceptions` are as for `Mesh.map`."""
        return self._loop.iterate_map(self._function.map(*each, progress=progress, **same))
