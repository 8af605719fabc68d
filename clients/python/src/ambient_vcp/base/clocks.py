# SPDX-License-Identifier: Apache-2.0
"""The functions that read the clock or the process id, which are the same in every task."""

import ast
import functools
import re

from .shared_lists import READINGS


def _pattern_of(kind: str) -> re.Pattern[str]:
    entries = "|".join(map(re.escape, READINGS[kind])).replace(r"\*", r"[\w.]*")
    return re.compile(rf"({entries})(\(\w+\))?")


# These match references: dotted names, followed for a call by its number of arguments or by "now".
CLOCK, PROCESS_ID, PROCESS = map(_pattern_of, ("clock", "process_id", "process"))


@functools.lru_cache(maxsize=4096)
def is_reading(reference: str) -> bool:
    return any(pattern.fullmatch(reference) for pattern in (CLOCK, PROCESS_ID, PROCESS))


def arguments_of(call: ast.Call | None) -> str:
    """Returns the end of a reference."""
    match call:
        case ast.Call(args=[ast.Constant("now" | "today"), *_]):
            return "(now)"
        case ast.Call(args=args):
            return f"({len(args)})"
    return ""
