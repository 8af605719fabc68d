# SPDX-License-Identifier: Apache-2.0
"""The statistics of one column over all sites."""

from __future__ import annotations

import math
from dataclasses import dataclass, field
from typing import NamedTuple

from ...base.errors import warn
from .quantiles import Quantiles
from .tally import Bins, Tally, are_categories, count_cells

SWAMPED_SHARE = 1 / 8  # A quantile says little if its error is this share of the bins' whole range.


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
        unit = cell_error / count

        def of_mean(m: float) -> float:
            return unit * math.sqrt(1 + cells * m**2)

        def of_variance(m: float, v: float) -> float:
            return unit * math.sqrt(1 / 4 + 4 * m**2 + cells * (1 / 2 + m**2 - v) ** 2)

        # A count that is too high also shrinks these estimates, so they take the worst mean and
        # variance within two errors.
        far, reach = min(m + 2 * of_mean(m), 1.0), 2 * of_variance(m, v)
        worst = max(of_variance(far, max(v - reach, 0.0)), of_variance(m, min(v + reach, 1 - m**2)))
        return Errors(*counts, radius * of_mean(far), radius**2 * worst)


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

    Counts that noise has made negative are raised to zero, so their sums are too large. With
    noise, `noisy_cells` has `below`, the histogram and `above` as the sites sent them.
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
    noisy_cells: tuple[int, ...] = field(default=(), repr=False, compare=False)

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
        noisy_cells = tuple(tally.cells) if cell_error and bins else ()
        return Summary(sites, *figures, **errors._asdict(), noisy_cells=noisy_cells)

    @property
    def std(self) -> float:
        return math.sqrt(self.variance)

    @property
    def std_error(self) -> float:
        if not 0 < self.variance_error < math.inf:
            return self.variance_error
        # A root is far from linear near zero, so this takes the roots of the variance's interval.
        low = math.sqrt(max(self.variance - 2 * self.variance_error, 0))
        high = math.sqrt(self.variance + 2 * self.variance_error)
        return max(self.std - low, high - self.std) / 2

    def quantile(self, q: float) -> float:
        """Estimates a quantile to within a bin's width. It is infinite if it lies outside the
        bins. Warns if noise swamps it, or if its error looks better than its bin allows."""
        quantiles, error = self._quantiles(q), self.quantile_error(q)
        value = quantiles.value(q)
        if math.isfinite(value) and error > SWAMPED_SHARE * quantiles.span:
            warn(
                f"noise swamps the quantile {q:g} ({value:.3g} ± {error:.2g}); fewer bins, closer "
                "outer edges or a larger epsilon give smaller errors"
            )
        elif self.cell_error and quantiles.is_coarse_at(value):
            warn(
                f"the quantile {q:g} may lie anywhere in its bin, which has most of the values; "
                "its error covers only the noise, so ask with narrower bins"
            )
        return value

    def quantile_error(self, q: float) -> float:
        """Estimates how far noise moves a quantile, apart from the error of the bin's width. It is
        infinite if the quantile may lie outside the bins."""
        quantiles = self._quantiles(q)
        return quantiles.error(q, self.cell_error) if self.cell_error else 0.0

    def _quantiles(self, q: float) -> Quantiles:
        if self.bins is None or are_categories(self.bins):
            raise ValueError("a quantile needs a column that was asked for with numeric bins")
        if not 0 <= q <= 1:
            raise ValueError(f"a quantile must be from 0 to 1, not {q!r}")
        cells = self.noisy_cells or (self.below, *self.histogram, self.above)
        return Quantiles([float(edge) for edge in self.bins], cells)
