# SPDX-License-Identifier: Apache-2.0
"""Matches Flower's lists of arrays with the named tensors of a model."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from ..fl import Array, Weights


def are_positions(names: Iterable[str]) -> bool:
    return all(name.isdecimal() for name in names)


def order_of(weights: Weights, names: Sequence[str] | None) -> list[str]:
    """Returns the model's names in the client's order. A guess could swap two layers unnoticed."""
    if not names and are_positions(weights):
        return sorted(weights, key=int)
    if not names or set(names) != set(weights):
        raise ValueError(f"pass `names` to give the client's order of {sorted(weights)}")
    return list(names)


def name_arrays(order: Sequence[str], arrays: Iterable[Array]) -> dict[str, Array]:
    """Names a client's arrays. The coordinator decides whether missing ones were needed."""
    returned = list(arrays)
    if len(returned) > len(order):
        raise ValueError(f"the client returned {len(returned)} arrays; the model has {len(order)}")
    return dict(zip(order, returned, strict=False))
