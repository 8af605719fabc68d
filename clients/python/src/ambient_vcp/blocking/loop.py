# SPDX-License-Identifier: Apache-2.0
"""The background thread in which a blocking Mesh runs its coroutines."""

from __future__ import annotations

import asyncio
import concurrent.futures
import os
import sys
import threading
from collections.abc import Callable, Coroutine, Iterator
from concurrent.futures import FIRST_COMPLETED
from contextlib import suppress
from typing import Any

from ..base.errors import CLOSED, FORKED, MeshError
from ..many.maps import Map, Reader
from ..tasks.task_group import TaskGroup
from ..tasks.work import Stream
from .callbacks import Callbacks
from .waits import join, slices

# A cleanup runs at exit or in the garbage collector, where the waiting thread may hold a lock that
# the background thread needs. This timeout breaks the deadlock.
CLEANUP_SECONDS = 60


class Loop:
    """An event loop in a daemon thread.

    The thread is unavailable after `stop_after`, in the child of a fork, and during interpreter
    shutdown. In these cases no method blocks: calls raise MeshError and cleanups do nothing.
    """

    def __init__(self) -> None:
        self._loop = asyncio.new_event_loop()
        self._loop.set_default_executor(_LastingExecutor())
        self._pid = os.getpid()
        self._stopping = False
        self.callbacks = Callbacks()
        self._stopped: concurrent.futures.Future[Any] = concurrent.futures.Future()
        self._thread = threading.Thread(target=self._serve, name="mesh", daemon=True)
        self._thread.start()

    def run[T](self, coroutine: Coroutine[Any, Any, T]) -> T:
        """Runs a coroutine and returns its result. If this thread is interrupted, cancels the
        coroutine and waits until it has ended."""
        try:
            self.check_can_wait()
        except (MeshError, RuntimeError):
            coroutine.close()
            raise
        return self.call(lambda: coroutine)

    def call[T](self, create: Callable[[], Coroutine[Any, Any, T]]) -> T:
        """Like `run`, for a function that creates the coroutine."""
        ended: concurrent.futures.Future[T] = concurrent.futures.Future()
        running: list[asyncio.Task[T]] = []

        def start() -> None:
            running.append(self._loop.create_task(create()))
            running[0].add_done_callback(lambda task: pass_on(task, ended))

        def cancel() -> None:
            if running:
                running[0].cancel()
            else:  # The interruption came before `start` was scheduled.
                ended.set_exception(asyncio.CancelledError())

        self.check_can_wait()
        try:
            self.call_soon(start)
            self._wait_for(ended)
        except BaseException:
            self.call_soon(cancel)
            self._wait_for(ended)
            raise
        if self._stopping and (not ended.done() or ended.cancelled()):
            raise MeshError(CLOSED)
        return ended.result()

    def iterate[T](self, stream: Stream[T]) -> Iterator[T]:
        """Yields the items of a stream, and closes it when the iterator is closed or dropped."""

        async def next_group() -> tuple[T, ...] | None:
            try:
                return tuple(await stream.groups.__anext__())
            except StopAsyncIteration:
                return None

        try:
            while (group := self.call(next_group)) is not None:
                yield from group
        finally:
            self.clean_up(stream.aclose)

    def iterate_map[T](self, map: Map[T]) -> Iterator[T]:
        """Yields the results of a map, and reads its input in the caller's thread."""
        prepare = self.call(map.plan.preparer)
        window = map.plan.window(map.work)
        reader = Reader(map.plan, map.plan.columns, prepare, window)
        try:
            while True:
                for _ in reader.turn():
                    if reader.read():
                        self.call_soon(window.send)
                    if window.needs_flush:
                        self.call(window.flush)
                if not (group := self.call(window.take)):
                    return
                yield from group
        finally:
            self.clean_up(window.close)
            del map, reader  # Otherwise a traceback would keep a map that feeds this one running.

    def report(self, group: TaskGroup, is_abandoned: bool = False) -> None:
        """Warns of a job's doubtful results. For an abandoned job, it is as safe as `clean_up`."""
        if group.is_checked:
            return
        if is_abandoned or self.is_current:
            self.clean_up(group.abandon)
        else:
            with suppress(MeshError):  # A mesh that is closed has reported already.
                self.call(group.report)

    def clean_up(self, cleanup: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Runs a cleanup, and waits for it where that is possible. It is safe to call this in any
        thread at any time, as the garbage collector does."""
        if self._why_gone() is not None:
            return
        ended: concurrent.futures.Future[None] = concurrent.futures.Future()

        def start() -> None:
            self._loop.create_task(cleanup()).add_done_callback(lambda task: pass_on(task, ended))

        self.call_soon(start)
        if not self.is_current:
            self._wait_for(ended, CLEANUP_SECONDS)

    def stop_after(self, last: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Runs a final coroutine and stops the thread. Does nothing if the thread is
        unavailable."""
        if self._why_gone() is not None:
            return
        self.check_can_wait()
        try:
            self.run(last())
        finally:
            if not self._stopping:
                self._stopping = True
                self.call_soon(self._loop.stop)
        join(self._thread)
        self.callbacks.finish()

    @property
    def is_current(self) -> bool:
        """Whether the caller is running in the background thread."""
        return threading.current_thread() is self._thread

    def check_can_wait(self) -> None:
        """Raises an error if waiting for the thread would block forever."""
        if (reason := self._why_gone()) is not None:
            raise MeshError(reason)
        if self.is_current:
            raise RuntimeError("code that the mesh's own thread runs must not wait for the mesh")

    def _why_gone(self) -> str | None:
        if sys.is_finalizing():
            return "the mesh cannot be used while the interpreter shuts down"
        if os.getpid() != self._pid:
            return FORKED
        return CLOSED if self._stopping else None

    def call_soon(self, callback: Callable[[], object]) -> None:
        """Runs a function in the background thread, without waiting for it."""
        with suppress(RuntimeError):  # Another thread has closed the loop, which ends every wait.
            self._loop.call_soon_threadsafe(callback)

    def _wait_for(
        self, ended: concurrent.futures.Future[Any], timeout: float | None = None
    ) -> None:
        for seconds in slices(timeout):
            if concurrent.futures.wait([ended, self._stopped], seconds, FIRST_COMPLETED).done:
                return

    def _serve(self) -> None:
        try:
            while True:
                # asyncio lets these escape from the program's code, such as a generator of files.
                # The waiting thread gets them through its future.
                with suppress(SystemExit, KeyboardInterrupt):
                    self._loop.run_forever()
                    break
            self._loop.run_until_complete(_cancel_other_coroutines())
            self._loop.run_until_complete(self._loop.shutdown_asyncgens())
            self._loop.close()
        finally:
            self._stopped.set_result(None)


class _LastingExecutor(concurrent.futures.ThreadPoolExecutor):
    """The threads in which asyncio resolves host names. Python stops them when the main thread
    ends; from then on, the caller does the work itself."""

    def submit[**P, T](
        self, function: Callable[P, T], /, *args: P.args, **options: P.kwargs
    ) -> concurrent.futures.Future[T]:
        with suppress(RuntimeError):
            return super().submit(function, *args, **options)
        done: concurrent.futures.Future[T] = concurrent.futures.Future()
        done.set_result(function(*args, **options))
        return done


async def _cancel_other_coroutines() -> None:
    others = asyncio.all_tasks() - {asyncio.current_task()}
    for task in others:
        task.cancel()
    await asyncio.gather(*others, return_exceptions=True)


def pass_on[T](task: asyncio.Future[T], to: concurrent.futures.Future[T]) -> None:
    """Copies a finished future's outcome to another future."""
    if task.cancelled():
        concurrent.futures.Future.cancel(to)
        to.set_running_or_notify_cancel()
    elif error := task.exception():
        to.set_exception(error)
    else:
        to.set_result(task.result())
