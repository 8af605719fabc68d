# SPDX-License-Identifier: Apache-2.0
"""The thread that runs the callbacks of futures."""

from __future__ import annotations

import queue
import threading
from collections.abc import Callable

from ..base.errors import logger
from .waits import join


class Callbacks:
    """Runs functions in order, outside the event loop, so that they can wait for the mesh."""

    def __init__(self) -> None:
        self._queue: queue.SimpleQueue[Callable[[], object] | None] = queue.SimpleQueue()
        self._thread: threading.Thread | None = None
        self._starting = threading.Lock()

    def start(self) -> None:
        """Starts the thread unless it is running. Most programs never need it."""
        with self._starting:
            if self._thread is None:
                thread = threading.Thread(target=self._serve, name="mesh callbacks", daemon=True)
                thread.start()
                self._thread = thread

    @property
    def is_current(self) -> bool:
        """Whether the caller is a callback."""
        return threading.current_thread() is self._thread

    def add(self, callback: Callable[[], object]) -> None:
        self._queue.put(callback)

    def catch_up(self) -> None:
        """Waits for the queued callbacks, unless the caller is one of them."""
        thread, reached = self._thread, threading.Event()
        if thread is not None and not self.is_current:
            self.add(reached.set)
            while thread.is_alive() and not reached.wait(1):
                pass

    def finish(self) -> None:
        """Ends the thread after the queued callbacks. Waits for it, unless the caller is one."""
        self._queue.put(None)
        if self._thread is not None and not self.is_current:
            join(self._thread)

    def _serve(self) -> None:
        while (callback := self._queue.get()) is not None:
            try:
                callback()
            except BaseException:  # Not even sys.exit may keep later callbacks from running.
                logger.exception("a callback of a task raised an exception")
            del callback
