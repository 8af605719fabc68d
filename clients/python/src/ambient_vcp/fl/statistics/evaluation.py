# SPDX-License-Identifier: Apache-2.0
"""A classifier's quality, from one noisy histogram of its scores by label."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import NamedTuple

import numpy

from ...base.errors import warn


class Estimate(NamedTuple):
    """A figure, and the standard error that noise gives it."""

    value: float
    error: float

    def __format__(self, spec: str) -> str:
        return f"{self.value:{spec or '.4g'}} ± {self.error:{spec or '.2g'}}"


class Confusion(NamedTuple):
    true_positives: Estimate
    false_positives: Estimate
    false_negatives: Estimate
    true_negatives: Estimate
    sensitivity: Estimate
    specificity: Estimate
    accuracy: Estimate


class Evaluation:
    """The scores of positive and negative records. `Statistics.evaluation` returns one."""

    def __init__(
        self,
        edges: Sequence[float],
        positives: Sequence[int],
        negatives: Sequence[int],
        cell_errors: tuple[float, float],
    ) -> None:
        self._edges = list(edges)
        # Counts stay negative until the end, because raising each to zero would bias their sums.
        self._positives, self._negatives = numpy.array([positives, negatives], float)
        self._cell_errors = cell_errors

    def __repr__(self) -> str:
        return f"<Evaluation with an AUC of {self.auc:.3f}>"

    @property
    def auc(self) -> Estimate:
        """The chance that a positive record scores above a negative one. Scores in one bin tie."""
        positives, negatives = self._positives.sum(), self._negatives.sum()
        if min(positives, negatives) <= 0:
            return Estimate(math.nan, math.inf)
        lower = (self._negatives.cumsum() - self._negatives / 2) / negatives
        higher = 1 - (self._positives.cumsum() - self._positives / 2) / positives
        auc = float(numpy.clip(self._positives @ lower / positives, 0, 1))
        # These are the derivatives by each cell's count.
        slopes = numpy.array([(lower - auc) / positives, (higher - auc) / negatives])
        return Estimate(auc, float(numpy.linalg.norm(slopes.T * self._cell_errors)))

    def confusion(self, threshold: float = 0.5) -> Confusion:
        """Takes scores from `threshold` upwards as positive. It must be the lower edge of a bin."""
        edges = self._edges[:-1]
        matches = numpy.flatnonzero(numpy.isclose(edges, threshold, rtol=1e-9, atol=1e-15))
        if not matches.size:
            raise ValueError(f"the threshold must be one of the edges {edges}, not {threshold!r}")
        if (edge := edges[matches[0]]) > threshold:
            warn(
                f"scores of exactly {threshold} count as negative, because the bin starts at "
                f"{edge}; round the edges if scores can fall on them"
            )
        missed, found, cleared, alarms = (
            Estimate(max(float(part.sum()), 0.0), error * math.sqrt(part.size))
            for cells, error in zip(
                (self._positives, self._negatives), self._cell_errors, strict=True
            )
            for part in numpy.split(cells, [matches[0] + 1])
        )
        accuracy = _share(_sum(found, cleared), _sum(missed, alarms))
        return Confusion(
            found, alarms, missed, cleared, _share(found, missed), _share(cleared, alarms), accuracy
        )


def _sum(first: Estimate, second: Estimate) -> Estimate:
    return Estimate(first.value + second.value, math.hypot(first.error, second.error))


def _share(part: Estimate, rest: Estimate) -> Estimate:
    if not (whole := part.value + rest.value):
        return Estimate(math.nan, math.inf)
    error = math.hypot(rest.value * part.error, part.value * rest.error) / whole**2
    return Estimate(part.value / whole, error)
