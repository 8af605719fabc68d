# SPDX-License-Identifier: Apache-2.0
"""Patches, as README.md describes them, and the members that they alter."""

import json
import re
from collections.abc import Iterator
from typing import Any

Patch = list[list[Any]]


def step(value: Any, token: str) -> Any:
    return int(token) if isinstance(value, list) else token


def find(value: Any, pointer: str) -> Any:
    for token in pointer.split("/")[1:]:
        value = value[step(value, token)]
    return value


def patched(value: Any, patch: Patch) -> Any:
    value = json.loads(json.dumps(value))  # unlike deepcopy, this separates shared parts
    for pointer, *new in patch:
        path, _, token = pointer.rpartition("/")
        parent = find(value, path)
        if new:
            parent[step(parent, token)] = new[0]
        else:
            del parent[step(parent, token)]
    return value


def leaves(value: Any, pointer: str = "") -> Iterator[str]:
    """Yields the pointers of all numbers, texts and truth values."""
    if isinstance(value, dict | list):
        for token, each in value.items() if isinstance(value, dict) else enumerate(value):
            yield from leaves(each, f"{pointer}/{token}")
    elif value is not None:
        yield pointer


def member(pointer: str) -> str:
    """Returns the pointer with `*` for indexes and for the names of environment variables."""
    return re.sub(r"/\d+(?=/|$)|(?<=/env)/.*", "/*", pointer)
