# SPDX-License-Identifier: Apache-2.0
"""The gradients of a PyTorch dataset's records, several at a time where that is safe."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import suppress
from itertools import chain, islice
from typing import Any

import numpy
import torch
from torch.utils.data import default_collate

from ...base.errors import warn, warn_of_difference
from ..advice import warn_of_repeats
from ..tensors import Array
from .forms import blank, form_of, map_fields
from .gradients import Arrays, Gradients, Survey, shuffled
from .torch_datasets import Table, declared_template, has_foreign_subset
from .torch_loss import RecordLoss
from .torch_recipes import Recipe, Sizes
from .torch_trials import Trials


class TorchGradients(Gradients):
    """Reads records, and computes each gradient by the recipe for its record's form."""

    def __init__(self, loss: RecordLoss, dataset: Any, sizes: Sizes) -> None:
        super().__init__(len(dataset), lambda position: dataset[position], self._gradient)
        self._loss = loss
        self._dataset = dataset
        self._table = Table.of(dataset)
        self._template = declared_template(dataset)
        self._sizes = sizes
        self._recipes: dict[str, Recipe] = {}  # by form

    def prepare(self, weights: Arrays, survey: Survey) -> None:
        if has_foreign_subset(self._dataset):
            warn_of_difference(
                "the dataset is a Subset that privacy.split did not choose. With random_split, "
                "train_test_split or a range of rows, one patient changes which others are "
                "trained on, and the noise does not cover that. Use Subset(dataset, part) with an "
                "unchanged part from privacy.split(ids), and one id for each record of the dataset"
            )
        self._trials = Trials(self._loss, weights)
        super().prepare(weights, survey)

    def _check_loss(self, template: Any, is_first_round: bool) -> None:
        template = self._template or template
        if template is not None and (recipe := self._recipe_for(template)):
            recipe.check(is_first_round)
        elif self.count:
            warn("no records like these can be made up, so the loss was not checked for coupling")

    def of_sample(self, weights: Arrays, sample: list[int]) -> Iterator[Array]:
        if self._table and (recipe := self._recipe_for(self._template)) and recipe.width:
            positions = iter(shuffled(sample))
            while part := list(islice(positions, recipe.width)):
                yield from self._vectorised(weights, recipe, part, self._table.batch, self._read)
        else:
            yield from self._by_form(weights, sample)

    def _by_form(self, weights: Arrays, sample: list[int]) -> Iterator[Array]:
        waiting: dict[Recipe, list[Any]] = {}
        for record in self._each(self._read, shuffled(sample)):
            if not (recipe := self._recipe_for(record)) or not recipe.width:
                yield from self._of_records(weights, [record])
                continue
            # A dataset may read every record into the same buffer.
            waiting.setdefault(recipe, []).append(map_fields(_copy_of, record))
            if len(waiting[recipe]) == recipe.width:
                yield from self._vectorised(weights, recipe, waiting.pop(recipe))
        for recipe, records in waiting.items():
            yield from self._vectorised(weights, recipe, records)

    def _recipe_for(self, record: Any) -> Recipe | None:
        try:
            if (form := form_of(record)) not in self._recipes:
                self._recipes[form] = Recipe(self._trials, blank(record), self._sizes)
            return self._recipes[form]
        except Exception:  # A record can be any object.
            return None

    def _gradient(self, weights: Arrays, record: Any) -> Array:
        return (self._recipe_for(record) or self._loss).gradient(weights, record)

    def _vectorised(
        self,
        weights: Arrays,
        recipe: Recipe,
        items: list[Any],
        collate: Callable[[list[Any]], Any] = default_collate,
        read: Callable[[Any], Any] = lambda record: record,
    ) -> Iterator[Array]:
        """Always fills the width, so that other records do not even choose a record's kernels.
        The `items` are records, or the positions of records."""
        with suppress(Exception):
            batch = collate(items + items[:1] * (recipe.width - len(items)))
            return islice(recipe.gradients(weights, batch), len(items))
        if len(items) == 1:
            return self._of_records(weights, self._each(read, items))
        return chain.from_iterable(
            self._vectorised(weights, recipe, half, collate, read)
            for half in (items[::2], items[1::2])
        )

    def _survey(self) -> Any:
        if self._table is None:
            return super()._survey()
        warn_of_repeats(self._table.digests())
        return self._template if self.count else None


def _copy_of(field: Any) -> Any:
    if isinstance(field, numpy.ndarray):
        return field.copy()
    if torch.is_tensor(field):
        return (field.detach() if field.requires_grad else field).clone()
    return field
