# SPDX-License-Identifier: Apache-2.0
"""Warns of updates and records that a job accepts, although they defeat its purpose."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from functools import cache
from typing import Any

from ..base.errors import warn
from . import tensors
from .tensors import Array

HEAVY_CLIPPING = 10  # Clipping by a smaller factor is a normal part of private training.
HEAVY_ROUNDING = 0.5  # the share of a tensor's update that its type may lose without a warning
MOST_NAMED = 5


def some_of(items: Sequence[str]) -> str:
    """Lists the first items, and counts the others."""
    others = len(items) - MOST_NAMED
    return ", ".join(items[:MOST_NAMED]) + (f" and {others} more" if others > 0 else "")


def warn_of_repeats(records: Iterable[Hashable]) -> None:
    """Warns of equal records. They are never merged, because two people can have equal values."""
    if repeats := [count for count in Counter(records).values() if count > 1]:
        warn(
            f"{sum(repeats)} of this site's records are repeated, up to {max(repeats)} times. That "
            "is harmless if they belong to different people, but copies of one person's record, as "
            "from oversampling, multiply that person's epsilon"
        )


def check_discarded(
    update: Mapping[str, Array], types: Mapping[str, str], model: bytes, terms: Mapping[str, Any]
) -> None:
    """Warns of tensors whose changes never reach the model, in which they have these `types`."""
    before = cache(lambda: tensors.load(model)[0])  # `train` may have changed its own copy.
    for name, array in update.items():
        kind = types.get(name, "")
        if tensors.is_frozen(name, terms):
            if tensors.is_listed(name, terms, "trained"):
                warn(
                    f"the tensor {name!r} is not trained in spite of the job's tensors.trained, "
                    "because tensors.frozen comes first; narrow the frozen patterns"
                )
        elif kind.startswith(("I", "U")):
            if array.dtype.kind == "f" or (
                not _is_counter(name, array) and not tensors.are_equal(array, before()[name])
            ):
                warn(
                    f"the tensor {name!r} is not trained, because it has integers in the job's "
                    "first model; to train it, create the job with floating-point values, such "
                    "as 0.0"
                )
        elif kind in ("F16", "BF16") and _is_rounded_away(name, array, kind, before):
            warn(
                f"most of the update of {name!r} is rounded away, because the job's first model "
                f"has it as {kind}; create the job from a model in float32"
            )


def _is_counter(name: str, array: Array) -> bool:
    """Recognises the counters of batch normalisation, which Flower's lists name by position."""
    return name.endswith("num_batches_tracked") or (name.isdigit() and array.size == 1)


def _is_rounded_away(
    name: str, array: Array, kind: str, before: Callable[[], Mapping[str, Array]]
) -> bool:
    error = tensors.distance(array, tensors.rounded(array, kind))
    if not 0 < error < math.inf or before()[name].shape != array.shape:
        return False
    return error > HEAVY_ROUNDING * tensors.distance(array, before()[name])


def check_clipping(update: Mapping[str, Array], model: bytes, terms: Mapping[str, Any]) -> None:
    """Warns if a private job will scale the update down to almost nothing."""
    privacy = terms.get("privacy")
    if not privacy or privacy.get("adaptive"):  # An adaptive norm grows to fit the updates.
        return
    norms = {
        name: tensors.distance(before, update[name])
        for name, before in tensors.load(model)[0].items()
        if before.dtype.kind == "f" and not tensors.is_frozen(name, terms)
        if name in update and update[name].shape == before.shape
    }
    if math.hypot(*norms.values()) > HEAVY_CLIPPING * privacy["clip"]:
        warn(
            f"the update's norm is over {HEAVY_CLIPPING} times the job's privacy.clip, so little "
            f"of it counts. {max(norms, key=norms.__getitem__)!r} changed most; if that is a "
            "statistic of batch normalisation, scale the inputs or use group normalisation"
        )
