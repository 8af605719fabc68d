# SPDX-License-Identifier: Apache-2.0
"""The mesh with the methods of `multiprocessing.Pool`."""

from __future__ import annotations

import atexit
import contextvars
import sys
import threading
import weakref
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from concurrent.futures import CancelledError
from itertools import islice
from typing import Any

from ..base.errors import logger, warn_of_difference
from ..blocking import Function, Mesh
from ..functions.seeds import CallSeeds, Seeds
from ..tasks.files import repeatable
from .batches import Batches, Future, count_threads, default_mesh, failed, gather
from .changes import State
from .extras import Item
from .pool_results import AsyncResult, Results
from .reports import Reports
from .snapshot import Rows

MIN_WINDOW = 32  # the unfinished batches of one map, on a small mesh
BATCHES_PER_THREAD = 4
BATCHES_PER_REQUEST = 8


Work = Callable[..., Any]
Callback = Callable[[Any], object] | None


class Pool:
    """A `multiprocessing.Pool` whose calls run on nodes.

    `mesh` defaults to `Mesh()`, and `options` are those of `mesh.function`. The pool uses the whole
    mesh, whatever `processes` or `max_workers` is. Each task is a new worker, which runs the
    initializer first. `seed_per_call=42` gives each call its own repeatable random numbers, and
    `stdout=True` brings what calls print to standard output.
    """

    def __init__(
        self,
        processes: int | None = None,
        initializer: Work | None = None,
        initargs: Iterable[Any] = (),
        maxtasksperchild: int | None = None,
        *,
        mesh: Mesh | None = None,
        max_workers: int | None = None,
        **options: Any,
    ) -> None:
        if any(it is not None and it < 1 for it in (processes, max_workers)):
            raise ValueError("Number of processes must be at least 1")
        if options.get("files") is not None:
            options["files"] = repeatable(options["files"])
        self._seeds = Seeds(options)
        self._mesh = mesh or default_mesh()
        options["compare"] = self._mesh._async._environments.comparer.overridden_by(options)
        initargs = _arguments("initargs", initargs)
        self._options = {**options, "initializer": initializer, "initargs": initargs}
        self._initargs = State(initargs)
        self._reports = Reports(self._mesh, "the pool", "chunksize")
        self._is_open = True
        self._is_terminated = False
        self._in_callback = threading.RLock()
        self._unfinished: dict[AsyncResult[Any], Batches] = {}
        self._applied = self._new_batches()
        self._applied.measures_initializer = False  # Single calls have no chunksize.
        _POOLS.add(self)

    def __enter__(self) -> Pool:
        self._check()
        return self

    def __exit__(self, *error: object) -> None:
        self._cancel()
        self._reports.warn_of_doubt(is_abandoned=any(error))

    def apply[T](
        self,
        func: Callable[..., T],
        args: Iterable[Any] = (),
        kwds: Mapping[str, Any] | None = None,
    ) -> T:
        """Returns `func(*args, **kwds)`."""
        return self.apply_async(func, args, kwds).get()

    def apply_async[T](
        self,
        func: Callable[..., T],
        args: Iterable[Any] = (),
        kwds: Mapping[str, Any] | None = None,
        callback: Callback = None,
        error_callback: Callback = None,
    ) -> AsyncResult[T]:
        """Starts `apply` without waiting for its result."""
        self._check(func)
        item = func, _arguments("args", args), dict(kwds or {})
        [future] = self._applied.submit([[item]], self._seeds.start_job())
        unread = self._reports.unread
        result: AsyncResult[T] = AsyncResult(future, self._warn_after_apply, unread, is_single=True)
        return self._track(result, self._applied, callback, error_callback)

    def map[S, T](
        self, func: Callable[[S], T], iterable: Iterable[S], chunksize: int | None = None
    ) -> list[T]:
        """Returns `func(item)` for each item. By default, short calls share tasks."""
        return self.starmap(func, zip(iterable), chunksize)

    def map_async[S, T](
        self,
        func: Callable[[S], T],
        iterable: Iterable[S],
        chunksize: int | None = None,
        callback: Callback = None,
        error_callback: Callback = None,
    ) -> AsyncResult[list[T]]:
        """Starts `map` without waiting for its results."""
        return self.starmap_async(func, zip(iterable), chunksize, callback, error_callback)

    def starmap[T](
        self,
        func: Callable[..., T],
        iterable: Iterable[Iterable[Any]],
        chunksize: int | None = None,
    ) -> list[T]:
        """Returns `func(*item)` for each item."""
        result = self._start_map(func, iterable, chunksize, None, None, waits=True)
        try:
            return list(result.get())
        except KeyboardInterrupt:
            if batches := self._unfinished.get(result):
                batches.cancel()
            raise

    def starmap_async[T](
        self,
        func: Callable[..., T],
        iterable: Iterable[Iterable[Any]],
        chunksize: int | None = None,
        callback: Callback = None,
        error_callback: Callback = None,
    ) -> AsyncResult[list[T]]:
        """Starts `starmap` without waiting for its results."""
        return self._start_map(func, iterable, chunksize, callback, error_callback, waits=False)

    def _start_map[T](
        self,
        func: Callable[..., T],
        iterable: Iterable[Iterable[Any]],
        chunksize: int | None,
        callback: Callback,
        error_callback: Callback,
        waits: bool,
    ) -> AsyncResult[list[T]]:
        self._check(func, chunksize)
        rows: list[Any] = list(iterable)
        whole = Future()
        if not waits:  # The caller may change a row, too.
            rows = [tuple(it) if isinstance(it, Collection) else it for it in rows]
        is_table = set(map(type, rows)) <= {list, tuple}  # Other rows may be readable only once.
        batches = self._batches_for(func, rows if is_table else (), waits)
        seeds = self._seeds.start_job()

        def feed() -> None:
            parts: list[Future] = []
            has_failed = threading.Event()
            for part in self._submit(batches, _calls(func, rows), seeds, chunksize, len(rows)):
                parts.append(part)
                part.add_done_callback(lambda it: has_failed.set() if it.exception() else None)
                if has_failed.is_set():
                    break
            gather(parts, whole)

        whole.add_done_callback(lambda _: batches.cancel())  # After an error, the rest is useless.
        result = self._track(self._result_of(whole), batches, callback, error_callback)
        _start_thread(feed)
        return result

    def imap[S, T](
        self, func: Callable[[S], T], iterable: Iterable[S], chunksize: int = 1
    ) -> Results[T]:
        """Yields `func(item)` for each item, in order."""
        return self._imap(func, iterable, chunksize, is_ordered=True)

    def imap_unordered[S, T](
        self, func: Callable[[S], T], iterable: Iterable[S], chunksize: int = 1
    ) -> Results[T]:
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
        if func is not None and self._initargs.has_changed():
            warn_of_difference(
                "initargs have changed since the pool was created. Unlike local workers, nodes get "
                "the new values; give the pool a copy"
            )

    def _new_batches(self) -> Batches:
        return Batches(self._mesh, self._options, self._reports, self._seeds.are_per_call)

    def _batches_for(self, func: Work, rows: Rows, waits: bool) -> Batches:
        """Fixes a map's function now, because another thread sends its calls later."""
        batches = self._new_batches()
        if calls := batches.sender.take_snapshot(func, rows, waits):
            batches.compared.begin_map(func, calls)
        return batches

    def _result_of(self, whole: Future) -> AsyncResult[Any]:
        return AsyncResult(whole, self._reports.warn_of_doubt, self._reports.unread)

    def _imap(self, func: Work, items: Iterable[Any], size: int, is_ordered: bool) -> Results[Any]:
        self._check(func, size)
        count = len(items[: sys.maxsize]) if isinstance(items, (list, tuple, range)) else 0
        rows = list(zip(items)) if isinstance(items, (list, tuple)) else []
        batches = self._batches_for(func, rows, waits=False)
        calls = _calls(func, zip(items))
        parts = self._submit(batches, calls, self._seeds.start_job(), size, count)
        results = Results[Any](is_ordered, self._reports.warn_of_doubt, self._reports.unread)
        results._finished.add_done_callback(lambda _: batches.cancel())  # This frees the snapshot.
        self._track(self._result_of(results._finished), batches, None, None)
        _start_thread(lambda: results._fill(parts))
        return results

    def _submit(
        self,
        batches: Batches,
        items: Iterator[Item],
        seeds: CallSeeds,
        size: int | None,
        count: int,
    ) -> Iterator[Future]:
        """Submits the batches of a map as earlier ones finish, and yields their futures. `count` is
        the number of items, or 0 if reading the next one might block."""
        together = BATCHES_PER_REQUEST if size and count else 1
        try:
            wanted = BATCHES_PER_THREAD * count_threads(self._mesh)
            window = threading.Semaphore(max(wanted, MIN_WINDOW))
            while all(window.acquire() for _ in range(together)):
                length = size or min(batches.size, count // wanted + 1)
                chunks = [it for _ in range(together) if (it := list(islice(items, length)))]
                if not chunks:
                    return
                if self._is_terminated:
                    raise CancelledError
                for part in batches.submit(chunks, seeds):
                    part.add_done_callback(lambda _: window.release())
                    yield part
        except (Exception, SystemExit) as error:  # The caller's iterable may raise anything.
            yield failed(error)

    def _track[T](
        self, result: AsyncResult[T], batches: Batches, callback: Callback, error_callback: Callback
    ) -> AsyncResult[T]:
        waiting = [result]  # A future keeps its callbacks, which must not keep a dropped result.

        def finish(future: Future) -> None:
            result, error = waiting.pop(), future.exception()
            if error_callback is None:
                result._outcome.record(error)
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


def _calls(func: Work, rows: Iterable[Iterable[Any]]) -> Iterator[Item]:
    return ((func, tuple(row), {}) for row in rows)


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
