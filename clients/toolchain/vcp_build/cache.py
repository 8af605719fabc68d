# SPDX-License-Identifier: Apache-2.0
"""Makes the cache's folders, so that no build sees one that is unfinished."""

import fcntl
import os
import shutil
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from . import BuildError, say, tree

MAX_WAIT_SECONDS = 3600
QUIET_WAIT_SECONDS = 2
POLL_SECONDS = 0.1


def folder() -> Path:
    return Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache").absolute() / tree.CACHE


def make_once(place: Path, fill: Callable[[Path], None]) -> Path:
    """Returns `place`. Unless it exists, `fill` gets an empty folder that then takes this name."""
    if not place.exists():
        with locked(place):
            if not place.exists():
                # A process that was killed leaves its folder, and its children may still use it.
                prefix = f"{place.name}.unfinished-"
                for earlier in place.parent.glob(f"{prefix}*"):
                    shutil.rmtree(earlier, ignore_errors=True)
                with tempfile.TemporaryDirectory(None, prefix, place.parent, True) as scratch:
                    new = Path(scratch, "new")
                    new.mkdir()
                    fill(new)
                    new.rename(place)
    return place


@contextmanager
def locked(place: Path) -> Iterator[None]:
    place.parent.mkdir(parents=True, exist_ok=True)
    with place.with_name(f"{place.name}.lock").open("w") as lock:
        for attempt in range(round(MAX_WAIT_SECONDS / POLL_SECONDS)):
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                break
            except BlockingIOError:
                if attempt == round(QUIET_WAIT_SECONDS / POLL_SECONDS):
                    say(f"waiting for another process that makes {place}")
                time.sleep(POLL_SECONDS)
        else:
            raise BuildError(f"another process has held {lock.name} for {MAX_WAIT_SECONDS} seconds")
        yield
