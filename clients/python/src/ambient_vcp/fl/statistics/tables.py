# SPDX-License-Identifier: Apache-2.0
"""Reads a site's table. A column becomes floats: NaN for a missing value, infinity for what is no
number, and for a category its position."""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterator, Sized
from contextlib import suppress
from difflib import get_close_matches
from typing import Any

import numpy

from ...base.errors import warn
from ..advice import warn_of_repeats
from ..cells import DATES, is_missing, is_number, meaning_of, number_in
from ..tensors import Array
from .csv_files import FileTable
from .tally import LARGEST_VALUE, Bins, Obstacle, are_categories

Table = Any  # a pandas DataFrame, or a dict of columns by name
MANY_MISSING = 0.1  # A larger share of missing values is pointed out.
GROUPED = re.compile(r"[-+\u2212]?[1-9]\d{0,2}(?:[.,'\u2019\s]\d{3})+(?:[.,]\d*)?")


def read_strictly(table: Table, name: str, bins: Bins) -> Array | Obstacle:
    """Reads a column for an answer without noise, which can say what is wrong with it."""
    if name not in table:
        return Obstacle.ABSENT
    places = _places(bins)

    def read(cell: Any) -> float:
        if places:
            return next((places[each] for each in _spellings(cell) if each in places), len(places))
        return float(cell) if is_number(cell) and abs(cell) < LARGEST_VALUE else math.inf

    values = _read_cells(name, table[name], bins, read)
    _check_categories(name, values, bins)
    return _obstacle_in(table[name], values) or values


def read_privately(table: Table, name: str, bins: Bins) -> Array:
    """Reads a column for an answer with noise. Each value follows from its own cell, and faults
    are told only at the site, because a refusal would reveal the record that caused it."""
    if name not in table:  # After a pivot, say, a column exists only if some record has it.
        warn(f"values of the column {name!r} count as missing: {describe_absence(table, name)}")
        return numpy.full(max(map(len, _columns_of(table)), default=0), math.nan)
    places = _places(bins)
    if len(set(map(meaning_of, places))) < len(places) and not isinstance(table, FileTable):
        warn(
            f"some categories of {name!r} spell the same number, so pass a CSV file's path or read "
            "that column with dtype=str; otherwise one record can change how all others are counted"
        )
    values = values_of(table[name], name, bins)
    _check_categories(name, values, bins)
    if obstacle := _obstacle_in(table[name], values):
        count = (numpy.abs(values) >= LARGEST_VALUE).sum()
        reason = describe_obstacle(obstacle, table, name)
        warn(f"{count} values of the column {name!r} count as missing: {reason}")
    return values


def describe_obstacle(obstacle: Obstacle, table: Table, name: str) -> str:
    """Explains an obstacle to the site, which may learn more than the job's owner does."""
    if obstacle is Obstacle.TEXT:
        cells = (it for it in cells_of(table[name]) if isinstance(it, str) and not is_missing(it))
        texts = [it for it in cells if number_in(it) is None]
        if texts and all(map(GROUPED.fullmatch, texts)):
            return (
                "its numbers seem to have thousands marks; remove them, or state a CSV file's "
                "marks with thousands= and decimal="
            )
    return obstacle.value


def values_of(column: Any, name: str, bins: Bins) -> Array:
    """Reads each cell by its meaning, whatever type the other cells have given the column."""
    places = _places(bins)
    by_meaning = {meaning_of(each): place for each, place in reversed(places.items())}

    def read(cell: Any) -> float:
        if not places:
            return math.inf if (number := number_in(cell)) is None else number
        if str(cell) in places:
            return places[str(cell)]
        meaning = meaning_of(cell)
        return math.nan if is_missing(meaning) else by_meaning.get(meaning, len(places))

    return _read_cells(name, column, bins, read)


