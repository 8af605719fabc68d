# SPDX-License-Identifier: Apache-2.0
"""The statistics of one column over all sites."""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import NamedTuple

from .tally import Bins, Tally, are_categories, count_cells


class Errors(NamedTuple):
    """The standard errors that noise gives a column's figures. See `Summary`."""

    cell_error: float
    count_error: float
    mean_error: float
    variance_error: float

    @staticmethod
    def of(
        cell_error: float,
        bins: Bins,
        count: int,
        mean: float = math.nan,
        variance: float = math.nan,
    ) -> Errors:
        """Propagates the noise to first order. A mean or a variance that is not known is taken to
        be the one with the largest error."""
        if not cell_error:
            return Errors(0.0, 0.0, 0.0, 0.0)
        cells = count_cells(bins)
        counts = cell_error, cell_error * math.sqrt(cells)
        if bins is None or are_categories(bins):
            return Errors(*counts, math.nan, math.nan)
        if count <= 0:
            return Errors(*counts, math.inf, math.inf)
        # Sites scale each value to an x in [-1, 1], and add a cell's noise to Σx and to Σ(2x² - 1).
        radius = (float(bins[-1]) - float(bins[0])) / 2
        m = 1.0 if math.isnan(mean) else min(abs((mean - float(bins[0])) / radius - 1), 1.0)
        v = 0.0 if math.isnan(variance) else min(variance / radius**2, 1 - m**2)
        of_mean = math.sqrt(1 + cells * m**2)
        of_variance = math.sqrt(1 / 4 + 4 * m**2 + cells * (1 / 2 + m**2 - v) ** 2)
        unit = cell_error / count
        return Errors(*counts, radius * unit * of_mean, radius**2 * unit * of_variance)


@dataclass(frozen=True)
class Summary:
    """One column of the pooled tables. No figure includes the `withheld` records.

    `count` is the number of values that are not `missing`. `variance` divides by `count` - 1, as
    in pandas. `histogram` has a count for each of the `bins`; `below` and `above` count the other
    values, and `above` also unknown categories. What cannot be computed is NaN.

    A site that withholds anything reports at least its `min_cell`, even if it has fewer records.
    `epsilon` and `delta` are the budget of the noise that each site added, or None without noise.

    The errors are the standard errors of that noise, and 0 without it. `cell_error` is that of
    `missing`, `below`, `above` and each count of the histogram. Those of the mean and the variance
    are NaN unless the question has numeric bins.
    """

    sites: int
    count: int
    missing: int
    withheld: int
    mean: float
    variance: float
    bins: Bins
    histogram: list[int]
    below: int
    above: int
    epsilon: float | None = None
    delta: float | None = None
    cell_error: float = 0.0
    count_error: float = 0.0
    mean_error: float = 0.0
    variance_error: float = 0.0

    @staticmethod
    def of(tally: Tally, bins: Bins, sites: int, cell_error: float) -> Summary:
        count, mean, variance = sum(tally.cells), math.nan, math.nan
        if count > 0 and not are_categories(bins):
            mean = float(tally.total / count)
            if count > 1:
                variance = max(float((tally.squares - tally.total**2 / count) / (count - 1)), 0.0)
            if cell_error and bins:
                # Sites clip their values to the outer edges, so only noise can lead beyond these.
                low, high = float(bins[0]), float(bins[-1])
                mean = min(max(mean, low), high)
                variance = min(variance, (high - low) ** 2 / 4 * count / max(count - 1, 1))
        # Noise can make counts negative.
        count, missing, *cells = (max(each, 0) for each in (count, tally.missing, *tally.cells))
        below, *histogram, above = cells if bins else (0, 0)
        figures = count, missing, tally.withheld, mean, variance, bins, histogram, below, above
        errors = Errors.of(cell_error, bins, count, mean, variance)
        return Summary(sites, *figures, **errors._asdict())

    @property
    def std(self) -> float:
        return math.sqrt(self.variance)

    @property
    def std_error(self) -> float:
        # The last term keeps this finite where noise has pushed the variance to zero.
        error = self.variance_error
        return error and error / math.sqrt(4 * self.variance + error)

    def quantile(self, q: float) -> float:
        """Estimates a quantile to within a bin's width. It is infinite if it lies outside the
        bins."""
        if self.bins is None or are_categories(self.bins):
            raise ValueError("a quantile needs a column that was asked for with numeric bins")
        if not 0 <= q <= 1:
            raise ValueError(f"a quantile must be from 0 to 1, not {q!r}")
        count = self.below + sum(self.histogram) + self.above
        if count == 0:
            return math.nan
        rank, share = divmod(q * (count - 1), 1)
        edges = [float(edge) for edge in self.bins]
        lower = self._value_at(rank, edges)
        return (1 - share) * lower + share * self._value_at(rank + 1, edges) if share else lower

    def quantile_error(self, q: float) -> float:
        """Estimates how far noise moves a quantile, apart from the error of the bin's width."""
        value = self.quantile(q)
        if not self.count_error:
            return 0.0
        if not (self.count and math.isfinite(value)):
            return math.inf
        shift = max(q, 1 - q) * self.count_error / self.count
        return (self.quantile(min(q + shift, 1)) - self.quantile(max(q - shift, 0))) / 2

    def _value_at(self, rank: float, edges: list[float]) -> float:
        """Returns the value of this rank, if each bin's values are spread evenly."""
        rank -= self.below
        if rank < 0:
            return -math.inf
        for count, low, high in zip(self.histogram, edges, edges[1:], strict=False):
            if rank < count:
                return low + (high - low) * (rank + 0.5) / count
            rank -= count
        return math.inf
