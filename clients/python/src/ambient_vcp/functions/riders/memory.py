# SPDX-License-Identifier: Apache-2.0
"""Reports in the log that a call caught the error of a failed allocation."""

import builtins
import sys
from typing import Any

HOOK = "__caught__"
# A size beyond 32 bits makes Python and numpy raise an OverflowError or a ValueError instead.
TOO_LARGE = (
    "cannot fit 'int' into an index-sized",
    "Python int too large to convert to C ssize_t",
    "repeated bytes are too long",
    "repeated string is too long",
    "array is too big",
    "Maximum allowed dimension exceeded",
    "Maximum allowed size exceeded",
)
was_refused = False


def install(prefix: str) -> None:
    setattr(builtins, HOOK, _note)
    guest: Any = sys.modules["ambient_vcp.guest"]
    pack = guest.pack

    def report_and_pack(result: Any) -> Any:
        if was_refused:
            print(prefix + '{"refused": ["memory"]}', file=sys.__stderr__)
        return pack(result)

    guest.pack = report_and_pack


def watch_suppress() -> None:
    import contextlib

    kind: Any = contextlib.suppress
    leave = kind.__exit__

    def noting(self: Any, *raised: Any) -> Any:
        _note()
        return leave(self, *raised)

    kind.__exit__ = noting


def _note() -> None:
    """Examines the current exception. It creates no objects, since memory may still be full."""
    global was_refused
    error, depth = sys.exc_info()[1], 0
    while error is not None and depth < 10:  # A library may have wrapped it.
        text = error.args[0] if type(error.args) is tuple and error.args else ""
        if isinstance(error, MemoryError) or (type(text) is str and text.startswith(TOO_LARGE)):
            was_refused = True
        error, depth = error.__context__, depth + 1
