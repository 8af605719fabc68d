# SPDX-License-Identifier: Apache-2.0
"""Logs the failures of calls whose results nobody has read.

Local pools drop them too. But a call can fail on a mesh for reasons that local workers do not have,
so a script that has always worked would end without output and without a word.
"""

from __future__ import annotations

import atexit
import os
import traceback
import weakref
from concurrent.futures import CancelledError

from ..base.errors import logger
from ..functions.printed import escaped
from ..tasks.answers import TaskFailed


class UnreadFailures:
    """Logs the first unread failure of each class in a pool, an executor or a loop, and counts the
    others. The garbage collector calls it, so it must take no lock."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._pid = os.getpid()
        self._kinds: set[type] = set()
        self._others = 0

    def add(self, kind: type, text: str) -> None:
        if kind in self._kinds:
            self._others += 1
            _COUNTING.add(self)
        else:
            self._kinds.add(kind)
            self._log(f"a call of {self._name} failed, and its result was never read: {text}")

    def log_count(self) -> None:
        _COUNTING.discard(self)
        others, self._others = self._others, 0
        if others:
            self._log(f"{others} more of the unread results of {self._name} failed too")

    def _log(self, message: str) -> None:
        if os.getpid() == self._pid:  # After a fork, the parent may still read the results.
            logger.error("%s", message)


class Outcome:
    """Belongs to one result, and reports its failure when that is dropped or the program ends."""

    def __init__(self, failures: UnreadFailures) -> None:
        self._failures = failures
        self._failure: tuple[type, str] | None = None
        self.is_read = False

    def record(self, error: BaseException | None) -> None:
        if error is not None and not self.is_read and not _is_cancellation(error):
            self._failure = type(error), _described(error)  # The error would keep frames alive.
            _FAILED[id(self)] = self

    def report(self) -> None:
        if self._failure is not None and not self.is_read:
            self.is_read = True
            self._failures.add(*self._failure)

    __del__ = report


def _is_cancellation(error: BaseException) -> bool:
    if isinstance(error, TaskFailed):
        return error.task.status == "cancelled"
    return isinstance(error, CancelledError)


def _described(error: BaseException) -> str:
    text = "".join(traceback.format_exception_only(error))
    return escaped(f"{text}{error.__cause__ or ''}".rstrip())


_FAILED: weakref.WeakValueDictionary[int, Outcome] = weakref.WeakValueDictionary()
_COUNTING: set[UnreadFailures] = set()


@atexit.register
def _report_all() -> None:
    for reference in _FAILED.valuerefs():
        if outcome := reference():
            outcome.report()
    for failures in _COUNTING.copy():
        failures.log_count()
