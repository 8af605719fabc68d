# SPDX-License-Identifier: Apache-2.0
"""Private gradient descent for models in numpy."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Any

import numpy

from ..cells import number_in
from ..tensors import Array
from .gradients import Arrays, Gradients
from .learner import current_round


def descend(
    gradient: Callable[..., Arrays], *columns: Sequence[Any], rate: float
) -> dict[str, Array]:
    """Takes the job's steps of DP-SGD (Abadi et al. 2016, arXiv 1607.00133) from the round's model,
    and returns the weights that `train` must return.

    `columns` have one entry for each record, such as its features and its label.
    `gradient(weights, *entries)` returns one record's gradient for each floating-point tensor that
    is not frozen. It must not depend on other records, and the learning `rate` on none at all, not
    even on their number. A record for which it fails is left out.
    """
    round = current_round()
    if len({len(column) for column in columns}) != 1:
        raise ValueError("pass one or more columns of equal length, with an entry for each record")
    if not 0 < rate < math.inf:
        raise ValueError(f"rate must be a positive number, not {rate!r}")
    # pandas would take a position for a label.
    rows = [getattr(column, "iloc", column) for column in columns]
    names = list(filter(round.can_train, round.start))

    def read(position: int) -> list[Any]:
        # The checks run some records more often, which must not matter to code that writes to them.
        return [_copy_of(column[position]) for column in rows]

    def vector(weights: Arrays, entries: list[Any]) -> Array:
        parts = gradient(weights, *entries)
        return numpy.concatenate([_part(parts, name, weights) for name in names])

    def compute(weights: Arrays, entries: list[Any]) -> Array:
        try:
            return vector(weights, entries)
        except Exception:
            # One odd cell changes the type of its whole column, which must not fail other records.
            with suppress(Exception):
                return vector(weights, [_as_numbers(entry) for entry in entries])
            raise

    def step(weights: Arrays, noisy: Arrays) -> Arrays:
        return {name: weights[name] - rate * noisy[name] for name in names}

    return round.train(names, Gradients(len(columns[0]), read, compute), step)


def _copy_of(entry: Any) -> Any:
    if type(entry) in (list, tuple):
        return type(entry)(map(_copy_of, entry))
    if type(entry) is dict:
        return {name: _copy_of(each) for name, each in entry.items()}
    return entry.copy() if isinstance(entry, numpy.ndarray) else entry


def _as_numbers(entry: Any) -> Any:
    """Turns text that spells a number into that number, and whole numbers into integers."""
    if hasattr(entry, "iloc"):
        return entry.map(_as_numbers)
    if isinstance(entry, numpy.ndarray):
        return numpy.array(_as_numbers(entry.tolist()))
    if isinstance(entry, list):
        return [_as_numbers(each) for each in entry]
    if isinstance(entry, dict):
        return {name: _as_numbers(each) for name, each in entry.items()}
    if (number := number_in(entry)) is None:
        return entry
    return int(number) if number.is_integer() else number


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
