# SPDX-License-Identifier: Apache-2.0
"""Warns if replicates all return the same result, as with a program that seeds from the time."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from ..receipts.claims import Request
from .answers import TaskInfo
from .doubt import give_warning

# This bounds the memory. Only replicates that are far apart may not be compared.
MAX_OPEN_COMBINATIONS = 10_000


def combination_of(request: Request) -> int:
    """Hashes the arguments and the input, which are all that varies in a map."""
    return hash(repr((request.body.get("argv"), request.body.get("args"), request.input)))


@dataclass
class _Combination:
    first_task: str
    result_hash: int
    replicates: int = 0
    differs: bool = False


class EqualReplicates:
    """Compares the results of one job. The rows of a set are replicates if they differ only in the
    parameter `run`. Other tasks are if this client has given them the same arguments and input."""

    def __init__(self, submitted: Sequence[int] = ()) -> None:
        """`submitted` has the combination of each row, if this client has submitted the set."""
        self._submitted = submitted
        self._open: dict[int, _Combination] = {}
        self._is_numbered = False
        self._single = self._replicated = self._equal = 0  # counts of combinations
        self._first_equal: _Combination | None = None

    def add_row(self, task: TaskInfo) -> None:
        parameters = dict(task.data.get("parameters", {}))
        if parameters.pop("run", None) is not None:
            self._is_numbered = True
            self.add(task, hash(tuple(parameters.items())))
        elif (index := task.data.get("set_index", 0)) < len(self._submitted):
            self.add(task, self._submitted[index])

    def add(self, task: TaskInfo, combination: int) -> None:
        if task.status != "completed" or task.data.get("next_segment"):
            return
        result = task.data["result"]
        # The names of files are left out, because they often have the number of the run.
        files = (file["sha256"] for file in result.get("files", ()))
        result_hash = hash((result.get("exit_code"), result.get("output"), *files))
        if len(self._open) == MAX_OPEN_COMBINATIONS and combination not in self._open:
            self._tally()
        found = self._open.setdefault(combination, _Combination(task.id, result_hash))
        found.replicates += 1
        found.differs |= found.result_hash != result_hash

    def warn(self) -> None:
        """Gives one warning for the job. It raises nothing, since equal results can be right."""
        self._tally()
        first, self._first_equal = self._first_equal, None
        # A list of mostly different inputs has its few repetitions by chance.
        if first is None or (not self._is_numbered and self._single >= self._replicated):
            return
        share = f" (replicates are equal in {self._equal} of {self._replicated} combinations)"
        give_warning(
            f"all {first.replicates} replicates of task {first.first_task} returned the same result"
            f"{share if self._replicated > 1 else ''}; a program that seeds from the time needs "
            "running_clock=True (--running-clock in vcp), and one with a fixed seed needs another "
            "in each task",
            may_raise=False,
        )

    def _tally(self) -> None:
        """Counts the open combinations, and forgets them."""
        for combination in self._open.values():
            if combination.replicates == 1:
                self._single += 1
                continue
            self._replicated += 1
            if not combination.differs:
                self._equal += 1
                self._first_equal = self._first_equal or combination
        self._open.clear()
