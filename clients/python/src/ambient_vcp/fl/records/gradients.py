# SPDX-License-Identifier: Apache-2.0
"""Runs the user's code on one record at a time, so that no record affects another's gradient."""

from __future__ import annotations

import random
import secrets
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from itertools import chain
from types import MappingProxyType
from typing import Any

import numpy

from ...base.errors import warn
from ..advice import warn_of_repeats
from ..tensors import Array
from .forms import digest_of, form_of, made_up
from .randomness import reseed

Arrays = Mapping[str, Array]

ROUNDING = 1e-4  # Gradients that differ by a smaller share count as equal.
ZERO, RECORDS_TRIED_FOR_ZERO = 1e-6, 200  # Terms that cancel leave a rounding error.


@dataclass
class Survey:
    """What a site remembers between rounds, so that it reads all its records only once."""

    count: int | None = None
    template: Any = None  # a made-up record of the most common form


class Gradients:
    """The gradients of `count` records. `read(position)` returns a record, and
    `compute(weights, record)` its gradient as one vector. Call the methods only within
    `borrowed_generators`."""

    def __init__(
        self, count: int, read: Callable[[int], Any], compute: Callable[[Arrays, Any], Array]
    ) -> None:
        self.count = count
        self.failure: Exception | None = None  # It may quote a record, so it stays at the site.
        self._read = read
        self._compute = compute

    def prepare(self, weights: Arrays, survey: Survey) -> None:
        """Checks the user's code before a round is charged."""
        is_first_round = survey.count is None
        if survey.count != self.count:
            survey.count, survey.template = self.count, self._survey()
            self._warn_of_hidden_state(weights)
        self._refuse_broken_code(weights, survey.template)
        self._check_loss(survey.template, is_first_round)
        if is_first_round:
            self._warn_of_zeros(weights)

    def of_sample(self, weights: Arrays, sample: list[int]) -> Iterator[Array]:
        """Yields the gradients of those records in the sample that do not fail."""
        return self._of_records(weights, self._each(self._read, shuffled(sample)))

    def _of_records(self, weights: Arrays, records: Iterable[Any]) -> Iterator[Array]:
        return self._each(lambda record: self._compute(weights, record), records)

    def _each(
        self, call: Callable[[Any], Any], items: Iterable[Any], seed: int | None = None
    ) -> Iterator[Any]:
        for item in items:
            reseed(seed)  # The last call may have set a seed of its own.
            try:
                result = call(item)
            except Exception as error:
                # A model can be built to fail on one record, which a crash would then reveal.
                self.failure = self.failure or error
            else:
                yield result

    def _survey(self) -> Any:
        """Warns of repeated records, and returns a made-up record of the most common form."""
        digests: list[bytes] = []
        forms: Counter[str] = Counter()
        template, most = None, (0, "")
        # With one seed, random augmentation does not tell the copies of a record apart.
        for record in self._each(self._read, range(self.count), seed=0):
            with suppress(Exception):  # A record can be any object.
                forms[form := form_of(record)] += 1
                if (forms[form], form) > most:
                    template = template if form == most[1] else next(made_up(record))
                    most = forms[form], form
                digests.append(digest_of(record))
        warn_of_repeats(digests)
        return template

    def _warn_of_hidden_state(self, weights: Arrays) -> None:
        def repeat(position: int) -> float:
            first = self._compute(weights, self._read(position))
            reseed(0)
            return gap_between(first, self._compute(weights, self._read(position)))

        if any(gap > ROUNDING for gap in self._each(repeat, range(min(self.count, 4)), seed=0)):
            warn(
                "the same record gave two different gradients, so the training code keeps state or "
                "has a random generator of its own. State that records change, or a fixed seed, "
                "voids their privacy; use the global generators of torch, numpy or random"
            )

    def _check_loss(self, template: Any, is_first_round: bool) -> None:
        """For subclasses whose loss takes a batch, and so could couple records."""

    def _warn_of_zeros(self, weights: Arrays) -> None:
        """Finds a coupled loss whose conditions, such as `days > 30`, no made-up record meets."""
        positions = range(0, self.count, 1 + self.count // RECORDS_TRIED_FOR_ZERO)
        gradients = self._each(lambda at: self._compute(weights, self._read(at)), positions, seed=0)
        are_zero = (bool(numpy.all(numpy.abs(each) < ZERO)) for each in gradients)
        if next(are_zero, False) and all(are_zero):
            warn(
                "all records that were tried have a gradient of zero, so the budget may be spent "
                "on noise alone. A loss that compares records, as Cox's does, or takes class "
                "weights from its batch cannot work, because each record is seen alone"
            )

    def _refuse_broken_code(self, weights: Arrays, template: Any) -> None:
        """Raises the error of code that works on no record at all, whether real or made up.

        Real records can only avert this refusal, for sound code that rejects all made-up ones. The
        second try has made-up weights, or the coordinator could choose which records work.
        """
        plain = {name: numpy.full_like(array, 0.01) for name, array in weights.items()}
        for tried in weights, read_only(plain):
            records = chain(self._each(self._read, range(self.count)), made_up(template))
            if any(True for _ in self._of_records(tried, records)):
                self.failure = None
                return
        if self.failure:
            raise self.failure


def shuffled(sample: list[int]) -> list[int]:
    """A random order limits the harm of state that is out of reach, such as a seeded generator."""
    return random.Random(secrets.randbits(256)).sample(sample, len(sample))


def gap_between(first: Array, second: Array) -> float:
    """Returns the distance of two vectors relative to the longer, or NaN if one is not finite."""
    with numpy.errstate(all="ignore"):
        distance, *lengths = map(numpy.linalg.norm, (first - second, first, second))
        return float(distance and distance / max(lengths))


def read_only(arrays: Arrays) -> Arrays:
    """Keeps a function that sees a record from writing it into the weights."""
    views = {name: numpy.asarray(array).view() for name, array in arrays.items()}
    for view in views.values():
        view.flags.writeable = False
    return MappingProxyType(views)
