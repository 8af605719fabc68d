# SPDX-License-Identifier: Apache-2.0
"""The gradients of a PyTorch dataset's records, several at a time where that is safe."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from typing import Any

import numpy
import torch

from ...base.errors import warn
from ..tensors import Array
from .forms import form_of, map_fields
from .gradients import Arrays, Gradients, Survey
from .randomness import reseed
from .torch_loss import RecordLoss
from .torch_trials import Trial

# With fewer records or more values at a time, vmap is slower than a loop.
LEAST_WIDTH, MOST_VALUES = 4, 1 << 21


class TorchGradients(Gradients):
    """Computes at most `width` gradients at a time."""

    def __init__(self, loss: RecordLoss, dataset: Any, width: int) -> None:
        super().__init__(len(dataset), lambda position: dataset[position], loss.gradient)
        self._loss = loss
        self._dataset = dataset
        self._width = min(width, MOST_VALUES // sum(map(torch.numel, loss.trained.values())))
        self._is_vectorised: dict[str, bool] = {}  # by form

    def prepare(self, weights: Arrays, survey: Survey) -> None:
        super().prepare(weights, survey)
        self._start = weights
        trial = Trial(self._loss, weights, _declared_template(self._dataset) or survey.template)
        if not trial.records:
            if self.count:
                warn(
                    "the loss fails on made-up records, so it was not checked for coupling "
                    "records; it sees each record alone"
                )
        elif trial.couples_records():
            raise ValueError(
                "one record's loss depends on other records of the batch, as in a Cox, ranking or "
                "contrastive loss, in mixup, or through the batch's mean or size. Private training "
                "sees each record alone, so use a loss of single records. Nothing was charged"
            )

    def of_sample(self, weights: Arrays, sample: list[int]) -> Iterator[Array]:
        waiting: dict[str, list[Any]] = {}
        for record in self._shuffled(sample):
            if (form := self._vectorised_form(record)) is None:
                yield from self._of_records(weights, [record])
                continue
            # A dataset may read every record into the same buffer.
            waiting.setdefault(form, []).append(map_fields(_copy_of, record))
            if len(waiting[form]) == self._width:
                yield from self._vectorised(weights, waiting.pop(form))
        for records in waiting.values():
            yield from self._vectorised(weights, records)

    def _vectorised_form(self, record: Any) -> str | None:
        """Returns the record's form if vmap works for it. Each form has its own trial, so that no
        record has a say in how another's gradient is computed."""
        if self._width < LEAST_WIDTH:
            return None
        with suppress(Exception):  # A record can be any object.
            if (form := form_of(record)) not in self._is_vectorised:
                self._is_vectorised[form] = Trial(self._loss, self._start, record).can_vectorise()
            if self._is_vectorised[form]:
                return form
        return None

    def _vectorised(self, weights: Arrays, records: list[Any]) -> list[Array]:
        """Always fills the width, so that other records do not even choose a record's kernels."""
        reseed()
        filled = records + records[:1] * (self._width - len(records))
        with suppress(Exception):
            return list(self._loss.gradients(weights, filled, "different")[: len(records)])
        if len(records) == 1:
            return list(self._of_records(weights, records))
        return self._vectorised(weights, records[::2]) + self._vectorised(weights, records[1::2])


def _declared_template(dataset: Any) -> tuple[Any, ...] | None:
    """Returns a record of zeros if the dataset has a form even when it is empty."""
    if type(dataset) is torch.utils.data.Subset:
        return _declared_template(dataset.dataset)
    if type(dataset) is torch.utils.data.ConcatDataset:
        return _declared_template(dataset.datasets[0])
    if type(dataset) is torch.utils.data.TensorDataset:
        return tuple(each.new_zeros(each.shape[1:]) for each in dataset.tensors)
    return None


def _copy_of(field: Any) -> Any:
    if isinstance(field, numpy.ndarray):
        return field.copy()
    return field.detach().clone() if torch.is_tensor(field) else field
