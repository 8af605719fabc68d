# SPDX-License-Identifier: Apache-2.0
"""Lets a call return the paths of `pathlib`."""

import pathlib
import re
import sys
from typing import Any

TAG = "__path__"
# A class comes before its base classes.
KINDS = {it: getattr(pathlib, it) for it in ("Path", "PurePosixPath", "PureWindowsPath")}


def install() -> None:
    encoder = sys.modules["ambient_vcp.guest"].Encoder
    extended = encoder._extended

    def with_paths(self: Any, value: Any) -> Any:
        if not isinstance(value, pathlib.PurePath):
            return extended(self, value)
        kind = next(name for name, it in KINDS.items() if isinstance(value, it))
        if id(type(value)) in self.keys:
            self.note(f"a {type(value).__name__} that becomes a {kind}")
        if kind == "Path" and _is_of_sandbox(str(value)):
            self.note("a path that is valid only on the node")
        return {TAG: [kind, str(value)]}

    encoder._extended = with_paths


def _is_of_sandbox(path: str) -> bool:
    # Other riders watch `os`, and would report the path as one that the call has missed.
    is_here = path.startswith("/") and sys.modules["posix"].access(path, 0)
    return bool(is_here or re.match(r"sent/[0-9a-f]{12}\b", path))
