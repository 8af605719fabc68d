# SPDX-License-Identifier: Apache-2.0
"""Submits calls one at a time, for the layers above that decide on each call as they go."""

from __future__ import annotations

import concurrent.futures
from typing import Any

from ..functions import Calls
from ..functions.definition import Call
from ..tasks.task_group import TaskGroup
from .futures import Function, Task


class CallSeries:
    """Calls of one function that share its definition, and can be cancelled together."""

    def __init__(self, function: Function[Any, Any], group: TaskGroup) -> None:
        self._function = function
        self._unfinished: set[Any] = set()
        self.calls: Calls = function._start_calls(group)

    def submit(self, call: Call, content: bytes) -> Task[Any]:
        """Submits what `calls.prepare` has returned."""
        [task] = self._function._submit_all(self.calls, [(call, content)])
        self._unfinished.add(task)
        # This is quick enough for the event loop, and needs no thread for callbacks.
        concurrent.futures.Future.add_done_callback(task, self._unfinished.discard)
        return task

    def cancel(self) -> None:
        if tasks := [it._task for it in self._unfinished.copy()]:
            self._function._loop.clean_up(lambda: self._function._function._work.cancel(tasks))
