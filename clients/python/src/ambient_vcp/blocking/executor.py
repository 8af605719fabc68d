# SPDX-License-Identifier: Apache-2.0
"""The mesh as a `concurrent.futures.Executor`."""

from __future__ import annotations

import concurrent.futures
import functools
import threading
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from itertools import count, islice, repeat
from typing import Any

from ..base.errors import CLOSED
from ..functions.calls import Calls
from ..functions.printed import OUR_LINES, suggest_stdout
from ..functions.seeds import CallSeeds, Seeds
from ..many.items import name_item, shown
from ..tasks.answers import TaskFailed
from ..tasks.task_group import TaskGroup
from ..tasks.work import BATCH, Work
from .futures import Function, Task, submit_one
from .loop import Loop
from .unread import Outcome, UnreadFailures
from .waits import SLICE_SECONDS


class Executor(concurrent.futures.Executor):
    """An executor that runs functions on nodes, from `mesh.executor()`.

    Functions, arguments and results travel as with `mesh.function`. If a function raises an
    exception, its future raises TaskFailed.
    """

    def __init__(
        self, loop: Loop, work: Work, remote: Callable[[Any], Function[Any, Any]], seeds: Seeds
    ) -> None:
        self._loop = loop
        self._work = work
        self._remote = remote
        self._seeds = seeds
        self._unread = UnreadFailures("the executor")
        self._changed = threading.Condition()
        self._is_shut_down = False
        self._submitting = 0  # the number of threads that are submitting tasks
        self._unfinished: set[Task[Any]] = set()
        self._group = work.waiting.group("the executor")  # Each map has its own.
        self._group.has_futures = True

    def submit[**P, T](self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Task[T]:
        """Calls a function without waiting for its result. The coordinator has stored the call
        when this returns."""
        function = self._remote(fn)
        with self._submission(function) as tasks:
            submit, seed = function._function._submit, next(self._seeds_for(fn))
            tasks.append(submit_one(self._loop, lambda: submit(args, kwargs, self._group, seed)))
        return tasks[0]

    def map[T](
        self,
        fn: Callable[..., T],
        *iterables: Iterable[Any],
        timeout: float | None = None,
        chunksize: int = 1,
        buffersize: int | None = None,
    ) -> Iterator[T]:
        """Submits a call for each item immediately, or only `buffersize` ahead, and returns the
        results in order. `chunksize` has no effect, because calls are always sent in batches."""
        if buffersize is not None and buffersize < 1:
            raise ValueError("buffersize must be None or > 0")
        deadline = None if timeout is None else time.monotonic() + timeout
        rows = zip(zip(*iterables, strict=False), self._seeds_for(fn), strict=False)
        function = self._remote(fn)
        group = self._work.waiting.group("the map")
        submit = functools.partial(self._submit_rows, function, function._start_calls(group), rows)
        calls = deque(submit(buffersize))
        return self._results(calls, submit if buffersize else None, deadline, group)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Refuses further calls, and by default waits for the unfinished ones. `cancel_futures`
        cancels those that no node has started. The mesh stays open."""
        self._shut_down(wait, cancel_futures, has_failed=False)

    def _seeds_for(self, fn: object) -> CallSeeds:
        """Returns no seeds for a decorated function that has one, because it keeps its options."""
        if isinstance(fn, Function):
            if not self._seeds.are_per_call or fn._remote.options.get("seed") is not None:
                return repeat(None)
        return self._seeds.start_job()

    def _shut_down(self, wait: bool, cancel_futures: bool, has_failed: bool) -> None:
        with self._changed:
            self._is_shut_down = True
            while self._submitting:
                self._changed.wait(SLICE_SECONDS)
            unfinished = list(self._unfinished)
        if cancel_futures and unfinished:
            self._cancel_pending(unfinished)
        if wait:
            for task in unfinished:
                with suppress(concurrent.futures.CancelledError):
                    task._wait(None)
            self._loop.callbacks.catch_up()
            self._loop.report(self._group, has_failed)
        self._group.is_closed = True

    def __exit__(self, *error: Any) -> None:
        if isinstance(error[1], KeyboardInterrupt):
            self._cancel(list(self._unfinished))
        self._shut_down(wait=True, cancel_futures=False, has_failed=error[1] is not None)

    @contextmanager
    def _submission(self, function: Function[Any, Any]) -> Iterator[list[Task[Any]]]:
        """Yields a list for new tasks, which a concurrent `shutdown` will not miss."""
        tasks: list[Task[Any]] = []
        with self._changed:
            if self._is_shut_down:
                raise RuntimeError("cannot schedule new futures after shutdown")
            self._submitting += 1
        try:
            yield tasks
        finally:
            with self._changed:
                self._unfinished.update(tasks)
                self._submitting -= 1
                self._changed.notify_all()
            finish = functools.partial(self._finish, function._remote.stdout is None)
            for task in tasks:
                task._outcome = Outcome(self._unread)
                # This is quick enough for the event loop, and needs no thread for callbacks.
                concurrent.futures.Future.add_done_callback(task, finish)

    def _finish(self, may_suggest_stdout: bool, task: Any) -> None:
        self._unfinished.discard(task)
        if task.cancelled():
            return
        error = concurrent.futures.Future.exception(task)
        if error is None:
            if may_suggest_stdout and OUR_LINES.sub("", task._task._completed.shown_log):
                suggest_stdout()
        elif error.args != (CLOSED,):  # Tasks keep running after their mesh is closed.
            task._outcome.record(error)

    def _submit_rows[T](
        self,
        function: Function[Any, T],
        shared: Calls,
        rows: Iterator[tuple[tuple[Any, ...], int | None]],
        limit: int | None,
    ) -> list[tuple[Task[T], str]]:
        """Submits up to `limit` calls, and returns them with descriptions of their arguments."""
        # Each item is encoded as soon as it is read, because a generator may reuse the object.
        items = ((shared.prepare(row, seed=seed), shown(row)) for row, seed in islice(rows, limit))
        calls: list[tuple[Task[T], str]] = []
        try:
            while batch := list(islice(items, BATCH)):
                prepared, descriptions = zip(*batch, strict=True)
                with self._submission(function) as tasks:
                    tasks += function._submit_all(shared, prepared)
                calls += zip(tasks, descriptions, strict=True)
        except BaseException:
            self._cancel([task for task, _ in calls])
            raise
        return calls

    def _results[T](
        self,
        calls: deque[tuple[Task[T], str]],
        submit_more: Callable[[int], list[tuple[Task[T], str]]] | None,
        deadline: float | None,
        group: TaskGroup,
    ) -> Iterator[T]:
        try:
            for index in count():
                if not calls:
                    self._loop.report(group)
                    return
                task, values = calls[0]
                try:
                    result = task.result(None if deadline is None else deadline - time.monotonic())
                except TaskFailed as error:
                    name_item(error, index, values)
                    for later, _ in calls:  # The first failure stands for the whole map.
                        later._mark_as_read()
                    raise
                calls.popleft()
                if submit_more is not None:
                    calls += submit_more(1)
                yield result
        finally:
            self._cancel([task for task, _ in calls])
            self._loop.report(group, is_abandoned=True)

    def _cancel(self, tasks: list[Task[Any]]) -> None:
        if tasks:
            self._loop.clean_up(lambda: self._work.cancel(task._task for task in tasks))

    def _cancel_pending(self, tasks: list[Task[Any]]) -> None:
        async def cancel() -> None:
            pending = await self._work.waiting.not_started([task._task for task in tasks])
            await self._work.cancel(pending)

        self._loop.call(cancel)
        for task in tasks:
            if task._task.cancelled():
                task._settle()
