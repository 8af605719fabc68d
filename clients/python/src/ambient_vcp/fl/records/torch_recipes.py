# SPDX-License-Identifier: Apache-2.0
"""Decides from made-up records how the gradients of all records of one form are computed.

Each form has its own recipe, so that no record has a say in how another's gradient is computed.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property, partial
from typing import Any

import numpy
import torch

from ...base.errors import warn, warn_of_difference
from ..tensors import Array
from . import torch_vmap
from .gradients import Arrays
from .randomness import borrowed_generators, reseed
from .torch_companions import CompanionSearch
from .torch_shortcuts import gains_from_sharing, probes_for
from .torch_trials import Trial, Trials

# With fewer records or more values at a time, vmap is slower than a loop.
LEAST_WIDTH, MOST_VALUES = 4, 1 << 21
ADVICE = "Pass num_classes to one_hot, and compute metrics such as recall outside the loss"


@dataclass(frozen=True)
class Sizes:
    """The job's `batch_size` and the user's `at_once`, which no record has a say in."""

    batch_size: float
    at_once: int

    @property
    def nominal(self) -> int:
        """Returns the size that counts for a loss that divides by the size of its batch."""
        return min(self.at_once, int(self.batch_size))

    def width(self, gradient_values: int) -> int:
        """Returns the number of records in a call of vmap. It divides a fairly large sample
        evenly, because the last call of a step costs as much as a full one."""
        allowed = min(self.at_once, MOST_VALUES // gradient_values)
        sample = self.batch_size + 1.5 * math.sqrt(self.batch_size)
        return math.ceil(sample / math.ceil(sample / allowed))


@dataclass
class Company:
    """What a real record's batch holds besides its two copies."""

    records: list[Any]  # made-up companions
    fills_batch: bool = False  # whether more copies bring the batch to its nominal size
    unthinned: list[Any] = field(default_factory=list)  # the companions before some were dropped


