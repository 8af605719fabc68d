# SPDX-License-Identifier: Apache-2.0
"""Tries a PyTorch loss on made-up records, so that what follows from it reveals no real one.

Privacy does not depend on finding a loss that couples records, because it only ever sees one. Such
a loss is refused because it would spend the budget on another objective than its author meant.
"""

from __future__ import annotations

import weakref
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

import numpy
import torch
from torch.utils.data import default_collate

from ..tensors import Array
from .forms import fields_of, made_up
from .gradients import ROUNDING, Arrays, gap_between
from .randomness import generator_states, reseed
from .torch_loss import RecordLoss

BATCH_RECORDS = 11  # An odd number leaves the classes unbalanced.
HALF_PRECISION = 0.05  # Rounding to 16 bits changes a gradient by a smaller share.
DROPOUT = torch.nn.modules.dropout._DropoutNd


class Trial:
    """Finds made-up records of the form of `template` that the loss accepts."""

    def __init__(self, loss: RecordLoss, weights: Arrays, template: Any) -> None:
        self._loss = loss
        # Weights of zero, with which many models start, would hide how a loss uses its inputs.
        draw = numpy.random.default_rng(0)
        self._weights = dict(weights) | {
            name: weights[name] + draw.normal(0, 0.01, weights[name].shape) for name in loss.trained
        }
        by_flaws: defaultdict[tuple[bool, bool], list[Any]] = defaultdict(list)
        reseed(0)
        for record in made_up(template):
            with suppress(Exception), _TensorWatch() as watch:
                is_finite = numpy.isfinite(self._alone(record)).all()
                # A record that is trimmed to a length of zero shows nothing of the loss.
                is_empty = any(0 in shape for shape in watch.shapes)
                by_flaws[is_empty, not is_finite].append(record)
            if len(by_flaws.get((False, False), [])) == BATCH_RECORDS:
                break
        self.records = by_flaws[min(by_flaws)][:BATCH_RECORDS] if by_flaws else []

    def couples_records(self) -> bool:
        """Says whether a batch's gradient is shown to differ from the sum of its records'."""
        for layers in DROPOUT, torch.nn.Module:
            with self._in_eval_mode(layers), suppress(Exception):
                before = generator_states()
                alone, together = sum(map(self._alone, self.records)), self._together()
                if not numpy.isfinite(together).all() or gap_between(alone, together) <= ROUNDING:
                    return False
                norms = numpy.linalg.norm([alone, together], axis=1)
                if not norms[0] > ROUNDING * norms[1] and norms[1] > ROUNDING:
                    return True  # A record teaches nothing on its own.
                if not self._loss.is_batched:
                    return False
                if self._reads_several_records():
                    return True
                repeated = gap_between(together, self._together())
                if generator_states() == before and repeated <= ROUNDING:
                    return self._gap_at_equal_lengths() > HALF_PRECISION
        return False

    def can_vectorise(self) -> bool:
        with suppress(Exception):
            if self.records and self._vmap_agrees():
                # The comparison ran without dropout.
                self._loss.gradients(self._weights, self.records, "different")
                return True
        return False

    def _vmap_agrees(self) -> bool:
        """Says whether `vmap` gives the same gradients. Only dropout layers may be random, because
        records would share other draws, or get them by their position."""
        with self._in_eval_mode(DROPOUT):
            reseed()
            before = generator_states()
            with _TensorWatch() as watch:
                alone = numpy.array([self._alone(record) for record in self.records])
            # A tensor that the loss keeps, say for a log, would be unusable after vmap.
            if generator_states() == before and not watch.alive:
                rows = self._loss.gradients(self._weights, self.records, "error")
                return gap_between(alone, rows) <= ROUNDING
        return False

    def _alone(self, record: Any) -> Array:
        return self._loss.gradient(self._weights, record)

    def _together(self) -> Array:
        return self._loss.gradient_of_first(self._weights, self.records, len(self.records))

    def _gap_at_equal_lengths(self) -> float:
        """Batches only those records for which the loss makes tensors of the same shapes.

        A sound loss may trim a batch to its longest record and rely on the padding of the others,
        which made-up records lack.
        """
        batches: dict[str, list[Any]] = {}
        for record in self.records:
            with _TensorWatch() as watch:
                self._alone(record)
            batches.setdefault(repr(watch.shapes), []).append(record)
        # With two more copies, no batch is as small as that of a record alone.
        filled = [batch + batch[:1] * 2 for batch in batches.values()]
        alone = [self._alone(record) for batch in filled for record in batch]
        together = [self._loss.gradient_of_first(self._weights, each, len(each)) for each in filled]
        return gap_between(numpy.sum(alone, axis=0), numpy.sum(together, axis=0))

    def _reads_several_records(self) -> bool:
        """Follows each loss back to the inputs, which also works if the loss is random."""
        with self._loss.at(self._weights), suppress(Exception):
            batch, count = default_collate(self.records), len(self.records)
            fields = filter(torch.is_tensor, fields_of(batch))
            inputs = [field.requires_grad_() for field in fields if field.is_floating_point()]
            for value in self._loss.losses(batch, count):
                parts = torch.autograd.grad(value, inputs, retain_graph=True, allow_unused=True)
                rows = [part.reshape(count, -1) for part in parts if part is not None]
                own, other = torch.cat(rows, dim=1).norm(dim=1).topk(2).values
                if other > ROUNDING * own:
                    return True
        return False

    @contextmanager
    def _in_eval_mode(self, kind: Any) -> Iterator[None]:
        layers = [each for each in self._loss.net.modules() if isinstance(each, kind)]
        layers = [each for each in layers if each.training]

        def switch(is_training: bool) -> None:
            for layer in layers:
                layer.training = is_training
            self._loss.load(self._weights)

        switch(False)
        try:
            yield
        finally:
            switch(True)


class _TensorWatch(torch.overrides.TorchFunctionMode):  # type: ignore[misc]
    """Tracks the tensors that are made in a block: their shapes, and which still exist."""

    def __init__(self) -> None:
        super().__init__()
        self.alive: weakref.WeakValueDictionary[int, Any] = weakref.WeakValueDictionary()
        self.shapes: list[Any] = []  # without the first dimension, which counts records or classes

    def __torch_function__(self, call: Any, types: Any, args: Any = (), kwargs: Any = None) -> Any:
        result = call(*args, **(kwargs or {}))
        if torch.is_tensor(result) and not any(result is each for each in args):
            self.alive[id(result)] = result
            if result.ndim > 1:
                self.shapes.append(result.shape[1:])
        return result
