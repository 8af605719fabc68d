# SPDX-License-Identifier: Apache-2.0
"""Runs calls in batches, for joblib's backend and for pools.

A batch only saves time. If it exceeds a limit, or a call changes what later ones would see, its
remaining calls run again with a task each.
"""

from __future__ import annotations

import concurrent.futures
import dataclasses
import errno
import functools
import os
import threading
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any

from ..base.errors import ApiError, MeshError, warn
from ..blocking import Mesh, Task
from ..blocking.call_series import CallSeries
from ..calls.decoding import expect
from ..functions import Calls
from ..functions.habits.random_generators import SentGenerators
from ..functions.layer import Layer
from ..functions.reducing import Extended
from ..functions.riders import batch
from ..tasks.answers import TaskFailed
from ..tasks.arguments import SAME_NUMBERS
from ..tasks.files import repeatable
from ..tasks.submission import refuse_repair
from .exceptions import recreate
from .extras import Item, add_worker, replace_joblib
from .reports import Reports

ASSUMED_THREADS = 8  # if no node is online yet, or the token may not list them
# A batch grows until it reaches one of these.
BATCH_MS, BATCH_BYTES, BATCH_LOG_BYTES, BATCH_CALLS = 500, 16 << 20, 8 << 10, 1000
# A task may fail for these reasons only because it has too many calls.
LIMITS = ("exit_code", "out_of_gas", "out_of_memory", "output_too_large", "timeout", "trap")
LIMIT_ERRNOS = (errno.EMFILE, errno.ENOMEM, errno.ENOSPC)

Future = concurrent.futures.Future[list[Any]]


@dataclasses.dataclass(frozen=True)
class _Sent:
    items: list[Item]
    reports_changes: bool
    calls: Calls
    size: int  # in bytes
    task: Task[Any]


