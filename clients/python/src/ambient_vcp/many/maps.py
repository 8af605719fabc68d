# SPDX-License-Identifier: Apache-2.0
"""Feeds a map from its input, in the thread that iterates over the results."""

from __future__ import annotations

import inspect
import time
from collections.abc import AsyncGenerator, Callable, Coroutine, Iterable, Iterator, Sequence, Sized
from dataclasses import dataclass
from typing import Any

from ..base.errors import warn
from ..base.progress import Progress, length
from ..tasks.answers import TaskInfo
from ..tasks.replicates import EqualReplicates
from ..tasks.submission import Input
from ..tasks.uploads.content import Content
from ..tasks.work import Repair, Stream, Work
from .items import Prefetched, name_item, shown
from .window import Finish, Window

# An input that is not a collection may be slow or endless. It is read for this long before
# finished results get their turn.
READING_SECONDS = 0.1

Row = tuple[Any, ...]  # an item from each iterable
Prepare = Callable[[Row], tuple[Any, Input]]  # returns a submission and its input


@dataclass(frozen=True)
class Plan[T]:
    """The description of a map."""

    columns: Sequence[Any]  # the caller's iterables
    rows: Callable[..., Iterator[Row]]  # combines the columns, which it gets as arguments
    preparer: Callable[[], Coroutine[Any, Any, Prepare]]  # uploads the data that all tasks share
    read: Callable[[TaskInfo], T]
    progress: bool | None
    return_exceptions: bool
    # Turns a batch of what `Prepare` returned into submissions, if that needs the event loop.
    finish: Finish | None = None
    repair: Repair | None = None
    compares_replicates: bool = False

    def window(self, work: Work) -> Window[T]:
        progress = Progress(length(self.columns), self.progress)
        replicates = EqualReplicates() if self.compares_replicates else None
        return Window(
            work, self.finish, self.read, progress, self.return_exceptions, self.repair, replicates
        )


class Map[T](Stream[T]):
    """The results of a map, in order. Nothing is submitted until the first one is requested."""

    def __init__(self, work: Work, plan: Plan[T]) -> None:
        super().__init__(_groups(work, plan))
        self.work = work
        self.plan = plan


def accepts(function: Any, positional: int, keyword: str) -> bool:
    """Returns whether a function is known to take a keyword after that many other arguments."""
    try:
        signature = inspect.signature(function, follow_wrapped=False)
        signature.bind_partial(*[None] * positional, **{keyword: None})
    except (TypeError, ValueError):
        return False
    return True


def take_return_exceptions(function: Any, positional: int, keywords: dict[str, Any]) -> bool:
    """Removes the option `return_exceptions` from the keyword arguments of a map, and returns it.
    Leaves it to a function that accepts it, as release 0.2.0 did."""
    if "return_exceptions" not in keywords:
        return False
    if not accepts(function, positional, "return_exceptions"):
        return bool(keywords.pop("return_exceptions"))
    warn(
        f"{getattr(function, '__name__', 'the function')} accepts `return_exceptions`, so map "
        "passes it on and still raises the first failure; use submit to collect failures"
    )
    return False


class Reader:
    """Moves the items of a map's input into its window."""

    def __init__(
        self, plan: Plan[Any], columns: Sequence[Any], prepare: Prepare, window: Window[Any]
    ) -> None:
        self.is_lazy = not all(isinstance(each, Sized) for each in columns if each is not None)
        self._rows = enumerate(plan.rows(*columns))
        self._prepare = prepare
        self._window = window
        self._has_ended = False

    def turn(self) -> Iterable[None]:
        """Yields as long as reading another item is better than waiting for a result."""
        end = time.monotonic() + READING_SECONDS
        while not self._has_ended and self._window.has_room:
            yield
            if self.is_lazy and self._window.has_result and time.monotonic() > end:
                return

    def read(self) -> bool:
        """Reads an item. Returns whether it should be sent without waiting for the next one."""
        if (item := next(self._rows, None)) is None:
            self._has_ended = True
            return False
        index, row = item
        try:
            body, input = self._prepare(row)
            # The input's producer may close or overwrite a file once it is asked for the next one.
            is_constant = input is None or isinstance(input, (bytes, str))
            submission = body, input if is_constant else Content.of(input)
        except Exception as error:
            name_item(error, index, shown(row))
            raise
        return self._window.add(submission, shown(row)) and self.is_lazy


async def _groups[T](work: Work, plan: Plan[T]) -> AsyncGenerator[Sequence[T]]:
    prepare = await plan.preparer()
    window = plan.window(work)
    try:
        columns = [Prefetched.if_needed(column) for column in plan.columns]
        awaited = [column for column in columns if isinstance(column, Prefetched)]
        reader = Reader(plan, columns, prepare, window)
        flush_at = 0.0
        while True:
            for _ in reader.turn():
                for column in awaited:
                    await column.fetch()
                if reader.read():
                    window.send()
                # A plain generator blocks the event loop, so nothing is sent unless this waits.
                if window.needs_flush or (reader.is_lazy and time.monotonic() > flush_at):
                    await window.flush()
                    flush_at = time.monotonic() + READING_SECONDS
            if not (group := await window.take()):
                return
            yield group
    finally:
        await window.close()
