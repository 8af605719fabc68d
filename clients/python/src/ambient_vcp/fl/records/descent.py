# SPDX-License-Identifier: Apache-2.0
"""Private gradient descent for models in numpy."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import numpy

from ...base.errors import warn
from ..tensors import Array
from .learner import Arrays, current_round


def descend(
    gradient: Callable[..., Arrays], *columns: Sequence[Any], rate: float
) -> dict[str, Array]:
    """Takes the job's steps of DP-SGD (Abadi et al. 2016, arXiv 1607.00133) from the round's model,
    and returns the weights that `train` must return.

    `columns` have one entry for each record, such as its features and its label.
    `gradient(weights, *entries)` returns one record's gradient for each floating-point tensor that
    is not frozen. It must not depend on other records, and the learning `rate` on none at all, not
    even on their number.
    """
    round = current_round()
    if len({len(column) for column in columns}) != 1:
        raise ValueError("pass one or more columns of equal length, with an entry for each record")
    if not 0 < rate < math.inf:
        raise ValueError(f"rate must be a positive number, not {rate!r}")
    # pandas would take a position for a label.
    rows = [getattr(column, "iloc", column) for column in columns]
    names = list(filter(round.can_train, round.start))

    def gradients(weights: Arrays, sample: list[int]) -> Iterator[Array]:
        for position in sample:
            try:
                parts = gradient(weights, *(column[position] for column in rows))
            except ArithmeticError as error:
                # A model can be built to overflow on one record, which a crash would then reveal.
                warn(f"a record is left out of a step, because its gradient failed: {error!r}")
            else:
                yield numpy.concatenate([_part(parts, name, weights) for name in names])

    def step(weights: Arrays, noisy: Arrays) -> Arrays:
        return {name: weights[name] - rate * noisy[name] for name in names}

    return round.train(len(columns[0]), names, gradients, step)


def _part(parts: Arrays, name: str, weights: Arrays) -> Array:
    if name not in parts:
        raise ValueError(f"the gradient lacks {name!r}; return it, or list it in tensors.frozen")
    part = numpy.asarray(parts[name], numpy.float64)
    if part.squeeze().shape != weights[name].squeeze().shape:
        raise ValueError(
            f"one record's gradient of {name!r} has the shape {part.shape}; "
            f"in the model it is {weights[name].shape}"
        )
    return part.ravel()
