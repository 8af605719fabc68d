# SPDX-License-Identifier: Apache-2.0
"""The tests from which the checks of objects are made. All demand exact types, because a node can
imitate the attributes of any object with a Bunch."""

from __future__ import annotations

from typing import Any

import numpy as np

from .building import Refused

NUMBERS = "biufc"  # as kinds of numpy's types


def require(condition: Any, fault: str) -> None:
    if not condition:
        raise Refused(fault)


def is_int(value: Any) -> bool:
    return type(value) is int or isinstance(value, np.integer)


def is_text(value: Any, *texts: str) -> bool:
    return type(value) is str and value in texts


def is_splitter(cv: Any) -> bool:
    """Returns whether the indices of the splits are computed here, and not given by the result."""
    is_given = type(cv).__name__ == "_CVIterableWrapper" or not hasattr(type(cv), "split")
    return cv is None or is_int(cv) or not is_given


def holds_frozen(value: Any) -> bool:
    """Returns whether a value contains an estimator that keeps a node's state through a new fit."""
    if hasattr(type(value), "get_params"):
        return type(value).__name__ == "FrozenEstimator" or holds_frozen(vars(value))
    if isinstance(value, np.ndarray):
        return value.dtype.hasobject and holds_frozen(np.asarray(value).tolist())
    if isinstance(value, dict):
        return holds_frozen([*value.values()])
    return isinstance(value, (list, tuple)) and any(map(holds_frozen, value))


def count(value: Any, what: str, least: int = 0, most: int = 2**31 - 1) -> int:
    require(is_int(value) and least <= value <= most, f"{what} is out of range")
    return int(value)


def array(value: Any, what: str, shape: Any = None, kinds: str = NUMBERS) -> Any:
    """Returns an array of one of these kinds. In `shape`, None stands for any length."""
    is_array = type(value) is np.ndarray and value.dtype.isnative
    require(is_array and value.dtype.kind in kinds, f"{what} has the wrong type")
    if shape is not None:
        lengths = zip(shape, value.shape, strict=False)
        fits = value.ndim == len(shape) and all(it in (None, found) for it, found in lengths)
        require(fits, f"{what} has the wrong shape")
    return value


def indices(value: Any, what: str, end: int, shape: Any = (None,), start: int = 0) -> Any:
    """Returns a copy of an array of indices. The original could also be part of an object that
    changes it later."""
    array(value, what, shape, "iu")
    is_inside = not value.size or start <= int(value.min()) <= int(value.max()) < end
    require(is_inside, f"{what} has an index that is out of range")
    return value.copy()


def detached(estimator: Any) -> Any:
    """Returns a shallow copy. The original could also be a step of a pipeline, which fits it again
    after it has been checked."""
    twin = object.__new__(type(estimator))
    vars(twin).update(vars(estimator))
    return twin


def items(value: Any, what: str, length: int | None = None) -> Any:
    is_list = type(value) in (list, tuple)
    require(is_list and length in (None, len(value)), f"{what} has the wrong length")
    return value


def one_or_more(value: Any) -> Any:
    return value if type(value) in (list, tuple) else [value]
