# SPDX-License-Identifier: Apache-2.0
"""Warns of updates that a job accepts, although it discards most of what they have learned."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any

from ..base.errors import warn
from . import tensors
from .tensors import Array

HEAVY_CLIPPING = 10  # Clipping by a smaller factor is a normal part of private training.


def check_integers(
    update: Mapping[str, Array], types: Mapping[str, str], terms: Mapping[str, Any]
) -> None:
    """Warns of tensors that were trained as floats, but whose `types` in the model are integers."""
    for name, array in update.items():
        is_integer = types.get(name, "").startswith(("I", "U"))
        if is_integer and array.dtype.kind == "f" and not tensors.is_frozen(name, terms):
            warn(
                f"the tensor {name!r} is not trained, because it has integers in the job's first "
                "model; to train it, create the job with floating-point values, such as 0.0"
            )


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
