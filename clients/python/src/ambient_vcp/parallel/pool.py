# SPDX-License-Identifier: Apache-2.0
"""The mesh with the methods of `multiprocessing.Pool`."""

from __future__ import annotations

import atexit
import contextvars
import threading
import weakref
from collections.abc import Callable, Iterable, Iterator, Mapping
from concurrent.futures import CancelledError
from itertools import islice
from typing import Any

from ..base.errors import logger
from ..blocking import Function, Mesh
from ..tasks.files import repeatable
from .batches import Batches, Future, count_threads, default_mesh, failed, gather
from .pool_results import AsyncResult, Results
from .reports import Reports

MIN_WINDOW = 32  # the unfinished batches of one map, on a small mesh
BATCHES_PER_THREAD = 4

Work = Callable[..., Any]
Callback = Callable[[Any], object] | None


class Pool:
    """A `multiprocessing.Pool` whose calls run on nodes.

    `mesh` defaults to `Mesh()`, and `options` are those of `mesh.function`. The pool uses the whole
    mesh, whatever `processes` is. Each task is a new worker, which runs the initializer first.
    """

    def __init__(
        self,
        processes: int | None = None,
        initializer: Work | None = None,
        initargs: Iterable[Any] = (),
        maxtasksperchild: int | None = None,
        *,
        mesh: Mesh | None = None,
        **options: Any,
    ) -> None:
        if processes is not None and processes < 1:
            raise ValueError("Number of processes must be at least 1")
        if options.get("files") is not None:
            options["files"] = repeatable(options["files"])
        self._mesh = mesh or default_mesh()
        initargs = _arguments("initargs", initargs)
        self._options = {**options, "initializer": initializer, "initargs": initargs}
        self._reports = Reports(self._mesh, "the pool")
        self._is_open = True
        self._is_terminated = False
        self._in_callback = threading.RLock()
        self._unfinished: dict[AsyncResult, Batches] = {}
        self._applied = self._new_batches()
        _POOLS.add(self)

    def __enter__(self) -> Pool:
        self._check()
        return self

    def __exit__(self, *error: object) -> None:
        self._cancel()
        self._reports.warn_of_doubt(is_abandoned=any(error))

    def apply(
        self, func: Work, args: Iterable[Any] = (), kwds: Mapping[str, Any] | None = None
    ) -> Any:
        """Returns `func(*args, **kwds)`."""
        return self.apply_async(func, args, kwds).get()

    def apply_async(
        self,
        func: Work,
        args: Iterable[Any] = (),
        kwds: Mapping[str, Any] | None = None,
        callback: Callback = None,
        error_callback: Callback = None,
    ) -> AsyncResult:
        """Starts `apply` without waiting for its result."""
        self._check(func)
        future = self._applied.submit([(func, _arguments("args", args), dict(kwds or {}))])
        result = AsyncResult(future, self._warn_after_apply, is_single=True)
        return self._track(result, self._applied, callback, error_callback)

    def map(self, func: Work, iterable: Iterable[Any], chunksize: int | None = None) -> list[Any]:
        """Returns `func(item)` for each item. By default, short calls share tasks."""
        return self.starmap(func, zip(iterable), chunksize)

    def map_async(
        self,
        func: Work,
        iterable: Iterable[Any],
        chunksize: int | None = None,
        callback: Callback = None,
        error_callback: Callback = None,
    ) -> AsyncResult:
        """Starts `map` without waiting for its results."""
        return self.starmap_async(func, zip(iterable), chunksize, callback, error_callback)

    def starmap(
        self, func: Work, iterable: Iterable[Iterable[Any]], chunksize: int | None = None
    ) -> list[Any]:
        """Returns `func(*item)` for each item."""
        result = self.starmap_async(func, iterable, chunksize)
        try:
            return list(result.get())
        except KeyboardInterrupt:
            if batches := self._unfinished.get(result):
                batches.cancel()
            raise

    def starmap_async(
        self,
        func: Work,
        iterable: Iterable[Iterable[Any]],
        chunksize: int | None = None,
        callback: Callback = None,
        error_callback: Callback = None,
    ) -> AsyncResult:
        """Starts `starmap` without waiting for its results."""
        self._check(func, chunksize)
        rows, batches, whole = list(iterable), self._new_batches(), Future()

        def feed() -> None:
            parts: list[Future] = []
            has_failed = threading.Event()
            for part in self._submit(batches, func, iter(rows), chunksize, len(rows)):
                parts.append(part)
                part.add_done_callback(lambda it: has_failed.set() if it.exception() else None)
                if has_failed.is_set():
                    break
            gather(parts, whole)

        whole.add_done_callback(lambda _: batches.cancel())  # After an error, the rest is useless.
        result = AsyncResult(whole, self._reports.warn_of_doubt)
        self._track(result, batches, callback, error_callback)
        _start_thread(feed)
        return result

    def imap(self, func: Work, iterable: Iterable[Any], chunksize: int = 1) -> Results:
        """Yields `func(item)` for each item, in order."""
        return self._imap(func, iterable, chunksize, is_ordered=True)

    def imap_unordered(self, func: Work, iterable: Iterable[Any], chunksize: int = 1) -> Results:
        """Yields `func(item)` for each item, as the calls finish."""
        return self._imap(func, iterable, chunksize, is_ordered=False)

    def close(self) -> None:
        """Refuses further calls. The mesh stays open."""
        self._is_open = False

    def terminate(self) -> None:
        """Closes the pool and cancels its unfinished calls, whose results raise CancelledError."""
        self._cancel()
        self._reports.warn_of_doubt(is_abandoned=True)

    def _cancel(self) -> None:
        self._is_open, self._is_terminated = False, True
        for batches in set(self._unfinished.copy().values()):
            batches.cancel()

    def join(self) -> None:
        """Waits for the calls and callbacks of a closed pool."""
        if self._is_open:
            raise ValueError("Pool is still running")
        for result in () if self._is_terminated else self._unfinished.copy():
            result.wait()
        self._reports.warn_of_doubt()

    def _warn_after_apply(self, has_failed: bool) -> None:
        """Leaves the question to the pool's end, unless the pool is idle and knows of a doubt."""
        if self._reports.group.unreported and all(it.ready() for it in self._unfinished.copy()):
            self._reports.warn_of_doubt(has_failed)

    def _check(self, func: Work | None = None, chunksize: int | None = None) -> None:
        if not self._is_open:
            raise ValueError("Pool not running")
        if isinstance(func, Function):
            raise TypeError("give the options of mesh.function to the pool, and pass __wrapped__")
        if chunksize is not None and chunksize < 1:
            raise ValueError(f"Chunksize must be 1+, not {chunksize}")

    def _new_batches(self) -> Batches:
        return Batches(self._mesh, self._options, self._reports)

    def _imap(self, func: Work, items: Iterable[Any], chunksize: int, is_ordered: bool) -> Results:
        self._check(func, chunksize)
        batches, results = self._new_batches(), Results(is_ordered, self._reports.warn_of_doubt)
        parts = self._submit(batches, func, zip(items), chunksize)
        self._track(AsyncResult(results._finished, results._warn_of_doubt), batches, None, None)
        _start_thread(lambda: results._fill(parts))
        return results

    def _submit(
        self, batches: Batches, func: Work, rows: Iterator[Any], size: int | None, count: int = 0
    ) -> Iterator[Future]:
        """Submits the batches of a map as earlier ones finish, and yields their futures."""
        try:
            wanted = BATCHES_PER_THREAD * count_threads(self._mesh)
            window = threading.Semaphore(max(wanted, MIN_WINDOW))
            while window.acquire():
                chunk = list(islice(rows, size or min(batches.size, count // wanted + 1)))
                if not chunk:
                    return
                if self._is_terminated:
                    raise CancelledError
                part = batches.submit([(func, tuple(row), {}) for row in chunk])
                part.add_done_callback(lambda _: window.release())
                yield part
        except (Exception, SystemExit) as error:  # The caller's iterable may raise anything.
            yield failed(error)

    def _track(
        self, result: AsyncResult, batches: Batches, callback: Callback, error_callback: Callback
    ) -> AsyncResult:
        def finish(future: Future) -> None:
            error = future.exception()
            notify = callback if error is None else error_callback
            try:
                if notify is not None and not self._is_terminated:
                    with self._in_callback:
                        notify(result._value() if error is None else error)
            except Exception:
                logger.exception("a callback of a pool raised an exception")
            finally:
                result._ready.set()
                del self._unfinished[result]

        self._unfinished[result] = batches
        result._future.add_done_callback(finish)
        return result


def _arguments(name: str, given: Iterable[Any]) -> tuple[Any, ...]:
    try:
        items = iter(given)
    except TypeError:
        raise TypeError(
            f"{name} must be a tuple, not {type(given).__name__}; write one argument as (value,)"
        ) from None
    return tuple(items)


def _start_thread(work: Callable[[], None]) -> None:
    """Runs `work` in the caller's context, because decimal and numpy keep their settings there,
    and sending a call warns of those that nodes lack."""
    run = contextvars.copy_context().run
    threading.Thread(target=run, args=[work], name="mesh pool", daemon=True).start()


_POOLS: weakref.WeakSet[Pool] = weakref.WeakSet()


@atexit.register
def _terminate_all() -> None:
    for pool in list(_POOLS):
        pool.terminate()
