# SPDX-License-Identifier: Apache-2.0
"""Recreates a generic function."""

from functools import singledispatch
from typing import Any


def dispatcher(registry: dict[type, Any]) -> Any:
    generic = singledispatch(registry[object])
    for kind, function in registry.items():
        generic.register(kind, function)
    return generic
