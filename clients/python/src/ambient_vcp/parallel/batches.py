# SPDX-License-Identifier: Apache-2.0
"""Runs calls in batches, for joblib's backend and for pools.

A batch only saves time. If it exceeds a limit, or a call changes what later ones would see, its
remaining calls run again with a task each.
"""

from __future__ import annotations

import concurrent.futures
import errno
import functools
import os
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import replace
from typing import Any

from ..base.errors import ApiError, MeshWarning, warn
from ..blocking import Mesh
from ..calls.decoding import expect
from ..functions.habits.random_generators import SentGenerators
from ..functions.remote import is_reusable
from ..functions.seeds import CallSeeds
from ..tasks.answers import TaskFailed
from ..tasks.arguments import SAME_NUMBERS
from ..tasks.submission import refuse_repair
from .compared_batches import ComparedBatches, Comparisons, compare
from .exceptions import recreate
from .extras import Item
from .reports import Reports
from .sending import Batch, BatchSender, Sent
from .timeouts import BatchTimedOut, Timeouts

ASSUMED_THREADS = 8  # if no node is online yet, or the token may not list them
# A batch grows until it reaches one of these.
BATCH_MS, BATCH_BYTES, BATCH_LOG_BYTES, BATCH_CALLS = 500, 16 << 20, 8 << 10, 1000
# A task may fail for these reasons only because it has too many calls.
LIMITS = ("exit_code", "out_of_gas", "out_of_memory", "output_too_large", "timeout", "trap")
LIMIT_ERRNOS = (errno.EMFILE, errno.ENOMEM, errno.ENOSPC)

Future = concurrent.futures.Future[list[Any]]


