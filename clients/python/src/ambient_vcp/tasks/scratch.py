# SPDX-License-Identifier: Apache-2.0
"""Fits scratch space that the user has not asked for into the coordinator's limit."""

from __future__ import annotations

import re
from typing import Any

# A refusal is the only response that has the limit.
LIMIT = re.compile(r"at most (\d+) bytes of scratch space")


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
    limit = LIMIT.search(str(outcome.get("problem", "")))
    size = body.get("limits", {}).get("scratch_bytes") if limit else None
    if limit is None or not isinstance(size, Preferred) or int(limit[1]) < size.least:
        return False
    body["limits"]["scratch_bytes"] = preferred(int(limit[1]), size.least)
    return True
