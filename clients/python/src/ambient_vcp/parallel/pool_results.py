# SPDX-License-Identifier: Apache-2.0
"""The objects through which a pool returns results later."""

from __future__ import annotations

import functools
import multiprocessing
import threading
from collections import deque
from collections.abc import Callable, Iterable
from concurrent.futures import CancelledError
from typing import Any, cast

from ..blocking.unread import Outcome, UnreadFailures
from ..blocking.waits import slices
from .batches import Future

WarnOfDoubt = Callable[[bool], None]  # Its argument says whether the job has failed.


class AsyncResult[T]:
    """The result of `apply_async`, `map_async` or `starmap_async`."""

    def __init__(
        self,
        future: Future,
        warn_of_doubt: WarnOfDoubt,
        unread: UnreadFailures,
        is_single: bool = False,
    ) -> None:
        self._outcome = Outcome(unread)
        self._warn_of_doubt = warn_of_doubt
        self._future = future
        self._is_single = is_single
        self._ready = threading.Event()  # The pool sets it after the callback.

    def ready(self) -> bool:
        return self._ready.is_set()

    def successful(self) -> bool:
        if not self.ready():
            raise ValueError(f"{self!r} not ready")
        return self._future.exception() is None

    def wait(self, timeout: float | None = None) -> None:
        any(map(self._ready.wait, slices(timeout)))

    def get(self, timeout: float | None = None) -> T:
        """Returns the result, or raises the call's exception or `multiprocessing.TimeoutError`."""
        self.wait(timeout)
        if not self.ready():
            raise multiprocessing.TimeoutError
        self._outcome.is_read = True
        self._warn_of_doubt(not self.successful())
        return self._value()

    def _value(self) -> T:
        results = _results_of(self._future)
        return cast(T, results[0] if self._is_single else results)


class Results[T]:
    """The iterator of `imap` or `imap_unordered`. It can continue after a call's exception."""

    def __init__(
        self, is_ordered: bool, warn_of_doubt: WarnOfDoubt, unread: UnreadFailures
    ) -> None:
        self._unread = unread
        self._warn_of_doubt = warn_of_doubt
        self._is_ordered = is_ordered
        self._changed = threading.Condition()
        self._parts: deque[tuple[Future, Outcome]] = deque()
        self._values: deque[T] = deque()
        self._running = 1  # the unfinished parts, and `_fill`
        self._finished = Future()

    def __iter__(self) -> Results[T]:
        return self

    def next(self, timeout: float | None = None) -> T:
        with self._changed:
            if not any(self._changed.wait_for(self._is_ready, it) for it in slices(timeout)):
                raise multiprocessing.TimeoutError
            if not self._values and self._parts:
                part, outcome = self._parts.popleft()
                outcome.is_read = True
                self._values += _results_of(part)
            if self._values:
                return self._values.popleft()
        self._warn_of_doubt(False)
        raise StopIteration

    __next__ = next

    def _is_ready(self) -> bool:
        if self._values:
            return True
        return self._parts[0][0].done() if self._parts else not self._running

    def _fill(self, parts: Iterable[Future]) -> None:
        for part in parts:
            outcome = Outcome(self._unread)
            with self._changed:
                self._running += 1
                if self._is_ordered:
                    self._parts.append((part, outcome))
            part.add_done_callback(functools.partial(self._end_part, outcome))
        self._end()

    def _end_part(self, outcome: Outcome, part: Future) -> None:
        outcome.record(part.exception())
        with self._changed:
            if not self._is_ordered:
                self._parts.append((part, outcome))
            self._end()

    def _end(self) -> None:
        with self._changed:
            self._running -= 1
            if not self._running:
                self._finished.set_result([])
            self._changed.notify_all()


def _results_of(future: Future) -> list[Any]:
    if isinstance(future.exception(), CancelledError):
        raise CancelledError("the call was cancelled; read results before the pool's `with` ends")
    return future.result()
