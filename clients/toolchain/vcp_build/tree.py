# SPDX-License-Identifier: Apache-2.0
"""Lists a build's files while other tools may be changing them."""

import contextlib
import os
from collections import deque
from collections.abc import Iterator
from pathlib import Path

# A project may keep the cache in its own tree, and the links there lead to all of Boost.
CACHE = "ambient-vcp/vcp-build"


def walk(*tops: Path) -> Iterator[Path]:
    """Yields the files and folders below `tops`, nearest first. It enters no hidden folder."""
    waiting = deque(dict.fromkeys(tops))
    while waiting:
        folder, paths = waiting.popleft(), []
        with contextlib.suppress(OSError):
            paths = sorted(folder.iterdir())
        for path in paths:
            yield path
            if os.path.isdir(path) and not path.name.startswith(".") and path not in tops:
                is_loop = path.is_symlink() and folder.resolve().is_relative_to(path.resolve())
                waiting += [] if is_loop or path.match(CACHE) else [path]
