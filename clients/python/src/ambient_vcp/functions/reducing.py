# SPDX-License-Identifier: Apache-2.0
"""Finds the recipe by which a node recreates an object, as `pickle` and `copy` do.

Recipes run code, so they travel only from the caller to a node.
"""

from __future__ import annotations

import copyreg
import dataclasses
import functools
import types
import typing
from collections.abc import Callable
from pathlib import Path, PureWindowsPath
from typing import Any

from ..calls.encoding import type_name

PROTOCOL = 4
CACHED_FUNCTION = type(functools.lru_cache(len))
Recipe = tuple[Any, ...]


@dataclasses.dataclass(frozen=True)
class Result:
    """The object that a node gets by following a recipe."""

    recipe: Recipe


@dataclasses.dataclass(frozen=True)
class Extended:
    """A value that travels as usual. `begin` gets the layer before the value does, and `extend`
    once it has the value and its code."""

    value: Any
    extend: Callable[[Any], None]
    begin: Callable[[Any], None] = lambda layer: None


@dataclasses.dataclass(frozen=True)
class Encoded:
    """A value whose tree is already known."""

    tree: Any


def has_own_recipe(kind: type) -> bool:
    """Returns whether a class defines how its instances are copied."""
    for name in ("__reduce__", "__reduce_ex__", "__getstate__", "__setstate__"):
        home = getattr(getattr(kind, name, None), "__module__", None)
        if home not in (None, "enum", dataclasses.__name__):
            return True
    return False


def reduced(value: Any) -> Recipe:
    """Returns a callable, its arguments, and optionally a state, items and pairs to add."""
    kind = type(value)
    if recipe := _built_in_recipe(value):
        return recipe
    try:
        reduce = copyreg.dispatch_table.get(kind)
        found = reduce(value) if reduce else value.__reduce_ex__(PROTOCOL)
    except Exception as error:  # Classes refuse with all kinds of exceptions.
        raise TypeError(f"a {type_name(kind)} cannot be copied to another machine") from error
    if isinstance(found, str) or any(found[5:]):
        raise TypeError(f"a {type_name(kind)} cannot be copied to another machine")
    return tuple(found[:5])


def _built_in_recipe(value: Any) -> Recipe | None:
    """Returns a recipe for the types that `pickle` refuses or refers to by name."""
    kind = type(value)
    if kind in (staticmethod, classmethod):
        return kind, (value.__func__,)
    if kind is property:
        return kind, (value.fget, value.fset, value.fdel)
    if kind is functools.cached_property:
        return kind, (value.func,), {"attrname": value.attrname}
    if kind is CACHED_FUNCTION:
        options = value.cache_parameters()
        cache = Result((functools.lru_cache, (options["maxsize"], options["typed"])))
        return cache, (value.__wrapped__,)
    if kind is types.MethodType and type(value.__func__) is types.FunctionType:
        return kind, (value.__func__, value.__self__)
    if kind is functools.singledispatchmethod:
        return kind, (value.func,), {"dispatcher": value.dispatcher}
    if isinstance(value, Path) and isinstance(value, PureWindowsPath):
        return Path, (value.as_posix(),)  # Only Windows can create a WindowsPath.
    if kind is types.MappingProxyType:
        return kind, (dict(value),)
    if kind is typing.TypeVar:
        return kind, (value.__name__,)
    return None
