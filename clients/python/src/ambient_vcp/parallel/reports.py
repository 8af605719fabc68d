# SPDX-License-Identifier: Apache-2.0
"""Shows what batches printed, warned of and observed. All of it comes from untrusted nodes."""

from __future__ import annotations

import re
import sys
import warnings
from typing import Any

from ..base.errors import warn_of_difference
from ..blocking import Mesh
from ..blocking.unread import UnreadFailures
from ..calls.decoding import expect
from ..functions.calls import Calls
from ..functions.printed import OUR_LINES, escaped, show_text, split_output, suggest_stdout
from ..functions.riders import batch
from ..tasks.answers import Answer, TaskInfo
from .exceptions import recreate_warning
from .initializer_cost import InitializerCost

MAX_STATES = 100  # With more checksums, two could be equal by chance.
MAX_WARNING_CHARACTERS = 4096


class Reports:
    """The reports on the batches of one `Parallel` loop or one pool."""

    def __init__(self, mesh: Mesh, name: str, size_option: str) -> None:
        self._loop = mesh._loop
        self.group = mesh._async._work.waiting.group(name)
        self.unread = UnreadFailures(name)
        self.initializer = InitializerCost(size_option)
        self._shown: set[object] = set()
        self._states: set[int] = set()  # those of generators, before a task's first draw

    def warn_of_doubt(self, is_abandoned: bool = False) -> None:
        """Asks the coordinator about the results so far, and warns of the doubtful ones."""
        self._loop.report(self.group, is_abandoned)

    def show(self, task: TaskInfo, described: list[Any], calls: Calls) -> None:
        """Shows printed text, and each warning that passed a node's filters once."""
        text = OUR_LINES.sub("", task.shown_log)
        for each in described[: batch.WARNINGS]:
            warning = recreate_warning(each, calls.sent_classes, task.id)
            text = _without_warning(text, each[1][:MAX_WARNING_CHARACTERS], calls.source_files)
            if self._is_new((type(warning), str(warning))):
                warnings.showwarning(warning, type(warning), f"task {task.id}", 0, line="")
        if text:
            print(escaped(text), end="", file=sys.stderr, flush=True)
        stdout = calls.remote.stdout
        show_text(split_output(Answer.read(task).bytes)[1], stdout)
        if text and stdout is None:
            suggest_stdout()

    def warn(self, name: str, notes: dict[str, Any]) -> None:
        """Warns of what the rider `worker` observed in the calls of the function `name`."""
        if notes.get("changed") and self._is_new(("changed", name)):
            warn_of_difference(
                f"{name} changed its argument or a variable that it uses, but only the copy on a "
                "node, since even n_jobs=1 runs there; return the new value, or use "
                'backend="sequential"'
            )
        states = {expect(int, it) for it in expect(list, notes.get("drawn", []))[:MAX_STATES]}
        if states & self._states and self._is_new(("drawn", name)):
            warn_of_difference(
                f"calls of {name} draw the same random numbers, because the initializer runs again "
                "for each task and sets the same seed; pass each call its own seed, or leave the "
                "generator unseeded"
            )
        if len(self._states) < MAX_STATES:
            self._states |= states

    def _is_new(self, key: object) -> bool:
        is_new = key not in self._shown
        self._shown.add(key)
        return is_new


def _without_warning(log: str, message: str, sent_files: list[str]) -> str:
    """Removes a warning from a log. Only a library's file, whose path is absolute, is quoted.

    A warning may continue a line that a call printed, so the file's name must match exactly.
    """
    files = r"^(/)\S{1,300}", r"<[\w .]{1,300}>", r"ambient_vcp[\w.]{1,100}"
    place = "(?:" + "|".join([*files, *map(re.escape, sent_files)]) + r"):\d{1,9}: \w{1,100}: "
    return re.sub(rf"{place}{re.escape(message)}\n(?(1)(  \S.*\n)?)", "", log, flags=re.MULTILINE)
