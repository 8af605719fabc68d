# SPDX-License-Identifier: Apache-2.0
"""The gradients of a PyTorch dataset's records, several at a time where that is safe."""

from __future__ import annotations

import copy
from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import Any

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
        self._form: str | None = None  # of the records that are vectorised

    def prepare(self, weights: Arrays, survey: Survey) -> None:
        super().prepare(weights, survey)
        template = survey.template
        if type(self._dataset) is torch.utils.data.TensorDataset:  # It has a form even if empty.
            template = tuple(each.new_zeros(each.shape[1:]) for each in self._dataset.tensors)
        trial = Trial(self._loss, weights, template)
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
        elif self._width >= LEAST_WIDTH and trial.can_vectorise():
            with suppress(Exception):  # The trial ran without dropout.
                self._loss.gradients(weights, trial.records, "different")
                self._form = form_of(template)

    def _of_records(self, weights: Arrays, records: Iterable[Any]) -> Iterator[Array]:
        waiting = []
        for record in records:
            if self._form is None or form_of(record) != self._form:
                yield from super()._of_records(weights, [record])
                continue
            # A dataset may read every record into the same buffer.
            waiting.append(map_fields(_copy_of, record))
            if len(waiting) == self._width:
                yield from self._vectorised(weights, waiting)
                waiting = []
        if waiting:
            yield from self._vectorised(weights, waiting)

    def _vectorised(self, weights: Arrays, records: list[Any]) -> list[Array]:
        """Always fills the width, so that other records do not even choose a record's kernels."""
        reseed()
        filled = records + records[:1] * (self._width - len(records))
        try:
            return list(self._loss.gradients(weights, filled, "different")[: len(records)])
        except Exception as error:
            self.failure = self.failure or error
        if len(records) == 1:
            return []
        return self._vectorised(weights, records[::2]) + self._vectorised(weights, records[1::2])


def _copy_of(field: Any) -> Any:
    return field.detach().clone() if torch.is_tensor(field) else copy.copy(field)
