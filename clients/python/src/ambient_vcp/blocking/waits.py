# SPDX-License-Identifier: Apache-2.0
"""Cuts waits into short ones. On Windows, Ctrl-C does not interrupt a wait for a lock."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator

SLICE_SECONDS = 0.2


def slices(timeout: float | None = None) -> Iterator[float]:
    """Yields the timeouts of the waits that replace one with `timeout`."""
    end = float("inf") if timeout is None else time.monotonic() + timeout
    while (left := end - time.monotonic()) > SLICE_SECONDS:
        yield SLICE_SECONDS
    yield max(left, 0)


def join(thread: threading.Thread) -> None:
    while thread.is_alive():
        thread.join(SLICE_SECONDS)
