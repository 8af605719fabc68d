# SPDX-License-Identifier: Apache-2.0
"""What a site discloses of its table."""

from __future__ import annotations

import math
from collections.abc import Iterator
from datetime import date, time, timedelta
from decimal import Decimal
from fractions import Fraction
from numbers import Real
from typing import Any, NamedTuple

import numpy

from ...base.errors import warn
from ..records.mechanism import add_noise
from ..tensors import Array
from .tally import (
    LARGEST_VALUE,
    Bins,
    Columns,
    Obstacle,
    Tally,
    are_categories,
    count_cells,
    read_columns,
)

Table = Any  # a pandas DataFrame, or a dict of columns by name

# A count, a sum and a sum of squares give away how often each of this many values occurs.
SOLVABLE_VALUES = 3
# The variance gives away a value whose squared distance from the median is this many times that of
# all closer values together. Statistical offices call such a test a dominance rule.
DOMINANCE = 10
DATES = (date, time, timedelta, numpy.datetime64, numpy.timedelta64)
GRID = 2**12  # With noise, each record adds at most this to three integers for each column.


class Noise(NamedTuple):
    """Treats the answer for all columns as a single Gaussian release."""

    multiplier: float
    columns: int

    @property
    def deviation(self) -> float:
        """The standard deviation of the noise in one count."""
        return math.sqrt(3 * self.columns) * self.multiplier

    def add_to(self, integers: Array) -> Array:
        return add_noise(integers, GRID * math.sqrt(3 * self.columns), self.multiplier)


class Policy:
    """The columns that a site may be asked for, each with its bins, and its smallest cell.

    `columns` is a list of names, or a dict whose values are the edges of bins (numbers),
    categories (strings or Booleans) or None. A question may merge neighbouring bins.

    `min_cell` records are withheld for each cell of 1 to `min_cell` - 1 records, and for outliers
    that dominate the variance. That hides a small cell's size, but not that it exists: `withheld`
    shows how many there are, the histogram may show which, and with a `min_cell` of 2 each holds
    one record. Only noise hides whether a rare case exists. With 0 or 1, nothing is withheld.
    """

    def __init__(self, columns: Columns, min_cell: int = 5) -> None:
        if not isinstance(min_cell, int | numpy.integer) or min_cell < 0:
            raise ValueError(f"min_cell must be a whole number from 0, not {min_cell!r}")
        self.columns = read_columns(columns)
        self.min_cell = int(min_cell)

    def tally(self, table: Table, name: str, bins: Bins, noise: Noise | None) -> Tally | Obstacle:
        """Answers for one column. Any `noise` replaces suppression."""
        if name not in self.columns:
            return Obstacle.FORBIDDEN
        if name not in table:
            return Obstacle.ABSENT
        own = self.columns[name]
        if not _is_coarser(bins, own):
            return Obstacle.OTHER_BINS
        values = _read_values(name, table[name], own)
        if own and are_categories(own) and (unknown := (values == len(own)).sum()):
            warn(f"{unknown} of this site's values of {name!r} match none of the categories {own}")
        obstacle = _obstacle_in(table[name], values)
        if noise is not None:
            if own is None:
                return Obstacle.UNBOUNDED
            if obstacle:  # Refusing would reveal a single record, whatever the noise.
                warn(f"values of the column {name!r} count as missing: {obstacle.value}")
            return _noisy_tally(values, bins, own, noise)
        if obstacle:
            return obstacle
        # The question has no say in which records count, so a second one reveals nothing new.
        kept = _disclosed(numpy.sort(values), own, self.min_cell)
        present = kept[~numpy.isnan(kept)]
        cells = _histogram(present, bins).tolist()
        # The size of a table below `min_cell` is a small cell too.
        withheld = max(values.size - kept.size, self.min_cell) if kept.size < values.size else 0
        return Tally(withheld, kept.size - present.size, cells, *_moments(present))


def _is_coarser(asked: Bins, own: Bins) -> bool:
    if are_categories(asked) or are_categories(own):
        return asked == own
    if asked is None or own is None:
        return asked is None
    return {own[0], own[-1]} <= set(asked) <= set(own)


def _read_values(name: str, column: Any, bins: Bins) -> Array:
    """Returns floats: NaN for a missing value, infinity for what is no number, and for a category
    its position."""
    if getattr(column, "ndim", 1) != 1 or isinstance(column, str | dict):
        raise ValueError(f"{name!r} must be a single column of values")
    is_plain = isinstance(getattr(column, "dtype", None), numpy.dtype) and not numpy.ma.isMA(column)
    if is_plain and column.dtype.kind in "biuf" and not are_categories(bins):
        return numpy.asarray(column, numpy.float64)
    places = {each: place for place, each in enumerate(bins or []) if isinstance(each, str)}

    def read(item: Any) -> float:
        try:
            if item is None or item != item:
                return math.nan
        except TypeError:  # pandas.NA is neither true nor false.
            return math.nan
        if places:
            return next((places[each] for each in _spellings(item) if each in places), len(places))
        return float(item) if _is_number(item) and abs(item) < LARGEST_VALUE else math.inf

    return numpy.array([read(item) for item in _items(column)], numpy.float64)


def _items(column: Any) -> list[Any]:
    # numpy's tolist turns dates in nanoseconds into integers.
    has_dates = isinstance(column, numpy.ndarray) and column.dtype.kind in "mM"
    return list(column.tolist() if hasattr(column, "tolist") and not has_dates else column)


def _is_number(item: Any) -> bool:
    return isinstance(item, Real | Decimal | numpy.bool_) and not isinstance(item, DATES)