class Recipe:
    """Computes gradients for the form of `template`."""

    def __init__(self, trials: Trials, template: Any, sizes: Sizes) -> None:
        loss, weights = trials.loss, trials.weights
        self._loss, self._batch_size = loss, sizes.nominal
        self._trial = partial(trials.of, template)
        self._search = CompanionSearch(loss, weights, template)
        self.width = 0  # the number of records in a call of vmap, or 0 if vmap is not used
        self._takes_shortcuts = False
        self._company = Company([])
        self._factor = 1.0  # If the size of the batch only scales the loss, this stands in for it.
        if loss.is_batched:
            with borrowed_generators(), suppress(Exception):  # A record can be any object.
                trial = self._trial()
                if values := self._try_vmap(trial):
                    self.width = sizes.width(values)
                else:  # A loss that takes a shape from its labels never works under vmap.
                    self._company.records = self._search.for_every_record()
                self._choose_size(trial)

    def _try_vmap(self, trial: Trial) -> int | None:
        """Returns how many values vmap holds for a record's gradient, if it works and pays."""
        trained = self._loss.trained
        most = MOST_VALUES // sum(map(torch.numel, trained.values()))
        if min(most, self._batch_size) < LEAST_WIDTH:
            return None
        has_shortcuts = gains_from_sharing(self._loss.net) or probes_for(trained)
        if has_shortcuts and (values := trial.values_under_vmap(takes_shortcuts=True)):
            self._takes_shortcuts = True
            return values
        return trial.values_under_vmap(takes_shortcuts=False)

    def _choose_size(self, trial: Trial) -> None:
        if not self._may_use_batch_size(self._company.records):
            return
        # A loss that shows no coupling keeps the results that it had in release 0.5.0, unless
        # some classes need companions: all classes must be divided by the same size, which
        # must have room for the companions.
        companies = [self._company, *(self._fallbacks if self._fallbacks_mend() else ())]
        if most := max(len(each.records) for each in companies):
            self._batch_size = max(self._batch_size, 2 + most)
        elif not trial.couples_records():
            return
        if not self._company.records and (factor := trial.factor_at(self._batch_size)):
            self._factor = factor
        else:
            self.width, self._company.fills_batch = 0, True

    def _may_use_batch_size(self, companions: list[Any]) -> bool:
        with self._trial().in_eval_mode(torch.nn.Module):
            return self._search.may_use_batch_size(companions)

    def check(self, is_first_round: bool) -> None:
        """Refuses a loss that couples records, and warns if it may not train as it was meant."""
        trial = self._trial()
        if not self._company.records and trial.couples_records():
            if trial.couples_records(ignores_size=True) or self._search.uses_proportions([]):
                raise ValueError(
                    "one record's loss depends on other records of the batch, as in a Cox, ranking "
                    "or contrastive loss, in mixup, through the batch's mean, or through one_hot "
                    "without num_classes. Private training sees each record alone, so use a loss "
                    "of single records. Nothing was charged"
                )
        if self._factor != 1 or self._company.fills_batch:
            warn(
                f"the loss depends on the size of its batch, which counts as {self._batch_size}. "
                "Each step is already divided by the job's batch_size, and gradients far below "
                "clip drown in the noise, so it is better not to divide the loss"
            )
        # Beside a vectorised round, this search would be costly to repeat.
        if (is_first_round or not self.width) and (problem := self._problem_with_classes(trial)):
            warn_of_difference(f"{problem}. {ADVICE}")

    def _problem_with_classes(self, trial: Trial) -> str | None:
        unmended = (
            "the loss seems to need several classes in its batch, but sees each record alone, so "
            "some classes may be trained wrongly or left out"
        )
        mended = (
            "the loss needs several classes in its batch, so made-up records are added to it. They "
            "are not trained on, but they slow training down and distort what the loss logs"
        )
        if self._company.records:
            return mended
        with suppress(Exception):  # A record can be any object.
            with trial.in_eval_mode(torch.nn.Module):
                if self._loss.is_batched and self._search.differs_alone():
                    return unmended
            if self._search.guesses_classes():
                return mended if self._fallbacks_mend() else unmended
            if not self._loss.is_batched and self._search.for_every_record():
                return unmended
            if failure := self._search.failure_alone():
                if failure.losses is not None:
                    return (
                        "the loss is not finite in a batch of one class, so whole classes may be "
                        "left out. Take class weights such as pos_weight from public figures, and "
                        "not from the batch"
                    )
                return mended if self._fallbacks else unmended
        if trial.records:
            return None
        return (
            "the loss fails on made-up records, so it was not checked for coupling records; it "
            "sees each record alone"
        )

    def gradient(self, weights: Arrays, record: Any) -> Array:
        try:
            if self._company.records or self._company.fills_batch:
                return self._among(self._company, weights, record)
            return self._scaled(self._loss.gradient(weights, record))
        except Exception:
            for company in self._fallbacks:
                with suppress(Exception):
                    return self._among(company, weights, record)
            raise

    def gradients(self, weights: Arrays, batch: Any) -> Iterator[Array]:
        """Returns the gradients of a collated batch of `width` records."""
        reseed()
        rows = torch_vmap.gradients(self._loss, weights, batch, "different", self._takes_shortcuts)
        return map(self._scaled, rows)

    def _among(self, company: Company, weights: Arrays, record: Any) -> Array:
        size = self._batch_size if company.fills_batch else 0
        batch = [record] * max(2, size - len(company.records)) + company.records
        return self._loss.gradient_of_first(weights, batch, 1)

    def _scaled(self, gradient: Array) -> Array:
        if self._factor == 1:
            return gradient
        with numpy.errstate(all="ignore"):  # A record's extreme values must not raise an error.
            return gradient * self._factor

    def _fallbacks_mend(self) -> bool:
        # A small batch may have room only for those classes that also work alone.
        return any(
            self._search.is_mended_by(group)
            for each in self._fallbacks[:1]
            for group in (each.records, each.unthinned)
            if group
        )

    @cached_property
    def _fallbacks(self) -> list[Company]:
        """Only a record that has failed gets these companions, so it does not matter to the others
        which record has caused the search."""
        if self._loss.is_batched:
            with borrowed_generators(), suppress(Exception):
                groups = self._search.for_failing_records(self._company.records)
                return list(map(self._company_of, groups))
        return []

    def _company_of(self, group: list[Any]) -> Company:
        if not self._may_use_batch_size(group):
            return Company(group)
        # Needless companions would raise the size by which the loss is divided.
        room, kept = self._batch_size - 2, len(self._company.records)
        return Company(self._search.thinned(group, room, kept), fills_batch=True, unthinned=group)
