# SPDX-License-Identifier: Apache-2.0
"""Estimates quantiles from a histogram, in which noise may have made counts negative."""

from __future__ import annotations

import math
from bisect import bisect_left
from collections.abc import Sequence

import numpy

from ..tensors import Array


class Quantiles:
    """`cells` has the count below the `edges`, those between them, and the count above them.

    Negative counts are kept, because they cancel the positive noise in other empty bins.
    """

    def __init__(self, edges: Sequence[float], cells: Sequence[int]) -> None:
        self.span = edges[-1] - edges[0]
        self._edges = edges
        self._count = sum(cells)
        self._below = numpy.cumsum(cells)[:-1]  # the number of values below each edge

    def value(self, q: float) -> float:
        if self._count <= 0:
            return math.nan
        rank, share = divmod(q * (self._count - 1), 1)
        lower = self._value_at(rank + 0.5)
        return (1 - share) * lower + share * self._value_at(rank + 1.5) if share else lower

    def error(self, q: float, cell_error: float) -> float:
        """Returns half the distance to the far end of a confidence interval. That interval has all
        values whose rank is within two standard errors of the quantile's rank."""
        if not math.isfinite(value := self.value(q)):
            return math.inf
        cells_below = numpy.arange(1, len(self._edges) + 1)
        margin = 2 * cell_error * numpy.sqrt((1 - q) ** 2 * cells_below + q**2 * cells_below[::-1])
        rank = q * (self._count - 1) + 0.5
        most, least = self._below + margin, self._below - margin
        first = numpy.flatnonzero(most >= rank).min(initial=most.size)
        last = numpy.flatnonzero(least <= rank).max(initial=-1) + 1
        low, high = self._interpolate(most, first, rank), self._interpolate(least, last, rank)
        return max(value - low, high - value) / 2

    def is_coarse_at(self, value: float) -> bool:
        """Returns whether a value's bin has 3/4 of all values, and a tenth of the whole range."""
        cell = bisect_left(self._edges, value)
        if cell in (0, len(self._edges)):
            return False
        (low, high), (start, end) = self._edges[cell - 1 :][:2], self._below[cell - 1 :][:2]
        return bool(end - start >= 0.75 * self._count and high - low >= 0.1 * self.span)

    def _value_at(self, rank: float) -> float:
        # Noisy counts can pass a rank several times. This is the cell where their isotonic
        # regression passes it.
        cell = numpy.append(0, numpy.cumsum(self._below - rank)).argmin()
        return self._interpolate(self._below, int(cell), rank)

    def _interpolate(self, below: Array, cell: int, rank: float) -> float:
        """Returns the value of a rank, if the values of its cell are spread evenly."""
        if cell in (0, len(self._edges)):
            return math.inf if cell else -math.inf
        (low, high), (start, end) = self._edges[cell - 1 : cell + 1], below[cell - 1 : cell + 1]
        return float(low + (high - low) * (rank - start) / (end - start))
