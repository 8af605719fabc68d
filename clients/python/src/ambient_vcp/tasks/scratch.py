# SPDX-License-Identifier: Apache-2.0
"""Fits scratch space that the user has not asked for into the coordinator's limit."""

from __future__ import annotations

from typing import Any

from ..base.released_words import with_cause


class Preferred(int):
    """A size of scratch space for a task that can also make do with `least` bytes."""

    least = 0

    def __add__(self, needed: int) -> Preferred:
        return preferred(int(self) + needed, self.least + needed)


def preferred(size: int, least: int) -> Preferred:
    marked = Preferred(size)
    marked.least = least
    return marked


def shrink(body: dict[str, Any], outcome: dict[str, Any]) -> bool:
    """Lowers the scratch space of a submission that was refused for it, if a smaller one will do.
    This happens in place, so that the receipt is compared with what was granted."""
    if "problem" not in outcome:
        return False
    problem = with_cause(outcome["problem"])
    if problem.get("cause") != "scratch_over_limit":
        return False
    size = body.get("limits", {}).get("scratch_bytes")
    if not isinstance(size, Preferred) or problem["limit"] < size.least:
        return False
    body["limits"]["scratch_bytes"] = preferred(problem["limit"], size.least)
    return True
