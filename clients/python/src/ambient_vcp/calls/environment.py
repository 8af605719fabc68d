# SPDX-License-Identifier: Apache-2.0
"""Chooses the interpreter and the packages with which a call runs."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from ..work import Work


@dataclass(frozen=True)
class Environment:
    """Everything that a call finds on a node, apart from its own code and values."""

    module: str  # the interpreter's id
    files: list[Any] = field(default_factory=list)  # more items for the option `files`
    path: list[str] = field(default_factory=list)  # entries for sys.path
    provides: frozenset[str] = frozenset()  # top-level modules beyond the standard library


async def environment(work: Work, packages: Sequence[str], imports: frozenset[str]) -> Environment:
    """Returns the environment for calls with the option `packages`, whose code and arguments need
    the top-level modules `imports`. The caller reports those that are not provided."""
    if packages:
        raise TypeError("packages= is not supported by this version")
    return Environment(await work.interpreter())
