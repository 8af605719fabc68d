# SPDX-License-Identifier: Apache-2.0
"""Encodes batches of calls, and submits a task for each."""

from __future__ import annotations

import dataclasses
import functools
import threading
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import CancelledError
from contextlib import suppress
from typing import Any

from ..base.errors import ApiError, MeshError, warn_of_difference
from ..blocking import Mesh, Task
from ..blocking.call_series import CallSeries
from ..functions.calls import Calls
from ..functions.definition import Call
from ..functions.habits.random_generators import SentGenerators
from ..functions.layer import Layer
from ..functions.reducing import Extended
from ..functions.remote import is_reusable
from ..functions.riders import returned_errors
from ..functions.riders.batch import run as run_batch
from ..tasks.answers import TaskInfo
from ..tasks.files import repeatable
from ..tasks.task_group import TaskGroup
from ..tasks.titles import title_of
from .exceptions import recreate_value
from .extras import Item, add_worker, replace_joblib
from .snapshot import Rows, Snapshot


@dataclasses.dataclass(frozen=True)
class Batch:
    items: list[Item]
    generators: SentGenerators  # those that earlier calls have got
    reports_changes: bool = False
    seed: int | None = None

    @property
    def name(self) -> str:
        return _name_of(self.items[0][0])


@dataclasses.dataclass(frozen=True)
class Prepared:
    batch: Batch
    series: CallSeries
    call: Call
    content: bytes
    replaces_joblib: bool


@dataclasses.dataclass(frozen=True)
class Sent:
    batch: Batch
    calls: Calls
    call: Call
    size: int  # in bytes
    task: Task[Any]

    @property
    def completed(self) -> TaskInfo:
        assert self.task._task._completed is not None
        return self.task._task._completed


class _Unsuitable(Exception):
    """A batch must be encoded in another way."""


