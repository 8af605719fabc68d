# SPDX-License-Identifier: Apache-2.0
"""Parses the arguments and inputs of one or more tasks."""

from __future__ import annotations

import operator
import os
from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from itertools import count, cycle, repeat
from pathlib import Path
from typing import Any

from ..base.errors import warn

TEXTS = (str, bytes, bytearray, memoryview)  # Python iterates over them, but each is one value.
ENDLESS = (count, cycle, repeat)
SAME_NUMBERS = (
    "with reuse=True, all these tasks draw the same random numbers; let replicates seed themselves "
    "from an argument, and pass seed=0 to silence this warning"
)


def rows[T](
    args: Iterable[Any] | None, inputs: Iterable[T] | None
) -> Iterator[tuple[Any, T | None]]:
    """Pairs the arguments of each task with its input."""
    if args is None and inputs is None:
        raise TypeError("needs args, inputs or both")
    for name, given in (("args", args), ("inputs", inputs)):
        if isinstance(given, (*TEXTS, os.PathLike)):
            raise TypeError(
                f"{name} needs an item for each task, but is one {type(given).__name__}; "
                "put it into a list"
            )
        if hasattr(given, "columns"):
            raise TypeError(f"{name} is a table, which yields its column names; pass its rows")
        if isinstance(given, Mapping):
            warn(f"{name} is a mapping, so only its keys are used")
    columns = {
        "args": repeat(()) if args is None else args,
        "inputs": repeat(None) if inputs is None else inputs,
    }
    return ((_arguments_of_task(each), input) for each, input in side_by_side(columns))


def _arguments_of_task(given: Any) -> Sequence[Any]:
    if isinstance(given, Mapping):
        raise TypeError(
            "the arguments of a task are a list, not a mapping, whose values would be lost; "
            'write ["--name", value]'
        )
    if isinstance(given, Set) and len(given) > 1:
        warn("the arguments of a task are a set, whose order is arbitrary; use a list")
    return [given] if isinstance(given, TEXTS) or not isinstance(given, Iterable) else list(given)


def side_by_side(columns: Mapping[str, Iterable[Any]]) -> Iterator[tuple[Any, ...]]:
    """Like `zip`, but warns if items are left over. It reads no more items than `zip` does, so it
    cannot tell whether a generator after the exhausted one has items left."""
    iterators = {name: iter(column) for name, column in columns.items()}
    for done in count():
        row = []
        for name, iterator in iterators.items():
            try:
                row.append(next(iterator))
            except StopIteration:
                longer = [
                    other
                    for place, (other, rest) in enumerate(iterators.items())
                    if not isinstance(rest, ENDLESS)
                    and (place < len(row) or operator.length_hint(rest) > 0)
                ]
                if longer:
                    warn(f"{name} ends after {done} items, so the rest of {longer[0]} is not run")
                return
        yield tuple(row)


def warn_of_replicates[T](tasks: Iterable[T], options: Mapping[str, Any]) -> Iterator[T]:
    """Yields the tasks, and warns if `reuse` gives several of them the same random numbers."""
    for index, task in enumerate(tasks):
        if index == 1 and options.get("reuse") and options.get("seed") is None:
            warn(SAME_NUMBERS)
        yield task


def word(argument: Any) -> str:
    """Converts an argument to the string that the program receives."""
    if isinstance(argument, os.PathLike):
        argument = argument.as_posix() if isinstance(argument, Path) else os.fspath(argument)
    if isinstance(argument, (bytes, bytearray, memoryview)):
        try:
            return bytes(argument).decode()
        except UnicodeDecodeError:
            raise ValueError("an argument is not UTF-8 text; pass such bytes as input") from None
    if isinstance(argument, Iterable) and not isinstance(argument, str):
        warn(
            f"a {type(argument).__name__} is passed to the program as one argument, as str() "
            "prints it; pass its items separately, or convert it to text yourself"
        )
    return str(argument)


def is_missing(value: object) -> bool:
    """Returns whether a value is one of those that pandas has for an empty cell."""
    return not isinstance(value, TEXTS) and str(value) in ("None", "nan", "<NA>", "NaT")


def names_a_file(text: object) -> bool:
    """Returns whether text passed as content is probably meant as a file name."""
    return isinstance(text, str) and len(text) < 4096 and os.path.isfile(text)
