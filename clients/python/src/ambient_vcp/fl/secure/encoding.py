# SPDX-License-Identifier: Apache-2.0
"""Turns an update into masked integers, one chunk at a time."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping

import numpy

from ...base.errors import logger, warn
from ..advice import some_of
from ..learner import Evaluation, Update
from .charter import NARROW_BITS, Charter
from .noise import discrete_gaussian
from .primitives import CHUNK_WORDS, Array, Masks, to_words

LARGEST_SUM = 2**31 - 1
NOISE_MARGIN = 10  # standard deviations of the total noise that fit beside the updates
LEAST_SIGMA = 16  # From here on, a sum of discrete Gaussians is as private as a single one.
LARGEST_ROUNDING = 0.1  # the share of a tensor's update that rounding may change without a warning
FLOAT_ERROR = 2.0**-23  # Smaller relative changes are the rounding errors of training itself.
METRIC_SCALE = 2.0**56
ONE_CLIENT = 2**64  # is added to a number of samples, so that its upper half counts the sites
LARGEST_METRIC = 2.0**64  # of a value times its samples, so that 100 of them fit in 128 bits


def unit_of(charter: Charter) -> float:
    """Returns the value of the integer 1, with which the sum of all uploads fits in its bits."""
    n, terms, privacy = len(charter.clients), charter.terms, charter.privacy
    if privacy:
        noise = NOISE_MARGIN * privacy["noise_multiplier"] * math.sqrt(n / charter.honest)
        return float(privacy["clip"] * (n + noise) / (LARGEST_SUM - 2**12))
    narrow = terms["secure"]["range"] * terms["max_samples_per_client"] / (LARGEST_SUM // n)
    # Half of the further bits refine the unit, and the other half widen the range.
    return math.ldexp(narrow, (NARROW_BITS - charter.bits) // 2)


class _Rounding:
    """Rounds `count` values to integers, and measures the error for as long as it could matter."""

    def __init__(self, count: int) -> None:
        self._squares = self._squared_errors = 0.0
        self._ample = count / LARGEST_ROUNDING**2

    def apply(self, values: Array) -> None:
        if self._squares < self._ample:
            self._squares += (values**2).sum()
            self._squared_errors += ((values - numpy.rint(values)) ** 2).sum()
        numpy.rint(values, out=values)

    def share(self) -> float:
        return math.sqrt(self._squared_errors / self._squares) if self._squares else 0.0


class Encoder:
    """Encodes an update's difference from the `model` that `round` started with, and that model's
    evaluation. After the last round, there is only the evaluation."""

    def __init__(
        self,
        charter: Charter,
        round: int,
        model: Mapping[str, Array],
        update: Update | None,
        evaluation: Evaluation | None,
    ) -> None:
        self.round = round
        self._charter = charter
        self._model = model
        self._update = update or Update({}, {}, 1, {})
        self._evaluation = evaluation
        self._clipped: dict[str, int] = {}
        self._names = sorted(
            name for name in model if model[name].dtype.kind in "fc" and not charter.is_frozen(name)
        )
        self._check_tensors()

    def masked(self, masks: Masks, counts_clients: bool = False) -> Iterator[bytes]:
        """Yields the parts of the upload. With `counts_clients`, the sum also tells how many sites
        each metric covers."""
        privacy = self._charter.privacy
        for words in self._noisy_words(privacy) if privacy else self._weighted_words():
            yield masks.hide_words(words)
        for number in self._totals(ONE_CLIENT if counts_clients else 0):
            yield masks.hide_number(number)

    def _check_tensors(self) -> None:
        weights = self._update.arrays
        if unknown := weights.keys() - self._model.keys():
            raise ValueError(f"the tensor {min(unknown)!r} is not in the model")
        for name in self._names:
            if name not in weights:
                raise ValueError(f"the tensor {name!r} is missing")
            given, expected = weights[name].shape, self._model[name].shape
            if given != expected:
                raise ValueError(
                    f"the tensor {name!r} has the shape {given}; in the model it is {expected}"
                )

    def _changes(self) -> Iterator[tuple[str, Array, Array]]:
        """Yields for each chunk its tensor's name, the model's values and their changes."""
        for name in self._names:
            old, new = self._model[name].ravel(), self._update.arrays[name].ravel()
            if old.dtype.kind == "c":
                old, new = old.view("f4"), numpy.asarray(new, old.dtype).view("f4")
            for start in range(0, old.size, CHUNK_WORDS):
                before = old[start : start + CHUNK_WORDS].astype(numpy.float64)
                change = new[start : start + CHUNK_WORDS].astype(numpy.float64)
                change -= before
                if not numpy.isfinite(change).all():
                    raise ValueError(f"the tensor {name!r} has a NaN or an infinity")
                yield name, before, change

    def _weighted_words(self) -> Iterator[Array]:
        terms, samples = self._charter.terms, self._update.samples
        most = terms["max_samples_per_client"]
        if not 1 <= samples <= most:
            raise ValueError(
                f"the number of samples must be from 1 to {most}, "
                f"the job's max_samples_per_client, not {samples}"
            )
        self._clipped = {}
        bits = self._charter.bits
        limit = math.ldexp(LARGEST_SUM // len(self._charter.clients), bits - NARROW_BITS)
        unit = unit_of(self._charter)
        roundings = {name: _Rounding(self._model[name].size) for name in self._names}
        for name, before, change in self._changes():
            change *= samples / unit
            # Large values, such as the variances of raw features, get a range in proportion.
            if numpy.abs(before, out=before).max() > 1:
                change /= numpy.maximum(before, 1, out=before)
            roundings[name].apply(change)
            if change.max() > limit or change.min() < -limit:
                count = int(numpy.count_nonzero(numpy.abs(change) > limit))
                self._clipped[name] = self._clipped.get(name, 0) + count
                change.clip(-limit, limit, out=change)
            yield to_words(change, bits)
        self._warn_of_losses({name: each.share() for name, each in roundings.items()})

    def _warn_of_losses(self, shares: Mapping[str, float]) -> None:
        """Warns of each tensor by itself, because the norm of a large one hides the small ones."""
        has_widest = self._charter.bits == 128
        lost = [
            f"{name!r} by {shares[name]:.0%}"
            for name in sorted(shares, key=shares.__getitem__, reverse=True)
            if shares[name] > LARGEST_ROUNDING and self._has_moved(name)
        ]
        if lost:
            cure = "a lower secure.range" if has_widest else "more secure.bits"
            warn(
                f"round {self.round}: rounding changed the update of {some_of(lost)}; the job "
                f"needs {cure}, or a max_samples_per_client closer to the sites' counts"
            )
        if self._clipped:
            counts = ", ".join(f"{count} of {name!r}" for name, count in self._clipped.items())
            cure = "a higher one" if has_widest else "more secure.bits, which cost no precision"
            warn(
                f"round {self.round}: values were clipped to the job's secure.range: {counts}; "
                f"the job needs {cure}"
            )

    def _has_moved(self, name: str) -> bool:
        old, new = self._model[name], self._update.arrays[name]
        error = FLOAT_ERROR if old.dtype != numpy.float64 else numpy.finfo(old.dtype).eps
        return not numpy.allclose(new, old, rtol=error, atol=0)

    def _noisy_words(self, privacy: Mapping[str, float]) -> Iterator[Array]:
        clip, z = privacy["clip"], privacy["noise_multiplier"]
        unit, honest = unit_of(self._charter), self._charter.honest
        sigma = max(math.floor(z * clip / math.sqrt(honest) / unit) + 1, LEAST_SIGMA)
        norm = math.sqrt(math.fsum((change**2).sum() for _, _, change in self._changes()))
        if norm > clip:
            logger.warning("round %d: the norm was clipped from %.4g to %g", self.round, norm, clip)
        # The margin covers rounding in the norm. Truncation towards zero cannot raise the norm.
        factor = clip / max(norm, clip) * (1 - 2**-30) / unit
        for _, _, change in self._changes():
            steps = (change * factor).astype(numpy.int64)
            yield (steps + discrete_gaussian(sigma, steps.size)).astype("<i4")

    def _totals(self, one: int) -> list[int]:
        """Returns the numbers after the parameters. The first shows whether the masks cancel."""
        if self._charter.privacy:
            return [0] * 4
        samples = self._update.samples
        return [
            *(0, one + samples, sum(self._clipped.values()), int(self._evaluation is not None)),
            *self._weighted_metrics(one, samples, self._update.metrics),
            *self._weighted_metrics(one, *(self._evaluation or Evaluation(0, {}))),
        ]

    def _weighted_metrics(
        self, one: int, samples: int, metrics: Mapping[str, float]
    ) -> Iterator[int]:
        for name in sorted(metrics.keys() - self._charter.metrics):
            warn(f"the metric {name!r} is left out, because the job's secure.metrics lacks it")
        for name in self._charter.metrics:
            weighted = samples * float(metrics.get(name, math.nan))
            fits = abs(weighted) < LARGEST_METRIC
            if name in metrics and not fits:
                warn(f"round {self.round}: the metric {name!r} is left out: {metrics[name]}")
            yield from (one + samples, round(weighted * METRIC_SCALE)) if fits else (0, 0)
