# SPDX-License-Identifier: Apache-2.0
"""Starts the comparisons for the calls of one definition, and reads their outcomes from tasks."""

from __future__ import annotations

import asyncio
import dataclasses
import functools
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, Protocol

from ...many.items import shown
from ...tasks.answers import Answer, TaskFailed, TaskInfo
from ...tasks.files import listed
from ..definition import Call, Definition
from ..printed import OUR_LINES, split_output
from ..sender import Sender
from .comparer import Comparer
from .comparison import Comparison, Ending, Subject, in_background
from .local_run import LocalRun

TRACEBACK = re.compile(r"^(?:  \+ Exception Group )?Traceback \(most recent call last\):$", re.M)
EXCEPTION = re.compile(r"^(?:  \| )?(?:[\w<>]{1,200}\.){0,20}(\w{1,200})(?:: |$)", re.M)


class Options(Protocol):
    """The parts of a `Remote` that a local run follows. That class depends on this folder."""

    exact: bool
    time_limit: int
    options: dict[str, Any]


class ComparedCalls:
    """`shared` is what a map has fixed for all its calls, if it sends them later."""

    def __init__(
        self, comparer: Comparer, remote: Options, definition: Definition, shared: Any = None
    ) -> None:
        self._comparer = comparer
        self._remote = remote
        self._definition = definition
        self._shared = shared
        self._checksum = self._checksum_of_shared()

    def start(
        self,
        call: Call,
        item: tuple[Any, Sequence[Any], Mapping[str, Any]],
        run: Callable[..., Any] | None = None,
        replay: Callable[..., Any] | None = None,
    ) -> Comparison | None:
        """Freezes a call that has just been encoded, if it is among its function's first. `item`
        has the function and its arguments, and `run` may take the function's place. `replay` is
        as for LocalRun."""
        function, args, keywords = item
        if not self._comparer.selects(function):
            return None
        remote, definition = self._remote, self._definition
        name = getattr(getattr(function, "func", function), "__name__", type(function).__name__)
        named = (f"{key}={shown([value])}" for key, value in keywords.items())
        arguments = ", ".join(filter(None, [shown(args), *named]))
        tolerance = self._comparer.tolerance
        note = functools.partial(self._comparer.note_difference, function, name)
        subject = Subject(name, arguments, definition.result, remote.time_limit, tolerance, note)
        returnable, env = definition._context.returnable, remote.options.get("env") or {}
        given = [*args], {**keywords}
        local = LocalRun(run or function, given, returnable, remote.exact, env, replay)
        return Comparison(subject, local, self._files(call), self._why_not)

    def _files(self, call: Call) -> Iterator[Any]:
        yield from listed(self._remote.options["files"])
        yield from self._definition.sent_files.items()
        yield from call.files.items()

    def _why_not(self) -> str:
        if self._checksum_of_shared() == self._checksum:
            return ""
        return "its variables have changed since its map began, and nodes got the earlier values"

    def _checksum_of_shared(self) -> int | None:
        if self._shared is None:
            return None
        # Classes are numbered as they are sent, and a checksum must not affect that.
        context = self._definition._context
        layer = Sender(dataclasses.replace(context, returnable={**context.returnable}))
        try:
            return hash((layer.write(self._shared), *layer.files.values()))
        except (TypeError, RuntimeError, ValueError):  # A variable may have become unsendable.
            return None


class TaskComparison:
    """The comparison of a call that has a task to itself. It holds back the task's outcome."""

    def __init__(self, comparison: Comparison, definition: Definition) -> None:
        self._comparison = comparison
        self._definition = definition

    def close(self) -> None:
        self._comparison.close()

    async def run(self, task: TaskInfo) -> None:
        await asyncio.wrap_future(in_background(lambda: self._compare(task)))

    def _compare(self, task: TaskInfo) -> None:
        if task.status == "completed":
            try:
                value = self._definition.result(split_output(Answer.read(task).bytes)[0])
            except ValueError:  # Reading the result reports that.
                return
            self._comparison.check(task, Ending(value))
        elif task.reason == "exit_code" and (raised := raised_in(task.shown_log)):
            self._comparison.check(task, Ending(None, raised, TaskFailed(task)))
        elif task.status == "failed":
            self._comparison.skip(f"its task failed with {task.reason}")


def raised_in(log: str) -> str:
    """Returns the name of the exception that ended a call, or "" if its log shows none."""
    *earlier, last = TRACEBACK.split(OUR_LINES.sub("", log))
    names: list[str] = EXCEPTION.findall(last)
    if earlier:
        return names[0] if names else ""
    # The exception of a built-in function has no traceback, and then it is all that is logged.
    return names[0] if names and EXCEPTION.match(last) and ": " in last else ""
