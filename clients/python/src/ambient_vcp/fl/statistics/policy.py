# SPDX-License-Identifier: Apache-2.0
"""What a site discloses of its table."""

from __future__ import annotations

import math
from fractions import Fraction
from typing import Any, NamedTuple

import numpy

from ..records.mechanism import add_noise
from ..tensors import Array
from .checking import check_table
from .csv_files import Format
from .tables import Table, check_same_order, read_privately, read_strictly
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

# A count, a sum and a sum of squares give away how often each of this many values occurs.
SOLVABLE_VALUES = 3
# The variance gives away a value whose squared distance from the median is this many times that of
# all closer values together. Statistical offices call such a test a dominance rule.
DOMINANCE = 10
GRID = 2**12  # With noise, each record adds at most this to three integers for each column.
FINER = 2**18  # Values are added on a grid that is this much finer, and then their sum is rounded.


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

    def check(
        self,
        table: Table,
        *,
        separator: str = ",",
        decimal: str = ".",
        thousands: str | None = None,
        encoding: str = "utf-8",
    ) -> list[str]:
        """Returns a sentence for each problem that a noisy answer from this table would have, and
        suggests a CSV file's format. The arguments are those of `Statistics.answer`.

        This sends and spends nothing. The sentences quote records, so keep them at the site.
        """
        format = Format(separator, decimal, encoding, thousands)
        return list(check_table(table, self.columns, format))

    def tally(
        self, table: Table, name: str, bins: Bins, noise: Noise | None = None
    ) -> Tally | Obstacle:
        """Answers for one column."""
        if noise:
            tallies = self.noisy_tallies(table, name, bins, {}, noise)
            return tallies if isinstance(tallies, Obstacle) else tallies[0]
        if obstacle := self._obstacle_to(name, bins):
            return obstacle
        own = self.columns[name]
        if isinstance(values := read_strictly(table, name, own), Obstacle):
            return values
        # The question has no say in which records count, so a second one reveals nothing new.
        kept = _disclosed(numpy.sort(values), own, self.min_cell)
        present = kept[~numpy.isnan(kept)]
        cells = _histogram(present, bins).tolist()
        # The size of a table below `min_cell` is a small cell too.
        withheld = max(values.size - kept.size, self.min_cell) if kept.size < values.size else 0
        return Tally(withheld, kept.size - present.size, cells, *_moments(present))

    def noisy_tallies(
        self, table: Table, name: str, bins: Bins, by: dict[str, Bins], noise: Noise
    ) -> list[Tally] | Obstacle:
        """Answers for one column in each category of `by`, and then for all other records."""
        if obstacle := self.obstacle_to_noise(name, bins, by):
            return obstacle
        own = self.columns[name]
        values = read_privately(table, name, own)
        groups = [values]
        for divider, categories in by.items():
            places, count = read_privately(table, divider, categories), len(categories or [])
            if places.size != values.size:
                raise ValueError(
                    f"{name!r} and {divider!r} must each have a value for every record"
                )
            check_same_order(table, name, divider)
            places = numpy.nan_to_num(places, nan=count)
            groups = [values[places == place] for place in range(count + 1)]
        return [_noisy_tally(group, bins, own, noise) for group in groups]

    def obstacle_to_noise(self, name: str, bins: Bins, by: dict[str, Bins]) -> Obstacle | None:
        """Says why a column gets no noisy answer. The table has no say in that."""
        for asked in (name, bins), *by.items():
            if obstacle := self._obstacle_to(*asked):
                return obstacle
        return Obstacle.UNBOUNDED if self.columns[name] is None else None

    def _obstacle_to(self, name: str, bins: Bins) -> Obstacle | None:
        if name not in self.columns:
            return Obstacle.FORBIDDEN
        return None if _is_coarser(bins, self.columns[name]) else Obstacle.OTHER_BINS


def _is_coarser(asked: Bins, own: Bins) -> bool:
    if are_categories(asked) or are_categories(own):
        return asked == own
    if asked is None or own is None:
        return asked is None
    return {own[0], own[-1]} <= set(asked) <= set(own)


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


def _sum_on_grid(values: Array) -> int:
    """Adds values from -1 to 1, of which each moves the result by at most GRID. Rounding each to
    that grid would bias the mean of many equal values by more than its stated error."""
    total = int(numpy.rint(values * (GRID * FINER)).astype(numpy.int64).sum())
    return (total + FINER // 2) // FINER


def _noisy_tally(values: Array, bins: Bins, own: Any, noise: Noise) -> Tally:
    """Clips the values to the policy's bins, and adds noise to their counts and sums."""
    present = values[numpy.abs(values) < LARGEST_VALUE]
    low, high = (0.0, 1.0) if are_categories(own) else (own[0], own[-1])
    centre, radius = (low + high) / 2, (high - low) / 2
    scaled = numpy.clip((numpy.clip(present, low, high) - centre) / radius, -1, 1)
    exact = [
        (values.size - present.size) * GRID,
        *_histogram(present, bins) * GRID,
        _sum_on_grid(scaled),
        _sum_on_grid(2 * scaled**2 - 1),
    ]
    noisy = noise.add_to(numpy.array(exact, numpy.int64))
    *counts, first, second = (Fraction(each, GRID) for each in noisy.tolist())
    missing, *cells = map(round, counts)
    count, middle, half = sum(cells), Fraction(centre), Fraction(radius)
    squares = count * middle**2 + 2 * middle * half * first + half**2 * (second + count) / 2
    return Tally(0, missing, cells, count * middle + half * first, squares)
