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
from functools import cached_property
from typing import Any

import numpy
import torch
from torch.utils.data import default_collate

from ..tensors import Array
from . import torch_vmap
from .forms import fields_of, made_up
from .gradients import ROUNDING, Arrays, gap_between
from .randomness import generator_states, reseed
from .torch_loss import RecordLoss

BATCH_RECORDS = 11  # An odd number leaves the classes unbalanced.
HALF_PRECISION = 0.05  # Rounding to 16 bits changes a gradient by a smaller share.
DROPOUT = torch.nn.modules.dropout._DropoutNd


class Trials:
    """Makes the trials of a round. It keeps only the last, because their records would take much
    memory if there are many forms."""

    def __init__(self, loss: RecordLoss, weights: Arrays) -> None:
        self.loss = loss
        # The weights move a little, because zeros would hide how a loss uses its inputs.
        draw = numpy.random.default_rng(0)
        self.weights = dict(weights) | {
            name: weights[name] + draw.normal(0, 0.01, weights[name].shape) for name in loss.trained
        }
        self._last: Trial | None = None

    def of(self, template: Any) -> Trial:
        if self._last is None or self._last.template is not template:
            self._last = Trial(self.loss, self.weights, template)
        return self._last


class Trial:
    """Tries a loss on records of the form of `template`."""

    def __init__(self, loss: RecordLoss, weights: Arrays, template: Any) -> None:
        self._loss, self._weights, self.template = loss, weights, template

    @cached_property
    def records(self) -> list[Any]:
        """Finds made-up records that the loss accepts."""
        by_flaws: defaultdict[tuple[bool, bool], list[Any]] = defaultdict(list)
        reseed(0)
        for record in made_up(self.template):
            with suppress(Exception), TensorWatch() as watch:
                is_finite = numpy.isfinite(self._alone(record)).all()
                # A record that is trimmed to a length of zero shows nothing of the loss.
                is_empty = any(0 in shape for shape in watch.shapes)
                by_flaws[is_empty, not is_finite].append(record)
            if len(by_flaws.get((False, False), [])) == BATCH_RECORDS:
                break
        return by_flaws[min(by_flaws)][:BATCH_RECORDS] if by_flaws else []

    def couples_records(self, ignores_size: bool = False) -> bool:
        """Says whether a batch's gradient is shown to differ from the sum of its records'. With
        `ignores_size`, a difference that comes from the size of the batch does not count."""
        if not self.records:
            return False
        reseed(0)
        for layers in DROPOUT, torch.nn.Module:
            with self.in_eval_mode(layers), suppress(Exception):
                before = generator_states()
                alone, together = self._sum_alone(self.records, ignores_size), self._together()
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
                    # Batches of one size use the same kernels, and so differ less in rounding.
                    tolerance = HALF_PRECISION / 5 if ignores_size else HALF_PRECISION
                    return self._gap_at_equal_lengths(ignores_size) > tolerance
        return False

    def factor_at(self, size: int) -> float | None:
        """Returns the factor by which a batch of this size scales all gradients, if any does."""
        records = self.records[:3]
        with self.in_eval_mode(torch.nn.Module), suppress(Exception):
            small = numpy.array([self._alone(record) for record in records])
            large = numpy.array([self._among_copies(record, size) for record in records])
            factor = float(numpy.linalg.norm(large)) / float(numpy.linalg.norm(small))
            if gap_between(small * factor, large) <= ROUNDING:
                return factor
        return None

    def values_under_vmap(self, takes_shortcuts: bool) -> int | None:
        """Returns how many values `vmap` holds for a record's gradient, or None if it fails."""
        with suppress(Exception):
            if self.records and self._vmap_agrees(takes_shortcuts):
                # The comparison ran without dropout.
                return self._vectorised("different", takes_shortcuts).values_per_record
        return None

    def _vmap_agrees(self, takes_shortcuts: bool) -> bool:
        """Says whether `vmap` gives the same gradients. Only dropout layers may be random, because
        records would share other draws, or get them by their position."""
        with self.in_eval_mode(DROPOUT):
            reseed()
            before = generator_states()
            with TensorWatch() as watch:
                alone = numpy.array([self._alone(record) for record in self.records])
            # A tensor that the loss keeps, say for a log, would be unusable after vmap.
            if generator_states() == before and not watch.alive:
                rows = numpy.array([*self._vectorised("error", takes_shortcuts)])
                return gap_between(alone, rows) <= ROUNDING
        return False

    def _vectorised(self, randomness: str, takes_shortcuts: bool) -> torch_vmap.Rows:
        batch = default_collate(self.records)
        return torch_vmap.gradients(self._loss, self._weights, batch, randomness, takes_shortcuts)

    def _sum_alone(self, records: list[Any], ignores_size: bool) -> Any:
        if ignores_size:
            return sum(self._among_copies(record, len(records)) for record in records)
        return sum(map(self._alone, records))

    def _among_copies(self, record: Any, size: int) -> Array:
        return self._loss.gradient_of_first(self._weights, [record] * size, 1)

    def _alone(self, record: Any) -> Array:
        return self._loss.gradient(self._weights, record)

    def _together(self) -> Array:
        return self._loss.gradient_of_first(self._weights, self.records, len(self.records))

    def _gap_at_equal_lengths(self, ignores_size: bool) -> float:
        """Batches only those records for which the loss makes tensors of the same shapes.

        A sound loss may trim a batch to its longest record and rely on the padding of the others,
        which made-up records lack.
        """
        batches: dict[str, list[Any]] = {}
        for record in self.records:
            with TensorWatch() as watch:
                self._alone(record)
            batches.setdefault(repr(watch.shapes), []).append(record)
        # With two more copies, no batch is as small as that of a record alone.
        filled = [batch + batch[:1] * 2 for batch in batches.values()]
        alone = [self._sum_alone(batch, ignores_size) for batch in filled]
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
    def in_eval_mode(self, kind: Any) -> Iterator[None]:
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


class TensorWatch(torch.overrides.TorchFunctionMode):  # type: ignore[misc]
    """Tracks the tensors that are made in a block: their shapes, and which still exist."""

    def __init__(self) -> None:
        super().__init__()
        self.alive: weakref.WeakValueDictionary[int, Any] = weakref.WeakValueDictionary()
        self.shapes: list[Any] = []  # without the first dimension, which counts records or classes
        self.guessed_classes: list[int] = []  # the widths of `one_hot` without `num_classes`

    def __torch_function__(self, call: Any, types: Any, args: Any = (), kwargs: Any = None) -> Any:
        kwargs = kwargs or {}
        result = call(*args, **kwargs)
        if call is torch.nn.functional.one_hot:
            classes = args[1] if len(args) > 1 else kwargs.get("num_classes", -1)
            if classes == -1:
                self.guessed_classes.append(result.shape[-1])
        if torch.is_tensor(result) and not any(result is each for each in args):
            self.alive[id(result)] = result
            if result.ndim > 1:
                self.shapes.append(result.shape[1:])
        return result
