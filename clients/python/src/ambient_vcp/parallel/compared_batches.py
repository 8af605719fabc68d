# SPDX-License-Identifier: Apache-2.0
"""Applies the option `compare` to the calls in batches."""

from __future__ import annotations

import concurrent.futures
import functools
from collections.abc import Mapping, Sequence
from typing import Any

from ..functions.calls import Calls
from ..functions.comparing.compared_calls import ComparedCalls
from ..functions.comparing.comparer import Comparer
from ..functions.comparing.comparison import Comparison, Ending, in_background
from ..functions.reducing import Result
from ..tasks.answers import TaskFailed
from .exceptions import NodeTraceback
from .extras import Item
from .sending import Sent

Comparisons = Sequence[Comparison | None]  # one entry for each call of a batch


class ComparedBatches:
    """The comparisons of one loop. `options` are as for BatchSender."""

    def __init__(self, comparer: Comparer, options: Mapping[str, Any]) -> None:
        self._comparer = comparer
        self._initializer = options.get("initializer"), [*(options.get("initargs") or ())]
        self._of_map: ComparedCalls | None = None
        self._started: set[Comparison] = set()

    def begin_map(self, function: Any, calls: Calls) -> None:
        """Notes the state of a function whose snapshot has just been taken."""
        if self._comparer.wants(function):
            shared = function, self._initializer
            self._of_map = ComparedCalls(self._comparer, calls.remote, calls.definition, shared)

    def start(self, sent: Sent) -> Comparisons:
        """Freezes those calls of a new batch that are among the first of their functions."""
        if not self._comparer.count:
            return ()
        remote, definition = sent.calls.remote, sent.calls.definition
        calls = self._of_map or ComparedCalls(self._comparer, remote, definition)
        comparisons: list[Comparison | None] = []
        earlier: list[Item] = []  # Only calls that the user lets run here may be replayed.
        for item in sent.batch.items:
            run = functools.partial(_run, *self._initializer, [], item[0])
            replay = functools.partial(_run, *self._initializer, earlier, item[0])
            comparisons.append(comparison := calls.start(sent.call, item, run, replay))
            if comparison is not None:
                self._started.add(comparison)
                earlier = [*earlier, item]
        return comparisons if any(comparisons) else ()

    def cancel(self) -> None:
        for comparison in self._started.copy():
            comparison.close()


def compare(
    sent: Sent, comparisons: Comparisons, results: list[Any], error: Exception | None = None
) -> concurrent.futures.Future[list[Any]]:
    """Returns a future for the results of a batch's first calls, or for the error of the whole
    batch. It gets ResultsDiffer instead if a local run ends otherwise."""

    def work() -> list[Any]:
        try:
            if error is not None:
                _compare_error(sent, comparisons, error)
                raise error
            for at, (comparison, result) in enumerate(zip(comparisons, results, strict=True)):
                if comparison is not None:
                    comparison.check(sent.completed, Ending(result), follows_others=at > 0)
                    if comparison.is_closed:  # Its loop was cancelled before the verdict.
                        raise concurrent.futures.CancelledError
            return results
        finally:
            for comparison in filter(None, comparisons):
                comparison.close()

    return in_background(work)


def _compare_error(sent: Sent, comparisons: Comparisons, error: Exception) -> None:
    """A node does not say which call of a batch has raised, so the first local one stands in."""
    chosen = [it for it in comparisons if it is not None]
    if isinstance(error, TaskFailed) and error.task.status == "failed":
        chosen[0].skip(f"its task failed with {error.reason}")
    if not isinstance(error.__cause__, NodeTraceback):
        return
    # The error itself has the nearest class that is safe to create here.
    _, name = sent.task.result()[1]["classes"][0]
    there = Ending(None, str(name).rpartition(".")[2], error)
    for at, comparison in enumerate(comparisons):
        if comparison is None or (here := comparison.local(sent.completed)) is None:
            return  # This call may be the one.
        if here.raised or comparison is comparisons[-1]:
            comparison.check(sent.completed, there, follows_others=at > 0)
            return


def _run(
    initializer: Any,
    initargs: list[Any],
    earlier: list[Item],
    function: Any,
    /,
    *args: Any,
    **keywords: Any,
) -> Any:
    if initializer is not None:
        initializer(*initargs)
    for other, its_args, its_keywords in earlier:
        _run(None, [], [], other, *its_args, **its_keywords)
    # `sklearn_calls.portable` has left these for a node to create.
    if isinstance(filters := getattr(function, "warning_filters", None), Result):
        function.warning_filters = filters.recipe[0](*filters.recipe[1])
    return function(*args, **keywords)
