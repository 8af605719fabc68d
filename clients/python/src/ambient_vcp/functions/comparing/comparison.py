# SPDX-License-Identifier: Apache-2.0
"""Compares the outcome of one call on a node with that of a local run."""

from __future__ import annotations

import concurrent.futures
import dataclasses
import threading
import time
from collections.abc import Callable, Iterable
from typing import Any

from ...base.errors import ResultsDiffer, warn_of_difference
from ...many.items import shown
from ...tasks.answers import TaskInfo
from .differences import Difference, Tolerance, first_difference
from .frozen_process import FrozenProcess, NoOutcome
from .local_run import REPLAY, LocalRun, read_outcome
from .workspace import copy_files

# Native code is faster than the sandbox, so a local run that needs more has probably got stuck.
BASE_SECONDS, TIMES_THE_NODE = 30, 10
# Two draws from a few values are often equal, so a function that uses a generator gets more runs.
MAX_RUNS, REPEATING_SECONDS = 20, 5


class LocalTraceback(Exception):
    """The cause of a difference, which shows where the local run raised an exception."""


@dataclasses.dataclass(frozen=True)
class Ending:
    """A call's decoded result, or the name of its exception's class."""

    value: Any = None
    raised: str = ""
    cause: BaseException | None = None
    excuse: str = ""  # as in Outcome

    def __str__(self) -> str:
        if self.raised:
            return f"the exception {self.raised}"
        return f"the result {shown([self.value])}"


@dataclasses.dataclass(frozen=True)
class Subject:
    """A call that is to be compared. `decode` turns an output into a result."""

    name: str
    arguments: str  # as messages show them
    decode: Callable[[bytes], Any]
    time_limit: float
    tolerance: Tolerance
    note_difference: Callable[[str], None]  # It gets the id of the task.


class Comparison:
    """Freezes a call with its variables and files now, and runs it once a node has answered. A
    problem becomes a warning then. `why_not` may return a reason to give up after the fork."""

    def __init__(
        self, subject: Subject, run: LocalRun, files: Iterable[Any], why_not: Callable[[], str]
    ) -> None:
        self._subject = subject
        self._process: FrozenProcess | None = None
        self._obstacle = ""
        self._first: Ending | None = None
        self._used_generator = self._replays = False
        self.is_closed = False
        try:
            self._process = FrozenProcess(run)
            copy_files(self._process.folder, files)
            if reason := why_not():
                raise NoOutcome(reason)
        except (NoOutcome, OSError) as error:
            self._give_up(error)

    def local(self, task: TaskInfo) -> Ending | None:
        """Returns how the first local run ended, or warns that there is none. This blocks."""
        self._first = first = self._first or self._run(task)
        return first

    def check(self, task: TaskInfo, there: Ending, follows_others: bool = False) -> None:
        """Raises ResultsDiffer, or warns if there is no verdict. `follows_others` says that the
        task ran other calls first. This blocks."""
        try:
            self._check(task, there, follows_others)
        except RecursionError:
            self.skip("its result is nested too deeply")

    def _check(self, task: TaskInfo, there: Ending, follows_others: bool) -> None:
        here = self.local(task)
        # The earlier calls may have left state. They have side effects, so they run only now.
        if follows_others and here is not None and self._difference(there, here):
            self._replays = True
            here = self._run(task)
        if here is None or (difference := self._difference(there, here)) is None:
            return
        if here.excuse:
            self.skip(here.excuse)
            return
        deadline = time.monotonic() + REPEATING_SECONDS
        for _ in range(MAX_RUNS - 1):
            if (again := self._run(task)) is None:
                return
            if unstable := self._difference(here, again):
                warn_of_difference(
                    f"{self._subject.name} is not repeatable, so it cannot be compared: two local "
                    f"runs differ in {unstable.place}. Pass it a seed, and return no times"
                )
                return
            if not self._used_generator or time.monotonic() > deadline:
                break
        self._subject.note_difference(task.id)
        raise ResultsDiffer(self._message(difference, task)) from here.cause or there.cause

    def skip(self, reason: str) -> None:
        if not self.is_closed:
            warn_of_difference(f"nothing was compared for a call of {self._subject.name}: {reason}")

    def close(self) -> None:
        """Frees the process and the files. A run that is under way ends without a warning."""
        self.is_closed, self._first = True, None
        if self._process is not None:
            self._process.close()

    def _run(self, task: TaskInfo) -> Ending | None:
        if self._process is not None and not self._obstacle:
            taken = (task.data.get("result") or {}).get("execution_time_ms", 0) / 1000
            try:
                if self._replays:
                    (self._process.folder / REPLAY).touch()
                self._process.run(
                    min(BASE_SECONDS + TIMES_THE_NODE * taken, self._subject.time_limit)
                )
                return self._ending(self._process)
            except (NoOutcome, OSError, ValueError) as error:
                self._give_up(error)
        self.skip(self._obstacle)
        return None

    def _ending(self, process: FrozenProcess) -> Ending:
        outcome = read_outcome(process.folder)
        self._used_generator |= outcome.used_generator
        if outcome.raised:
            cause = LocalTraceback(f"\n{outcome.trace.rstrip()}")
            return Ending(None, outcome.raised, cause, outcome.excuse)
        return Ending(self._subject.decode(outcome.output))

    def _give_up(self, error: Exception) -> None:
        is_ours = isinstance(error, NoOutcome)
        self._obstacle = str(error) if is_ours else f"its local run failed: {error}"
        if self._process is not None:
            self._process.close()

    def _difference(self, first: Ending, second: Ending) -> Difference | None:
        if not first.raised and not second.raised:
            return first_difference(first.value, second.value, self._subject.tolerance)
        if first.raised == second.raised:
            return None
        return Difference("the outcome", str(first), str(second))

    def _message(self, difference: Difference, task: TaskInfo) -> str:
        subject = self._subject
        advice = "; if that is only rounding, set compare_tolerance=(RELATIVE, ABSOLUTE)"
        text = (
            f"{subject.name}({subject.arguments}) differs from a local run: {difference.place} is "
            f"{difference.first} on a node and {difference.second} here (task {task.id})"
            f"{advice if difference.is_of_floats else ''}"
        )
        return "".join(it if it.isprintable() else "?" for it in text)  # Nodes are not trusted.


def in_background[T](work: Callable[[], T]) -> concurrent.futures.Future[T]:
    """Runs blocking work in a thread of its own, for which the program's exit does not wait."""
    future: concurrent.futures.Future[T] = concurrent.futures.Future()
    future.set_running_or_notify_cancel()

    def run() -> None:
        try:
            result = work()
        except BaseException as error:
            future.set_exception(error)
        else:
            future.set_result(result)

    threading.Thread(target=run, name="mesh comparison", daemon=True).start()
    return future
