# SPDX-License-Identifier: Apache-2.0
"""Tells a client's user why nothing is happening."""

from __future__ import annotations

from collections.abc import Callable
from time import monotonic

from ..base.errors import logger
from .learner import Terms

FIRST_WARNING_SECONDS = 30.0
LONGEST_SILENCE_SECONDS = 3600.0


class Progress:
    """Logs pauses, early ends and long waits. `read_job` returns the job's current state."""

    def __init__(self, read_job: Callable[[], Terms]) -> None:
        self._read_job = read_job
        self._state, self._round = "running", 0
        self._since = monotonic()
        self._interval = FIRST_WARNING_SECONDS

    def waiting(self, state: str, round: int) -> None:
        """Notes that the client has nothing to do."""
        if state != self._state:
            self._report_state(state)
        if (state, round) != (self._state, self._round):
            self._state, self._round, self._since = state, round, monotonic()
        elif monotonic() - self._since >= self._interval:
            logger.warning("%s", _describe(self._read_job()))
            # The interval is never reset, so a job whose rounds are all slow soon stops warning.
            self._interval = min(2 * self._interval, LONGEST_SILENCE_SECONDS)
            self._since = monotonic()

    def _report_state(self, state: str) -> None:
        if state != "running" and (job := self._read_job()).get("reason"):
            logger.warning("%s", _describe(job))
        else:
            logger.info("the job is %s", state)


def _describe(job: Terms) -> str:
    if job["state"] == "waiting":
        return "the job is waiting for its first model"
    if job["state"] != "running":
        reason = f": {job['reason']}" if job.get("reason") else ""
        return f"the job is {job['state']} after {job['round'] - 1} rounds{reason}"
    return (
        f"round {job['round']} is waiting for other clients until {job['closes_at']}: it has "
        f"{job['cohort']['accepted']} of {job['target_clients']} updates, and needs at least "
        f"{job['min_clients']}"
    )