class Batches:
    """The batches of one loop. `options` are as for BatchSender. With `is_seeded`, each call has a
    seed of its own."""

    def __init__(
        self, mesh: Mesh, options: Mapping[str, Any], reports: Reports, is_seeded: bool
    ) -> None:
        refuse_repair(options)
        options = {**options}
        comparer = mesh._async._environments.comparer.overridden_by(options)
        self.compared = ComparedBatches(comparer, options)
        self.sender = BatchSender(mesh, options, reports.group)
        has_seed = is_seeded or options.get("seed") is not None
        if options.get("reuse") and not has_seed:
            warn(SAME_NUMBERS)
        self._loop = mesh._loop
        self._reports = reports
        self._is_seeded = is_seeded
        self._generators = mesh._async._environments.generators
        # After a timeout, a task with checkpoints may go on from the last one.
        has_checkpoints = options.get("checkpoints") or options.get("checkpoint_gas")
        self._timeouts = None if has_checkpoints else Timeouts(mesh._async._work.waiting)
        self.size = 1  # the best number of calls for the next batch
        # Batches depend on timing, so their tasks and files would differ from run to run.
        has_out = options.get("out") is not None
        self._max_size = 1 if options.get("reuse") or has_seed or has_out else BATCH_CALLS
        # A further task must not add a row to a set, or files to a folder.
        may_add_task = not (is_seeded or has_out or is_reusable(options))
        self.measures_initializer = may_add_task and options.get("initializer") is not None
        self._measurement = attempt(list)
        self._running: set[Future] = set()

    def submit(
        self, chunks: list[list[Item]], seeds: CallSeeds, reports_changes: bool = False
    ) -> list[Future]:
        """Returns a future for the results of each chunk of calls, which also gets any error in
        sending them."""
        batch = functools.partial(
            Batch, generators=self._generators, reports_changes=reports_changes
        )
        # Every call draws from `seeds`, because that also gives the warning of a shared seed.
        seeded = [[(item, next(seeds)) for item in chunk] for chunk in chunks]
        if not self._is_seeded:
            return self._submit(*map(batch, chunks))
        singles = ([batch([item], seed=seed) for item, seed in chunk] for chunk in seeded)
        return [gather(self._submit(*chunk), Future()) for chunk in singles]

    def cancel(self) -> None:
        """Cancels the unfinished batches, and all later ones."""
        self.sender.cancel()
        self.compared.cancel()

    def _submit(self, *batches: Batch, comparisons: Comparisons | None = None) -> list[Future]:
        """Sends batches. Calls that have been sent before keep their `comparisons`."""
        follow = functools.partial(self._follow, comparisons)
        return list(map(follow, batches, self.sender.send([*batches]), strict=False))

    def _follow(
        self, comparisons: Comparisons | None, batch: Batch, sent: Sent | Exception
    ) -> Future:
        has_several = len(batch.items) > 1
        if isinstance(sent, Exception):
            if has_several and isinstance(sent, (ApiError, ValueError)):  # It may be too large.
                return self._submit_each(batch, 0, attempt(list), comparisons)
            return failed(sent)
        try:
            started = self.compared.start(sent) if comparisons is None else comparisons
        except MeshWarning as error:  # The program has turned warnings into errors.
            return failed(error)
        if has_several and self._timeouts is not None:
            self._loop.call_soon(functools.partial(self._timeouts.watch, sent.task._task))
        future = Future()
        self._running.add(future)
        sent.task.add_done_callback(lambda _: self._settle(sent, started, future))
        return future

    def _settle(self, sent: Sent, comparisons: Comparisons, future: Future) -> None:
        parts = [self._finish(sent, comparisons)]
        self._running.discard(future)
        if not self._running:  # The program might end before the advice is given.
            parts.append(self._measurement)
        gather(parts, future)

    def _finish(self, sent: Sent, comparisons: Comparisons) -> Future:
        try:
            results = self._read(sent)
        except Exception as error:
            if len(sent.batch.items) == 1 or not _may_be_a_limit(error):
                return compare(sent, comparisons, [], error) if any(comparisons) else failed(error)
            results = []
        due = comparisons[: len(results)]
        first = compare(sent, due, results) if any(due) else attempt(lambda: results)
        return self._submit_each(sent.batch, len(results), first, comparisons)

    def _submit_each(
        self, batch: Batch, done: int, first: Future, comparisons: Comparisons | None
    ) -> Future:
        """Completes the `first` results of a batch, with a task for each call after `done`."""
        parts = [first]
        if done < len(batch.items):
            self.size, self._max_size = 1, min(self._max_size, len(batch.items) // 2)
        generators = SentGenerators()  # Sending a call again does not repeat its draws.
        for at, item in enumerate(batch.items[done:], done):
            single = replace(batch, items=[item], generators=generators)
            parts += self._submit(single, comparisons=comparisons and comparisons[at : at + 1])
            if parts[-1].done() and parts[-1].exception() is not None:
                break
        return gather(parts, Future())

    def _read(self, sent: Sent) -> list[Any]:
        """Returns the results of the first calls or of all, or raises a call's exception."""
        count = len(sent.batch.items)
        match sent.task.result():
            case (list(results), described, list(shown), *notes):
                task, error = sent.completed, None
                if described is not None:
                    error = recreate(described, sent.calls.sent_classes, task.id)
                usage = task.data["result"]
                # A call may have caught a MemoryError, and have enough memory alone.
                if count > 1 and (usage.get("memory_refused") or _may_be_a_limit(error)):
                    return []
                self._reports.show(task, shown, sent.calls)
                if error is not None:
                    raise error
                sent.calls.warn_of_caught_errors(task)
                if notes:
                    self._reports.warn(sent.batch.name, expect(dict, notes[0]))
                if 0 < len(results) <= count:
                    self._adapt(len(results), sent.size, usage)
                    if self.measures_initializer and self._reports.initializer.add(usage):
                        self._measure_initializer()
                    return results
        raise ValueError(f"the result of task {sent.task.id} is not that of its calls")

    def _measure_initializer(self) -> None:
        [sent] = self.sender.send([Batch([(int, (), {})], SentGenerators())])
        if isinstance(sent, Exception):  # The user's calls must not fail for the sake of advice.
            return

        def compare(_: object) -> None:
            if not sent.task.cancelled() and sent.task.exception() is None:
                self._reports.initializer.compare(sent.completed.data["result"])
            self._measurement.set_result([])

        self._measurement = Future()
        sent.task.add_done_callback(compare)

    def _adapt(self, size: int, sent_bytes: int, result: dict[str, Any]) -> None:
        """Sizes batches by their time on a node, because the rest is the same for any size."""
        growth = min(
            2,
            BATCH_MS / max(result.get("execution_time_ms", 0), 1),
            BATCH_BYTES / (sent_bytes + len(result["output"])),
            BATCH_LOG_BYTES / max(len(result.get("log") or ""), 1),
        )
        self.size = max(1, min(int(size * growth), self._max_size))


def _may_be_a_limit(error: Exception | None) -> bool:
    if isinstance(error, TaskFailed):
        return error.reason in LIMITS
    if isinstance(error, OSError):
        return error.errno in LIMIT_ERRNOS
    return isinstance(error, (MemoryError, BatchTimedOut))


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