class Batches:
    """The batches of one loop. `options` are those of `mesh.function`, `initializer` and
    `initargs`."""

    def __init__(self, mesh: Mesh, options: Mapping[str, Any], reports: Reports) -> None:
        refuse_repair(options)
        own = {**options, "exact": True}
        own.update((name, it.copy()) for name, it in options.items() if type(it) is dict)
        self._initializer = own.pop("initializer", None)
        self._initargs = tuple(own.pop("initargs", None) or ())
        if self._initializer is not None and not callable(self._initializer):
            raise TypeError("initializer must be a callable")
        if own.get("reuse") and own.get("seed") is None:
            warn(SAME_NUMBERS)
        if own.get("files") is not None:
            own["files"] = repeatable(own["files"])
        self._remote = mesh.function(**own)
        self._reports = reports
        self._series: dict[str, CallSeries] = {}
        self._generators = mesh._async._environments.generators
        self._sending = threading.RLock()
        self._is_cancelled = self._lacks_joblib = False
        self.size = 1  # the best number of calls for the next batch
        # Batches depend on timing, so their tasks and files would differ from run to run.
        is_single = own.get("reuse") or own.get("seed") is not None or own.get("out") is not None
        self._max_size = 1 if is_single else BATCH_CALLS

    def submit(
        self,
        items: list[Item],
        reports_changes: bool = False,
        generators: SentGenerators | None = None,
    ) -> Future:
        """Returns the future of the calls' results, which also gets any error in sending them."""
        try:
            with self._sending:
                sent = self._send(items, reports_changes, generators or self._generators)
        except Exception as error:
            if len(items) > 1 and isinstance(error, (ApiError, ValueError)):  # It may be too large.
                return self._submit_each(items, reports_changes, [])
            return failed(error)
        future = Future()
        sent.task.add_done_callback(lambda _: gather([self._finish(sent)], future))
        return future

    def cancel(self) -> None:
        """Cancels the unfinished batches, and all later ones."""
        self._is_cancelled = True
        with self._sending:
            started = list(self._series.values())
        for series in started:
            series.cancel()

    def _send(self, items: list[Item], reports_changes: bool, generators: SentGenerators) -> _Sent:
        def extend(layer: Layer) -> None:
            add_worker(layer, items, self._initializer, reports_changes)
            if self._lacks_joblib:
                replace_joblib(layer)

        if self._is_cancelled:
            raise concurrent.futures.CancelledError
        series = self._series_for(_name(items))
        calls = series.calls
        calls._definition._sent_generators = generators
        first: list[Item] = []
        if self._initializer is not None:
            first.append((self._initializer, self._initargs, {}))
        called = [it for it, _, _ in first + items]
        call, content = calls.prepare((Extended(first + items, extend),), called)
        try:
            task = series.submit(call, content)
        except (TypeError, MeshError) as error:
            is_missing = "joblib" in call.required and not isinstance(error, ApiError)
            if self._lacks_joblib or not is_missing:
                raise
            self._lacks_joblib = True
            return self._send(items, reports_changes, SentGenerators())
        return _Sent(items, reports_changes, calls, len(content) + call.file_bytes, task)

    def _finish(self, sent: _Sent) -> Future:
        try:
            results = self._read(sent)
        except Exception as error:
            if len(sent.items) == 1 or not _may_be_a_limit(error):
                return failed(error)
            results = []
        return self._submit_each(sent.items, sent.reports_changes, results)

    def _submit_each(self, items: list[Item], reports_changes: bool, results: list[Any]) -> Future:
        """Completes the results of a batch, with a task for each call that has none."""
        parts = [attempt(lambda: results)]
        if len(results) < len(items):
            self.size, self._max_size = 1, min(self._max_size, len(items) // 2)
        generators = SentGenerators()  # Sending a call again does not repeat its draws.
        for item in items[len(results) :]:
            parts.append(self.submit([item], reports_changes, generators))
            if parts[-1].done() and parts[-1].exception() is not None:
                break
        return gather(parts, Future())

    def _read(self, sent: _Sent) -> list[Any]:
        """Returns the results of the first calls or of all, or raises a call's exception."""
        task: Any = sent.task
        match task.result():
            case (list(results), error, list(shown), *notes):
                completed = task._task._completed
                if len(sent.items) > 1 and completed.data["result"].get("memory_refused"):
                    return []  # A call may have caught the error, and have enough memory alone.
                self._reports.show(completed, shown, sent.calls)
                if error is not None:
                    raise recreate(error, sent.calls.sent_classes, task.id)
                sent.calls.warn_of_caught_errors(completed)
                if notes:
                    self._reports.warn(_name(sent.items), expect(dict, notes[0]))
                if 0 < len(results) <= len(sent.items):
                    self._adapt(len(results), sent.size, completed.data["result"])
                    return results
        raise ValueError(f"the result of task {task.id} is not that of its calls")

    def _adapt(self, size: int, sent_bytes: int, result: dict[str, Any]) -> None:
        """Sizes batches by their time on a node, because the rest is the same for any size."""
        growth = min(
            2,
            BATCH_MS / max(result.get("execution_time_ms", 0), 1),
            BATCH_BYTES / (sent_bytes + len(result["output"])),
            BATCH_LOG_BYTES / max(len(result.get("log") or ""), 1),
        )
        self.size = max(1, min(int(size * growth), self._max_size))

    def _series_for(self, name: str) -> CallSeries:
        """Returns the calls that run batches. Messages name them after the user's function."""
        if name not in self._series:
            run = functools.partial(batch.run)
            vars(run)["__name__"] = name
            function = self._remote(run)
            inner = function._function
            inner._terms = dataclasses.replace(inner._terms, stores_large_values=True)
            self._series[name] = CallSeries(function, self._reports.group)
            self._series[name].calls.are_batches = True
        return self._series[name]


def _name(items: list[Item]) -> str:
    return getattr(items[0][0], "__name__", "the function")


def _may_be_a_limit(error: Exception) -> bool:
    if isinstance(error, TaskFailed):
        return error.reason in LIMITS
    if isinstance(error, OSError):
        return error.errno in LIMIT_ERRNOS
    return isinstance(error, MemoryError)


def failed(error: BaseException) -> Future:
    future = Future()
    future.set_exception(error)
    return future


def attempt(work: Callable[[], list[Any]]) -> Future:
    """Runs `work` here, and returns its outcome as a future."""
    future = Future()
    try:
        future.set_result(work())
    except Exception as error:
        future.set_exception(error)
    return future


def gather(parts: list[Future], whole: Future) -> Future:
    """Gives `whole` the results of all parts in order, or the first error, and returns it."""
    waiting = set(parts)

    def collect(part: Future) -> None:
        with suppress(concurrent.futures.InvalidStateError):  # Another part has settled it.
            if (error := part.exception()) is not None:
                whole.set_exception(error)
                return
            waiting.discard(part)
            if not waiting:
                whole.set_result([result for each in parts for result in each.result()])

    if not parts:
        whole.set_result([])
    for part in parts:
        part.add_done_callback(collect)
    return whole


def count_threads(mesh: Mesh) -> int:
    try:
        nodes = [node.data for node in mesh.nodes(status="online")]
    except ApiError:
        nodes = []
    return sum(it.get("threads") or it["slots"] for it in nodes) or ASSUMED_THREADS


def default_mesh() -> Mesh:
    """Returns one mesh for all loops and pools, because joblib never closes a backend."""
    settings = frozenset(it for it in os.environ.items() if it[0].startswith("VCP_"))
    return _mesh_for(os.getpid(), settings)


@functools.cache
def _mesh_for(process: int, settings: frozenset[tuple[str, str]]) -> Mesh:
    return Mesh()
