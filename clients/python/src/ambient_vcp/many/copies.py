# SPDX-License-Identifier: Apache-2.0
"""The option `copies` of a map, whose tasks are in no set."""

from __future__ import annotations

import uuid
from collections.abc import Mapping
from typing import Any

from ..base.errors import logger
from ..tasks.answers import TaskInfo


def with_copy_group(options: Mapping[str, Any]) -> dict[str, Any]:
    """Replaces the option `copies` with a new group, which makes all tasks that are submitted with
    the returned options siblings."""
    members = {**options}
    copies = members.pop("copies", None)
    if copies not in (True, False, None):
        raise TypeError(f"copies must be True or False, not {copies!r}")
    if copies:
        members.setdefault("copy_group", uuid.uuid4().hex)
    return members


class CopyCounts:
    """Counts the copies of a map's completed tasks."""

    def __init__(self) -> None:
        self.started = 0
        self.won = 0

    def __str__(self) -> str:
        return f"copies started: {self.started}, won: {self.won}"

    def add(self, task: TaskInfo) -> bool:
        """Counts a task. Returns whether it had copies."""
        started = task.data.get("copies_started", 0)
        self.started += started
        self.won += task.data.get("copies_won", False)
        return bool(started)

    def log(self) -> None:
        if self.started:
            logger.info("the map had slow tasks; %s", self)
