# SPDX-License-Identifier: Apache-2.0
"""Submits calls a few at a time, for the layers above that decide on each call as they go."""

from __future__ import annotations

import concurrent.futures
from typing import Any

from ..functions.calls import Calls
from ..functions.definition import Call
from ..tasks.task_group import TaskGroup
from .futures import Function, Task


class CallSeries:
    """Calls of one function that share its definition, and can be cancelled together."""

    def __init__(self, function: Function[Any, Any], group: TaskGroup) -> None:
        self._function = function
        self._unfinished: set[Any] = set()
        self._has_started = False
        self.calls = Calls(function._remote, {}, is_shared=True)
        self.calls.group = group

    def prepare(self, argument: Any, called: list[Any], seed: int | None) -> tuple[Call, bytes]:
        """Encodes a call. Nothing waits for the coordinator before the first one."""
        if not self._has_started:
            self._function._loop.call(self.calls.start)
            self._has_started = True
        return self.calls.prepare((argument,), called, seed)

    def submit(self, prepared: list[tuple[Call, bytes]]) -> list[Task[Any]]:
        """Submits what `prepare` has returned. If one call is refused, the others are cancelled."""
        tasks = self._function._submit_all(self.calls, prepared)
        self._unfinished.update(tasks)
        for task in tasks:
            # This is quick enough for the event loop, and needs no thread for callbacks.
            concurrent.futures.Future.add_done_callback(task, self._unfinished.discard)
        return tasks

    def cancel(self) -> None:
        if tasks := [it._task for it in self._unfinished.copy()]:
            self._function._loop.clean_up(lambda: self.calls.remote.work.cancel(tasks))
