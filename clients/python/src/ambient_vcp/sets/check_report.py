# SPDX-License-Identifier: Apache-2.0
"""The report of a check, in which the coordinator runs completed tasks again."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, Literal

from ..tasks.retries import RepairReport


@dataclass(frozen=True)
class CheckFinding:
    """A task whose result was not confirmed. `index` is its row if it is in a set, and `nodes`
    are the nodes that are to blame."""

    task_id: str
    index: int | None
    outcome: Literal["wrong", "not_compared"]
    nodes: tuple[str, ...]
    detail: str

    @staticmethod
    def read(data: dict[str, Any]) -> CheckFinding:
        return CheckFinding(
            data["task_id"],
            data.get("index"),
            data["outcome"],
            tuple(data["nodes"]),
            data["detail"],
        )


@dataclass(frozen=True)
class CheckReport:
    """The outcome of a check. It is true only if the verdict is "right", and prints as its
    `summary`. `data` has the API's complete response.

    The options selected `rows` completed rows. The coordinator had run `known_right` and
    `known_wrong` of them before, and this check ran `drawn` others, which were `right`, `wrong` or
    `not_compared`. After a sample without a difference, at most `max_wrong` of the rows are wrong,
    with 95 % confidence. `findings` lists at most 100 of the tasks that were not confirmed.
    """

    verdict: Literal["right", "wrong", "unfinished"]
    summary: str
    rows: int
    not_completed: int
    known_right: int
    known_wrong: int
    drawn: int
    right: int
    wrong: int
    not_compared: int
    max_wrong: int | None
    findings: tuple[CheckFinding, ...] = field(repr=False)
    data: dict[str, Any] = field(repr=False)
    repair: RepairReport | None = None  # It is set if `repair=True` found anything to repair.

    @staticmethod
    def read(data: dict[str, Any]) -> CheckReport:
        return CheckReport(
            verdict=data["verdict"],
            summary=data["summary"],
            rows=data["rows"],
            not_completed=data["not_completed"],
            known_right=data["known_right"],
            known_wrong=data["known_wrong"],
            drawn=data["drawn"],
            right=data["right"],
            wrong=data["wrong"],
            not_compared=data["not_compared"],
            max_wrong=data.get("max_wrong"),
            findings=tuple(map(CheckFinding.read, data["findings"])),
            data=data,
        )

    def __bool__(self) -> bool:
        return self.verdict == "right"

    def __str__(self) -> str:
        return self.summary