def _spellings(item: Any) -> Iterator[str]:
    """Yields the categories that a value matches. One missing value turns pandas' codes into
    floats, so 1, 1.0 and True are the same. Text must match exactly."""
    yield str(item)
    if _is_number(item) and abs(item) < LARGEST_VALUE and item == (code := int(item)):
        yield from (str(code), f"{code}.0")
        if code in (0, 1):
            yield str(bool(code))


def _obstacle_in(column: Any, values: Array) -> Obstacle | None:
    """Says what is wrong with the first value that cannot be summed."""
    positions = numpy.flatnonzero(numpy.abs(values) >= LARGEST_VALUE)
    if not positions.size:
        return None
    item = _items(column)[positions[0]]
    if isinstance(item, str | bytes):
        return Obstacle.TEXT
    if isinstance(item, DATES):
        return Obstacle.DATES
    return Obstacle.TOO_LARGE if _is_number(item) else Obstacle.NOT_NUMBERS


def _cells_of(values: Array, bins: Bins) -> Array:
    if bins is None:
        return numpy.zeros(values.size, int)
    if are_categories(bins):
        return numpy.nan_to_num(values).astype(int) + 1
    # As in numpy.histogram, the last bin includes its upper edge.
    return numpy.searchsorted(bins, values, side="right") - (values == bins[-1])


def _histogram(present: Array, bins: Bins) -> Array:
    return numpy.bincount(_cells_of(present, bins), minlength=count_cells(bins))


def _moments(present: Array) -> tuple[Fraction, Fraction]:
    """Returns the sum and the sum of squares of sorted values. Only their distances from the median
    are rounded, so the variance keeps its precision however large the mean is."""
    median = present[present.size // 2] if present.size else 0.0
    distances = present - median
    first, second = Fraction(distances.sum()), Fraction((distances**2).sum())
    centre, count = Fraction(median), present.size
    return first + count * centre, second + 2 * centre * first + count * centre**2


def _disclosed(values: Array, bins: Bins, least: int) -> Array:
    """Returns those of the sorted values from which all answers are computed."""
    while True:  # Each pass withholds more. That can leave a new small cell, or a new outlier.
        values = _without_small_cells(values, bins, least)
        present = values[~numpy.isnan(values)]
        if not present.size:
            return values
        squares = (present - present[present.size // 2]) ** 2
        order = numpy.argsort(squares, kind="stable")
        if not _is_dominated(squares[order], least):
            return values
        values = numpy.delete(values, order[-least:])


def _is_dominated(squares: Array, least: int) -> bool:
    """Says whether fewer than `least` of these rising squares dwarf the rest. Outliers are at most
    a third of the values, since a few values often lie close to the median by chance."""
    outliers = numpy.arange(squares.size - min(least - 1, squares.size // 3), squares.size)
    return bool((squares[outliers] > DOMINANCE * squares.cumsum()[outliers - 1]).any())


def _without_small_cells(values: Array, bins: Bins, least: int) -> Array:
    kept = _suppress(values, _cells_of(values, bins), least)
    counts = numpy.unique(kept[~numpy.isnan(kept)], return_counts=True)[1]
    if counts.size > SOLVABLE_VALUES and not counts.sum() - counts.max() < least <= counts.max():
        return kept
    # The mean would show how few records differ from the rest, so each value is a cell.
    return _suppress(values, numpy.searchsorted(values, values), least)


def _suppress(values: Array, cells: Array, least: int) -> Array:
    """Withholds exactly `least` records for each small cell: its own, and others from the largest
    cells. Subtracting from the number of rows then shows only how many cells were small."""
    cells = numpy.where(numpy.isnan(values), values.size + cells.max(initial=0), cells)
    _, starts, counts = numpy.unique(cells, return_index=True, return_counts=True)
    is_small = counts < least
    if not is_small.any():
        return values
    kept = numpy.where(is_small, 0, counts)
    for _ in range((least - counts[is_small]).sum()):
        if kept.max() <= least:
            return values[:0]
        kept[kept.argmax()] -= 1
    # Records are taken evenly from a cell's sorted values, which changes its mean least.
    picked = [
        start + (2 * numpy.arange(number) + 1) * count // (2 * number)
        for start, count, number in zip(starts, counts, kept, strict=True)
        if number
    ]
    return values[numpy.concatenate(picked)]


def _noisy_tally(values: Array, bins: Bins, own: Any, noise: Noise) -> Tally:
    """Clips the values to the policy's bins, and adds noise to their counts and sums."""
    present = values[numpy.abs(values) < LARGEST_VALUE]
    low, high = (0.0, 1.0) if are_categories(own) else (own[0], own[-1])
    centre, radius = (low + high) / 2, (high - low) / 2
    scaled = numpy.clip((numpy.clip(present, low, high) - centre) / radius, -1, 1)
    exact = [
        (values.size - present.size) * GRID,
        *_histogram(present, bins) * GRID,
        numpy.rint(scaled * GRID).sum(),
        numpy.rint((2 * scaled**2 - 1) * GRID).sum(),
    ]
    noisy = noise.add_to(numpy.array(exact, numpy.int64))
    *counts, first, second = (Fraction(each, GRID) for each in noisy.tolist())
    missing, *cells = map(round, counts)
    count, middle, half = sum(cells), Fraction(centre), Fraction(radius)
    squares = count * middle**2 + 2 * middle * half * first + half**2 * (second + count) / 2
    return Tally(0, missing, cells, count * middle + half * first, squares)
