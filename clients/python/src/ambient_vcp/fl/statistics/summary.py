# SPDX-License-Identifier: Apache-2.0
"""The statistics of one column over all sites."""

from __future__ import annotations

import math
from dataclasses import dataclass

from .tally import Bins, Tally, are_categories


@dataclass(frozen=True)
class Summary:
    """One column of the pooled tables. No figure includes the `withheld` records.

    `count` is the number of values that are not `missing`. `variance` divides by `count` - 1, as
    in pandas. `histogram` has a count for each of the `bins`; `below` and `above` count the other
    values, and `above` also unknown categories. What cannot be computed is NaN.

    A site that withholds anything reports at least its `min_cell`, even if it has fewer records.
    `epsilon` and `delta` are the budget of the noise that each site added, or None without noise.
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

    @staticmethod
    def of(tally: Tally, bins: Bins, sites: int) -> Summary:
        count, mean, variance = sum(tally.cells), math.nan, math.nan
        if count > 0 and not are_categories(bins):
            mean = float(tally.total / count)
            if count > 1:
                variance = max(float((tally.squares - tally.total**2 / count) / (count - 1)), 0.0)
        # Noise can make counts negative.
        count, missing, *cells = (max(each, 0) for each in (count, tally.missing, *tally.cells))
        below, *histogram, above = cells if bins else (0, 0)
        return Summary(
            sites, count, missing, tally.withheld, mean, variance, bins, histogram, below, above
        )

    @property
    def std(self) -> float:
        return math.sqrt(self.variance)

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
