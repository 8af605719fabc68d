# SPDX-License-Identifier: Apache-2.0
"""Differentiates a loss for many records at once. No operation in `vmap` sees more than one."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import nullcontext
from functools import partial
from typing import Any

import numpy
import torch

from ..tensors import Array
from .forms import map_fields
from .gradients import Arrays
from .torch_loss import RecordLoss, to_numpy
from .torch_shortcuts import FactoredLinear, SharedRows, gains_from_sharing, probes_for


class Rows:
    """The gradients of a batch's records. A tensor's gradient is its entry in `parts`, plus the
    product of its `factors` if it has any."""

    def __init__(self, parts: dict[str, Any], factors: dict[str, tuple[Any, Any]]) -> None:
        self.values_per_record = 1  # how many are held in memory
        self._size = 0
        self._parts: list[tuple[slice, Array]] = []
        self._products: list[tuple[slice, Array, Array, Array | None]] = []
        for path, part in parts.items():
            self._count, size = len(part), part[0].numel()
            place = slice(self._size, self._size + size)
            self._size += size
            # vmap does not repeat a result that depends on no record, such as an unused weight's.
            is_unused = path in factors and part.stride(0) == 0 and not part[0].any()
            values = None if is_unused else to_numpy(part.reshape(len(part), size))
            self.values_per_record += 0 if is_unused else size
            if path in factors:
                outputs, inputs = (to_numpy(each.cpu().double()) for each in factors[path])
                self._products.append((place, outputs, inputs, values))
            elif values is not None:
                self._parts.append((place, values))

    def __iter__(self) -> Iterator[Array]:
        """Puts each row together when it is needed, so that it stays in the processor's cache."""
        for record in range(self._count):
            row = numpy.empty(self._size)
            for place, values in self._parts:
                row[place] = values[record]
            for place, outputs, inputs, rest in self._products:
                matrix = row[place].reshape(-1, inputs.shape[-1])
                with numpy.errstate(all="ignore"):  # A record's infinity must not raise an error.
                    numpy.matmul(outputs[record].T, inputs[record], out=matrix)
                    if rest is not None:
                        row[place] += rest[record]
            yield row


def gradients(
    loss: RecordLoss, weights: Arrays, batch: Any, randomness: str, takes_shortcuts: bool
) -> Rows:
    """Returns the gradient of each record in a collated batch. The loss gets each one doubled."""
    whole = torch.nn.ModuleList([loss.net])
    whole.forward = lambda pair: loss.losses(pair, 2)[0]
    paths = {id(each): path for path, each in whole.named_parameters()}
    fixed = {path: each.detach() for path, each in whole.named_parameters()}
    trained = {paths[id(each)]: each.detach() for each in loss.trained.values()}
    shares_rows = takes_shortcuts and gains_from_sharing(loss.net)

    def double(field: Any) -> Any:
        return field.expand(2, *field.shape) if shares_rows else torch.stack([field, field])

    def loss_of(record: Any, parameters: dict[str, Any], probes: dict[str, Any]) -> Any:
        pair, linear = map_fields(double, record), FactoredLinear(parameters, probes)
        with SharedRows() if shares_rows else nullcontext(), linear if probes else nullcontext():
            return torch.func.functional_call(whole, fixed | parameters, (pair,)), linear.inputs

    def differentiate(record: Any) -> Any:
        probes = probes_for(trained) if takes_shortcuts else {}
        value, backward, inputs = torch.func.vjp(
            partial(loss_of, record), trained, probes, has_aux=True
        )
        # Unlike torch.func.grad, this records no graph of the backward pass.
        parts, outputs = backward(torch.ones_like(value), retain_graph=False, create_graph=False)
        return value, parts, {path: (outputs[path], inputs[path]) for path in inputs}

    with loss.at(weights):
        values, parts, factors = torch.vmap(differentiate, randomness=randomness)(batch)
    if values.requires_grad:
        raise ValueError("vmap cannot follow a parameter that the loss holds on its own")
    return Rows(parts, factors)
