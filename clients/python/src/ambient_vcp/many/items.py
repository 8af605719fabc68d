# SPDX-License-Identifier: Apache-2.0
"""Reads the items of a map from its iterables, and names them in errors."""

from __future__ import annotations

import numbers
import os
import reprlib
from collections.abc import AsyncIterable, Iterable, Iterator
from typing import Any

from ..base.errors import MeshError
from ..tasks.answers import TaskFailed

SHOWN = (str, bytes, numbers.Number, os.PathLike, type(None))


class Prefetched(Iterator[Any]):
    """An asynchronous iterable as a plain iterator. `fetch` must precede each `next`."""

    def __init__(self, source: AsyncIterable[Any]) -> None:
        self._source = aiter(source)
        self._fetched: list[Any] = []

    @staticmethod
    def if_needed(column: Any) -> Any:
        is_async = isinstance(column, AsyncIterable) and not isinstance(column, Iterable)
        return Prefetched(column) if is_async else column

    async def fetch(self) -> None:
        try:
            self._fetched = [await anext(self._source)]
        except StopAsyncIteration:
            self._fetched = []

    def __next__(self) -> Any:
        if not self._fetched:
            raise StopIteration
        return self._fetched.pop()


class _ShortRepr(reprlib.Repr):
    """A short `repr` that is cheap enough for every item, including arrays and data frames."""

    def __init__(self) -> None:
        super().__init__()
        self.maxlevel = 2
        self.maxstring = self.maxother = 80

    def repr1(self, value: Any, level: int) -> str:
        if isinstance(value, bytes):
            value = value[: self.maxother]
        elif isinstance(value, int) and value.bit_length() > 1000:
            return "<int>"
        return super().repr1(value, level)

    def repr_instance(self, value: Any, level: int) -> str:
        if isinstance(value, SHOWN):
            return super().repr_instance(value, level)
        return f"<{type(value).__name__}>"


_SHORT = _ShortRepr()


def shown(values: Iterable[Any]) -> str:
    """Returns a short description of an item's values, which need not be kept in memory then."""
    return ", ".join(map(_SHORT.repr, values))


def name_item(error: BaseException, index: int, values: str) -> None:
    """Adds to an error which item of a map caused it."""
    item = f"item {index} of the map: {values}"
    if isinstance(error, MeshError):
        error.index = index
    if isinstance(error, TaskFailed):
        error._mention(item)
    else:
        # Unlike `add_note`, this also works for a frozen dataclass.
        vars(error).setdefault("__notes__", []).append(item)
