# SPDX-License-Identifier: Apache-2.0
"""Differentiates a PyTorch loss for single records, and undoes what they leave in the net."""

from __future__ import annotations

import copy
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any

import numpy
import torch
from torch.utils.data import default_collate

from ..tensors import Array
from .gradients import Arrays

# A frozen tensor with more values is restored only if PyTorch has noticed a write to it.
LARGE_TENSOR_VALUES = 1 << 20
CONTAINERS = dict, OrderedDict, defaultdict, Counter, list, deque


class RecordLoss:
    """The user's `loss` as a function of the tensors `names` in the net's `state`.

    The loss gets a batch that has one record twice, because `squeeze()` would remove the dimension
    of a batch of one. If it is not `is_batched`, a batch of one is tried first.
    """

    def __init__(
        self,
        net: Any,
        loss: Callable[[Any, Any], Any],
        state: dict[str, Any],
        names: list[str],
        is_batched: bool,
    ) -> None:
        self.net = net
        self.is_batched = is_batched
        self.trained = {name: state[name] for name in names}
        self._loss = loss
        self._state = state
        self._parameters = list(net.parameters())
        self._loaded: Arrays | None = None
        net.zero_grad(set_to_none=True)

    def load(self, weights: Arrays) -> None:
        """Puts the weights into the net, which returns to its present state after every batch."""
        with torch.no_grad():
            for name, tensor in self._state.items():
                tensor.copy_(torch.tensor(weights[name]))
        self._loaded, self._snapshot = weights, _Snapshot(self.net)

    @contextmanager
    def at(self, weights: Arrays) -> Iterator[None]:
        """Runs a block with these weights, and undoes its effects on the net."""
        if weights is not self._loaded:
            self.load(weights)
        try:
            yield
        finally:
            self._snapshot.restore()
            for parameter in self._parameters:
                parameter.grad = None

    def losses(self, batch: Any, records: int) -> Any:
        losses = self._loss(self.net, batch)
        shape = tuple(getattr(losses, "shape", ()))
        if shape[:1] != (records,) or losses.numel() != records:
            raise ValueError(
                f"loss must return one value for each record, but has the shape {shape} for "
                f'{records} records: use reduction="none", and give outputs and labels one shape'
                + (". If a record has several values, add them up" if len(shape) > 1 else "")
            )
        return losses.reshape(records)

    def values(self, weights: Arrays, records: list[Any]) -> Array:
        """Returns the loss of each record in a batch."""
        with self.at(weights):
            return to_numpy(self.losses(default_collate(records), len(records)).detach())

    def gradient(self, weights: Arrays, record: Any) -> Array:
        """Returns one record's gradient."""
        if not self.is_batched:
            with suppress(Exception):
                return self.gradient_of_first(weights, [record], 1)
        return self.gradient_of_first(weights, [record, record], 1)

    def gradient_of_first(self, weights: Arrays, records: list[Any], count: int) -> Array:
        """Returns the gradient of the sum of the first `count` losses in a batch."""
        with self.at(weights):
            self.losses(default_collate(records), len(records))[:count].sum().backward()
            if all(each.grad is None for each in self.trained.values()):
                raise ValueError("the loss uses no trained parameter of the net that it is given")
            parts = [
                torch.zeros_like(each) if each.grad is None else each.grad.to_dense()
                for each in self.trained.values()
            ]
            return torch.cat([part.reshape(-1) for part in parts]).cpu().double().numpy()


def to_numpy(tensor: Any) -> Array:
    return (tensor if tensor.dtype == torch.float64 else tensor.float()).cpu().numpy()


class _Snapshot:
    """The attributes, buffers and parameters of a net's layers."""

    def __init__(self, net: Any) -> None:
        holders: list[Any] = [vars(layer) for layer in net.modules()]
        holders += [
            value
            for attributes in holders
            for name, value in attributes.items()
            if type(value) in CONTAINERS and "_hooks" not in name
        ]
        self._holders = [(holder, copy.copy(holder)) for holder in holders]
        held = [
            each
            for holder in holders
            for each in (holder.values() if isinstance(holder, dict) else holder)
        ]
        self._arrays = [
            (each, each.copy())
            for each in held
            if type(each) is numpy.ndarray
            if each.flags.writeable and each.size <= LARGE_TENSOR_VALUES
        ]
        # Detaching shares the memory and the count of writes, and needs no `no_grad`.
        self._tensors = [
            (each, each.detach(), each.detach().clone(), each._version)
            for each in held
            if torch.is_tensor(each) and each.is_leaf and _is_writable(each)
        ]

    def restore(self) -> None:
        for holder, content in self._holders:
            holder.clear()
            (holder.update if isinstance(holder, dict) else holder.extend)(content)
        for array, values in self._arrays:
            array[...] = values
        for tensor, memory, values, version in self._tensors:
            tensor.data = memory
            is_cheap = tensor.requires_grad or values.numel() <= LARGE_TENSOR_VALUES
            if is_cheap or tensor._version != version:
                memory.copy_(values)


def _is_writable(tensor: Any) -> bool:
    return tensor.layout == torch.strided and 0 not in tensor.stride() and not tensor.is_inference()
