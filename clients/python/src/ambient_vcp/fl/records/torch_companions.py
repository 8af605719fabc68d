# SPDX-License-Identifier: Apache-2.0
"""Finds made-up companions for a loss that needs several classes in its batch.

`one_hot(labels)` takes its width from the highest label, and a recall divides by the number of
positives. Companions supply the missing classes, and their own losses are discarded. They follow
from the form of a record and the model alone, so a gradient still depends on one real record.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from itertools import product
from typing import Any

import numpy

from ..tensors import Array
from .forms import fields_of, size_of, with_label
from .gradients import ROUNDING, Arrays, gap_between
from .randomness import reseed
from .torch_loss import RecordLoss
from .torch_trials import HALF_PRECISION, TensorWatch

MOST_CLASSES = 16  # Higher numbers of classes are tried only if a layer has as many outputs.
MOST_FIELDS = 6
LEAST_RECORDS = 8  # With several records, a metric is likely to see several predicted classes.


@dataclass(frozen=True)
class Run:
    """What the loss did with a batch."""

    losses: Array | None  # None if it raised an error
    shapes: Counter[Any]
    guessed_classes: list[int]

    @property
    def works(self) -> bool:
        return self.losses is not None and bool(numpy.isfinite(self.losses).all())

    @property
    def is_empty(self) -> bool:
        """Says whether the records were trimmed to a length of zero."""
        return any(0 in shape for shape in self.shapes)


@dataclass(frozen=True)
class Label:
    """A guess that a `field` holds classes from `lowest` on, and that `rest` is a valid value of
    the other labels, lengths and masks."""

    template: Any
    field: int
    lowest: int
    rest: int

    def records(self, classes: Iterable[int]) -> list[Any]:
        draw = numpy.random.default_rng(0)
        return [
            with_label(self.template, self.field, self.lowest + each, self.rest, draw)
            for each in classes
        ]

    def mixture(self, count: int) -> list[Any]:
        """Returns records of the first `count` classes, or of three if they are many. Both ends
        may work alone where the others fail, since PyTorch broadcasts a single count."""
        if count > MOST_CLASSES:
            return self.records([0, 1, count - 1])
        return self.records(each % count for each in range(max(count, LEAST_RECORDS)))


class CompanionSearch:
    """Tries a loss on made-up records of the form of `template`. It seeds the generators."""

    def __init__(self, loss: RecordLoss, weights: Arrays, template: Any) -> None:
        self._loss, self._weights = loss, weights
        sizes = [size_of(field) for field in fields_of(template)]
        # Labels tend to be small and to come last.
        fields = sorted(reversed(range(len(sizes))), key=sizes.__getitem__)[:MOST_FIELDS]
        self._guesses = [
            [Label(template, field, *values) for values in product((0, 1), (1, 0))]
            for field in fields
        ]
        outputs = {len(each) for each in loss.net.parameters() if each.ndim}
        self._counts = sorted({*range(2, MOST_CLASSES + 1), *outputs} - {0, 1})
        if not all(each.is_cpu for each in loss.net.parameters()):
            self._counts = [2]  # A label that is out of range makes a GPU unusable.

    def for_every_record(self) -> list[Any]:
        """Returns the companions without which a dimension of classes would shrink to 1. PyTorch
        would broadcast it, so that the loss would be wrong without an error."""
        found = []
        for guesses in self._guesses:
            for label in guesses:
                alone = self._alone(label, 0)
                if alone.is_empty and alone.losses is not None:
                    break  # The field is a length or a mask.
                if alone.works:
                    found += self._all_classes(label)
                    break
        return found if found and self._are_harmless(found) else []

    def for_failing_records(self, present: list[Any]) -> list[list[Any]]:
        """Returns the groups of companions to try, which include those already `present`."""
        groups = []
        counts = [count for count in reversed(self._counts) if count <= MOST_CLASSES]
        counts += self._counts[len(counts) :]
        for guesses in self._guesses:
            for label, count in product(guesses, counts):
                group = present + label.mixture(count)
                if (run := self._run(group)).works and 1 not in run.guessed_classes:
                    # If several encodings are concatenated, the net fixes only their total width.
                    is_certain = present or len(run.guessed_classes) <= 1
                    if is_certain and self._are_harmless(group):
                        groups.append(group)
                    break
        return groups

    def thinned(self, group: list[Any], most: int, kept: int) -> list[Any]:
        """Drops needless records after the first `kept`, until only `most` are left."""
        widths = self._run(group).guessed_classes
        for place in reversed(range(kept, len(group))):
            if len(group) > max(most, 2):
                rest = group[:place] + group[place + 1 :]
                if (run := self._run(rest)).works and run.guessed_classes == widths:
                    group = rest
        return group

    def is_mended_by(self, group: list[Any]) -> bool:
        """Says whether some of the group's records fail alone, and so get its company, while the
        others find the right number of classes by themselves."""
        widths = self._run(group).guessed_classes
        runs = (self._run([record] * 2) for record in group)
        others = [run for run in runs if run.losses is not None]
        return len(others) < len(group) and all(run.guessed_classes == widths for run in others)

    def guesses_classes(self) -> bool:
        """Says whether the loss calls `one_hot` without `num_classes`."""
        return any(self._alone(label, 1).guessed_classes for label in self._labels())

    def failure_alone(self) -> Run | None:
        """Finds a record that fails or is not finite on its own, although it works in a batch."""
        for label in self._labels():
            for records in self._fewest_classes(label):
                runs = (self._run([record] * 2) for record in records)
                failure = next((run for run in runs if not run.works and not run.is_empty), None)
                if failure and not self._is_length(label):
                    return failure
        return None

    def differs_alone(self) -> bool:
        """Says whether two classes train differently together, as with `labels - labels.min()`."""
        for label in self._labels():
            pair = label.records([0, 1])
            firsts, seconds = pair[:1] * 2, pair[1:] * 2
            with suppress(Exception):
                together = self._gradient(pair, 2)
                # Each record keeps its row, and so its random numbers.
                second = self._gradient(seconds, 2) - self._gradient(seconds, 1)
                if (
                    gap_between(together, self._gradient(firsts, 1) + second) > HALF_PRECISION
                    and gap_between(together, self._gradient(pair, 2)) <= ROUNDING
                    # Other shapes would mean that the loss trims its batch.
                    and self._run(firsts).shapes == self._run(seconds).shapes
                ):
                    return True
        return False

    def uses_proportions(self, present: list[Any]) -> bool:
        """Says whether the share of a class in the batch changes the gradients."""
        batches = (label.records([0, 1]) + present for label in self._labels())
        return any(self._coupling(batch) > ROUNDING for batch in batches)

    def may_use_batch_size(self, present: list[Any]) -> bool:
        """Says whether a loss changes with the number of its record's copies."""
        # It may be that only the highest class works alone.
        highest = [count - 1 for count in self._counts if count > 2]
        for which, label in product([0, *highest], self._guesses[0]):
            two, three = (self._run(label.records([which]) * each + present) for each in (2, 3))
            if two.losses is not None and three.losses is not None and abs(two.losses[0]) > 0:
                return gap_between(two.losses[:1], three.losses[:1]) > ROUNDING
        return False

    def _labels(self) -> Iterator[Label]:
        return (label for guesses in self._guesses for label in guesses if label.lowest == 0)

    def _fewest_classes(self, label: Label) -> Iterator[list[Any]]:
        """Yields a record of each class for the batches of two and three classes that work. If the
        loss needs more, as when it counts them, the first batch that works is used."""
        has_worked = False
        for place, count in enumerate(self._counts):
            if has_worked and place >= 2:
                return
            if self._run(batch := label.mixture(count)).works:
                has_worked = True
                yield batch[:count]

    def _all_classes(self, label: Label) -> list[Any]:
        """Returns records that widen a dimension from 1, if the loss accepts only one width. A loss
        that trims a batch to its longest record accepts many."""
        by_widths: dict[frozenset[Any], list[Any]] = {}
        for count in self._counts:
            batch = label.records(range(count) if count <= MOST_CLASSES else [0, count - 1])
            if (mixed := self._run(batch)).works:
                alone = self._run(batch[:1] * len(batch))
                by_widths.setdefault(frozenset(mixed.shapes - alone.shapes), batch)
                if len(by_widths) > 1 or not any(1 in each for each in alone.shapes - mixed.shapes):
                    return []
        return next(iter(by_widths.values()), [])

    def _is_length(self, label: Label) -> bool:
        if self._counts == [2]:
            return False
        one, two = self._alone(label, 1), self._alone(label, 2)
        return one.works and two.works and one.shapes != two.shapes

    def _are_harmless(self, companions: list[Any]) -> bool:
        """Says whether only their presence matters, and not their values or their proportions."""
        return self._coupling(companions) <= ROUNDING and not self.uses_proportions(companions)

    def _coupling(self, records: list[Any]) -> float:
        """Returns how far the records' gradient depends on which of the first two is repeated in
        their batch, or NaN if they fail."""
        batches = (records + [repeated] * LEAST_RECORDS for repeated in records[:2])
        try:
            return gap_between(*(self._gradient(batch, len(records)) for batch in batches))
        except Exception:
            return math.nan

    def _gradient(self, records: list[Any], count: int) -> Array:
        reseed(0)
        return self._loss.gradient_of_first(self._weights, records, count)

    def _alone(self, label: Label, which: int) -> Run:
        return self._run(label.records([which]) * 2)

    def _run(self, records: list[Any]) -> Run:
        reseed(0)
        losses = None
        with suppress(Exception), TensorWatch() as watch:
            losses = self._loss.values(self._weights, records)
        return Run(losses, Counter(watch.shapes), watch.guessed_classes)