class BatchSender:
    """Sends the batches of one loop. `options` are those of `mesh.function`, `initializer` and
    `initargs`."""

    def __init__(self, mesh: Mesh, options: Mapping[str, Any], group: TaskGroup) -> None:
        own = {**options, "exact": True, "compare": 0}  # Batches compares the calls inside.
        own.update((name, it.copy()) for name, it in options.items() if type(it) is dict)
        self._initializer = own.pop("initializer", None)
        initargs = tuple(own.pop("initargs", None) or ())
        self._first: list[Item] = []
        if self._initializer is not None:
            if not callable(self._initializer):
                raise TypeError("initializer must be a callable")
            self._first.append((self._initializer, initargs, {}))
        if own.get("files") is not None:
            own["files"] = repeatable(own["files"])
        self._remote = mesh.function(**own)
        self._is_reusable = is_reusable(own)
        self._group = group
        self._series: dict[str | Snapshot, CallSeries] = {}
        self._snapshot: Snapshot | None = None
        self._snapshot_error: Exception | None = None
        self._sending = threading.RLock()
        self._is_cancelled = self._lacks_joblib = False

    def take_snapshot(self, function: Any, rows: Rows, waits: bool) -> Calls | None:
        """Fixes the function of all batches as it is now. If that fails, each gets the error."""
        try:
            series = self._new_series(function)
            self._snapshot = Snapshot(series.calls.definition, function, self._first, rows, waits)
            self._series[self._snapshot] = series
        except Exception as error:
            self._snapshot_error = error
            return None
        return series.calls

    def send(self, batches: list[Batch]) -> Sequence[Sent | Exception]:
        """Returns the task or the error of each batch. They share one request if possible."""
        with self._sending:
            outcomes = list(map(self._try_to_prepare, batches))
            ready = [it for it in outcomes if isinstance(it, Prepared)]
            are_alike = len(ready) == len(batches) and len({it.series for it in ready}) == 1
            # A refusal cancels the whole request, which would leave those tasks in their set.
            if are_alike and len(ready) > 1 and not self._is_reusable:
                with suppress(Exception):  # Single requests show to which batch it belongs.
                    return _submit(ready)
            return [self._submit_alone(it) if isinstance(it, Prepared) else it for it in outcomes]

    def cancel(self) -> None:
        """Cancels the unfinished batches and all later ones, and frees the snapshot."""
        self._is_cancelled = True
        with self._sending:
            started, self._series, self._snapshot = self._series, {}, None
        for series in started.values():
            series.cancel()

    def _submit_alone(self, prepared: Prepared) -> Sent | Exception:
        try:
            return CancelledError() if self._is_cancelled else _submit([prepared])[0]
        except Exception as error:
            may_lack = isinstance(error, (TypeError, MeshError)) and not isinstance(error, ApiError)
            if prepared.replaces_joblib or not (may_lack and "joblib" in prepared.call.required):
                return error
        self._lacks_joblib = True
        return self.send([dataclasses.replace(prepared.batch, generators=SentGenerators())])[0]

    def _try_to_prepare(self, batch: Batch) -> Prepared | Exception:
        if self._is_cancelled:
            return CancelledError()
        try:
            prepared = self._snapshot_error or self._prepare(batch)
            self._warn_of_changes(batch)  # Any earlier, it would miss those during the encoding.
        except Exception as error:
            return error
        return prepared

    def _warn_of_changes(self, batch: Batch) -> None:
        changes = self._snapshot and self._snapshot.changes
        if changes and (what := changes.find(it for _, args, _ in batch.items for it in args)):
            warn_of_difference(
                f"{what} changed before the map of {batch.name} had sent all its calls, so some "
                "get the later content; give each map its own copy, or wait for its results first"
            )

    def _prepare(self, batch: Batch) -> Prepared:
        """Chooses between a reference to the snapshot and a copy of the function."""
        if (snapshot := self._snapshot) is None:
            return self._with_copy(batch)
        if not self._is_reusable:
            with suppress(_Unsuitable):
                return self._with_reference(batch, snapshot, snapshot.is_apart_from)
        # A variable may have become unsendable, or another thread may be changing its size.
        with suppress(_Unsuitable, TypeError, RuntimeError, ValueError):
            return self._with_copy(batch, snapshot.freeze_variables, snapshot.is_copied_in)
        return self._with_reference(batch, snapshot, lambda layer: True)

    def _with_copy(
        self,
        batch: Batch,
        begin: Callable[[Layer], None] = lambda layer: None,
        suits: Callable[[Layer], bool] = lambda layer: True,
    ) -> Prepared:
        function = batch.items[0][0]
        key = batch.name if self._is_reusable else f"{batch.name} {title_of(function)}"
        if key not in self._series:
            self._series[key] = self._new_series(function)
        extend = functools.partial(self._extend, batch, [], suits)
        calls = Extended(self._first + batch.items, extend, begin)
        return self._encode(self._series[key], batch, calls, batch.generators)

    def _with_reference(
        self, batch: Batch, snapshot: Snapshot, suits: Callable[[Layer], bool]
    ) -> Prepared:
        extend = functools.partial(self._extend, batch, snapshot.shared, suits)
        calls = Extended(snapshot.referring(batch.items), extend, snapshot.continue_in)
        generators = batch.generators.with_frozen(snapshot.generator_states)
        return self._encode(self._series[snapshot], batch, calls, generators)

    def _encode(
        self, series: CallSeries, batch: Batch, calls: Extended, generators: SentGenerators
    ) -> Prepared:
        series.calls.definition._sent_generators = generators
        called = [it for it, _, _ in self._first + batch.items]
        call, content = series.prepare(calls, called, batch.seed)
        return Prepared(batch, series, call, content, self._lacks_joblib)

    def _extend(
        self, batch: Batch, shared: list[Any], suits: Callable[[Layer], bool], layer: Layer
    ) -> None:
        def check() -> None:
            if not suits(layer):
                raise _Unsuitable  # This comes before the layer's warnings are given.

        add_worker(layer, batch.items, self._initializer, batch.reports_changes, shared)
        if self._lacks_joblib:
            replace_joblib(layer)
        layer.at_last(check)

    def _new_series(self, called: Any) -> CallSeries:
        """Returns calls that run batches. Messages name them after the user's function."""
        run = functools.partial(run_batch)
        vars(run)["__name__"] = _name_of(called)
        function = self._remote(run)
        remote = function._remote
        remote.terms = dataclasses.replace(remote.terms, stores_large_values=True)
        series = CallSeries(function, self._group)
        series.calls.are_batches = True
        series.calls.title = title_of(called)
        sent = series.calls.definition._context.returnable
        sent[returned_errors.TAG] = lambda described: recreate_value(described, [*sent.values()])
        return series


def _submit(prepared: list[Prepared]) -> list[Sent]:
    tasks = prepared[0].series.submit([(it.call, it.content) for it in prepared])
    return [
        Sent(it.batch, it.series.calls, it.call, len(it.content) + it.call.file_bytes, task)
        for it, task in zip(prepared, tasks, strict=True)
    ]


def _name_of(function: Any) -> str:
    return getattr(function, "__name__", "the function")