def describe_absence(table: Table, name: str) -> str:
    """Says that the table lacks a column, and names one that may be meant."""
    names = {str(each).casefold(): str(each) for each in table.keys()}
    similar = get_close_matches(name.casefold(), names, 1, 0.7)
    similar += [each for each in names if name.casefold() in each]
    return Obstacle.ABSENT.value + (f", but has {names[similar[0]]!r:.80}" if similar else "")


def check_repeated_rows(table: Table) -> None:
    """Warns of equal rows, unless the columns have so few values that chance explains them."""
    with suppress(TypeError, ValueError):  # Columns that nobody asks for can hold anything.
        columns = [[hash(str(cell)) for cell in cells_of(column)] for column in _columns_of(table)]
        rows = list(zip(*columns, strict=True))
        if math.prod(len(set(column)) for column in columns) > len(rows) ** 2:
            bad_line = (hash(str(None)),) * len(columns)
            warn_of_repeats(row for row in rows if row != bad_line)


def check_same_order(table: Table, first: str, second: str) -> None:
    """Warns of two Series in a dict that pandas would pair otherwise than by position."""
    columns = (table[name] for name in (first, second) if name in table)
    indexes = [column.index for column in columns if hasattr(column, "iloc")]
    if indexes and not indexes[0].equals(indexes[-1]):
        warn(
            f"{first!r} and {second!r} have different indexes, but are paired by position; to pair "
            "them by index, pass a DataFrame"
        )


def _columns_of(table: Table) -> list[Any]:
    columns = (table[name] for name in table.keys())
    return [each for each in columns if isinstance(each, Sized) and not isinstance(each, str)]


def _places(bins: Bins) -> dict[str, int]:
    return {each: place for place, each in enumerate(bins or []) if isinstance(each, str)}


def _read_cells(name: str, column: Any, bins: Bins, read: Callable[[Any], float]) -> Array:
    if getattr(column, "ndim", 1) != 1 or isinstance(column, str | dict):
        raise ValueError(f"{name!r} must be a single column of values")
    is_plain = isinstance(getattr(column, "dtype", None), numpy.dtype) and not numpy.ma.isMA(column)
    if is_plain and column.dtype.kind in "biuf" and not are_categories(bins):
        return numpy.asarray(column, numpy.float64)
    other = len(_places(bins)) or math.inf

    def value_of(cell: Any) -> float:
        try:
            return math.nan if is_missing(cell) else read(cell)
        except Exception:  # A cell can be any object, such as an array.
            return other

    return numpy.array([value_of(cell) for cell in cells_of(column)], numpy.float64)


def _check_categories(name: str, values: Array, bins: Bins) -> None:
    if are_categories(bins) and (unknown := (values == len(_places(bins))).sum()):
        warn(f"{unknown} of this site's values of {name!r} match none of the categories {bins}")


def cells_of(column: Any) -> list[Any]:
    # numpy's tolist turns dates in nanoseconds into integers.
    has_dates = isinstance(column, numpy.ndarray) and column.dtype.kind in "mM"
    return list(column.tolist() if hasattr(column, "tolist") and not has_dates else column)


def _spellings(cell: Any) -> Iterator[str]:
    """Yields the categories that a value matches. One missing value turns pandas' codes into
    floats, so 1, 1.0 and True are the same. Text must match exactly."""
    yield str(cell)
    if is_number(cell) and abs(cell) < LARGEST_VALUE and cell == (code := int(cell)):
        yield from (str(code), f"{code}.0")
        if code in (0, 1):
            yield str(bool(code))


def _obstacle_in(column: Any, values: Array) -> Obstacle | None:
    """Says what is wrong with the first value that cannot be summed."""
    positions = numpy.flatnonzero(numpy.abs(values) >= LARGEST_VALUE)
    if not positions.size:
        return None
    # A generator has been used up by now.
    cell = cells_of(column)[positions[0]] if isinstance(column, Sized) else None
    if isinstance(cell, str | bytes):
        return Obstacle.TEXT
    if isinstance(cell, DATES):
        return Obstacle.DATES
    return Obstacle.TOO_LARGE if is_number(cell) else Obstacle.NOT_NUMBERS
