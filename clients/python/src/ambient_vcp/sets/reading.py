# SPDX-License-Identifier: Apache-2.0
"""Waits for sets and reads their results, with a warning or a repair for those in doubt."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Awaitable, Callable, Sequence
from typing import Any

from ..base.errors import ApiError, MeshError, RepairFailed, logger
from ..net.releases import require_release
from ..net.transport import Api
from ..tasks import task_group
from ..tasks.answers import TaskInfo
from ..tasks.doubt import Doubt, give_warning
from ..tasks.obstacles import CHECK_SECONDS, Obstacles
from ..tasks.replicates import EqualReplicates
from ..tasks.retries import RepairReport, send_retry

REPAIR_ROUNDS = 3
READINGS = REPAIR_ROUNDS + 1  # of a set whose results change while they are read

Json = dict[str, Any]


async def require_repairs(api: Api) -> None:
    await require_release(api, "0.6.0", "repair=True needs")


async def wait_for_end(api: Api, id: str) -> Json:
    """Waits until a set and its repairs have ended, and logs why it stands still."""
    obstacles = Obstacles(api)
    ended_before, was_repairing = 0, False
    while True:
        answer = await api.request(
            "GET", f"/sets/{id}", params={"wait": CHECK_SECONDS}, timeout=CHECK_SECONDS + 30
        )
        info: Json = answer.json()
        if info["status"] != "running":
            return info
        if info.get("repairing") and not was_repairing:
            logger.warning("set %s waits for the repair of %d of its rows", id, info["repairing"])
            was_repairing = True
        if info["completed"] + info["failed"] == ended_before:
            statuses = [it for it in ("pending", "running") if info[it]]
            await obstacles.check_set(info["set_id"], statuses or ["running"])
        ended_before = info["completed"] + info["failed"]


class RepairRounds:
    """The rounds of one call with `repair=True`."""

    def __init__(self, api: Api) -> None:
        self._api = api
        self._rounds = 0
        self._reports: list[RepairReport] = []  # of the last round

    async def repair(self, stages: list[Json], problem: str) -> list[RepairReport]:
        """Repairs each stage once more, or raises RepairFailed, which begins with `problem`."""
        # After a refusal, or a cancellation by the user, another round would be of no use.
        is_stuck = self._reports and not any(it.changed or it.unchanged for it in self._reports)
        if is_stuck or self._rounds == REPAIR_ROUNDS:
            why = "; ".join(reason for it in self._reports for reason in it.obstacles)
            raise RepairFailed(
                f"{problem}. The repair gave up after round {self._rounds}: "
                + (why or "further results became suspect meanwhile")
            )
        self._rounds += 1
        self._reports = []
        for stage in stages:
            options = {"suspect": True, "dependents": stage["dependents"]}
            try:
                response = await send_retry(self._api, stage, options)
            except ApiError as refused:
                raise RepairFailed(f"{problem}. The repair was refused: {refused}") from refused
            self._reports.append(RepairReport.read(response["repair"]))
        return self._reports


class Reading:
    """One delivery of a job's results. Only a model's job can have several sets."""

    def __init__(self, api: Api, ids: Sequence[str], repair: bool) -> None:
        self._api = api
        self._ids = list(ids)
        self._repair = repair
        self._rounds = RepairRounds(api)
        self._said = ""
        self.sets: list[Json] = []  # as they were when the reading began

    async def wait(self) -> None:
        """Waits until the sets have ended and, with `repair`, until nothing is in doubt."""
        if self._repair and not self.sets:
            await require_repairs(self._api)
        while True:
            self.sets = [await wait_for_end(self._api, id) for id in self._ids]
            if not self._repair or not (doubt := Doubt(self.sets)):
                return
            for report in await self._rounds.repair(doubt.repairs(), f"{self._subject}: {doubt}"):
                self._follow_moved_runs(report)

    async def collect[T](self, read: Callable[[Doubt], Awaitable[T]]) -> T:
        """Waits, and returns what `read` makes of the rows. It adds each row to its argument,
        because older coordinators do not count for a set."""
        for _ in range(READINGS):
            await self.wait()
            seen = Doubt()
            results = await read(seen)
            # The items of a failed batch are in further sets, which only the rows lead to.
            further = [it for it in seen.sets if all(it != own["set_id"] for own in self.sets)]
            self._ids += further
            self.sets += [await self._get(id) for id in further]
            now = await self._look_again()
            if not self._is_outdated(now) and not (self._repair and _is_unsettled(now)):
                break
        self._finish(now, seen)
        return results

    async def stream(
        self, filters: dict[str, str], replicates: EqualReplicates
    ) -> AsyncGenerator[Sequence[TaskInfo]]:
        """Yields the rows of a single set as they are now, or with `repair` once they are sound."""
        if self._repair:
            await self.wait()
        else:
            self.sets = [await self._get(self._ids[0])]
        [id] = self._ids
        self.warn()  # The caller may never reach the end.
        seen = Doubt()
        try:
            async for task in self._api.items(f"/sets/{id}/tasks", filters, None):
                seen.add_task(task)
                if self._repair and seen:
                    break
                replicates.add_row(row := TaskInfo.read(task))
                yield [row]
        except BaseException:
            if not self._said:
                self._say(seen.warning(self._subject), may_raise=False)
            raise
        replicates.warn()
        self._finish(await self._look_again(), seen)

    def warn(self) -> None:
        """Warns of what was known when the reading began."""
        self._say(self._warning(self.sets, Doubt()))

    def _follow_moved_runs(self, report: RepairReport) -> None:
        """Follows a run in segments that is a set by itself, because its repair is another set."""
        moved = {it["id"]: it["retry_id"] for it in report.stages if not it["failed"]}
        for place, info in enumerate(self.sets):
            if (id := moved.get(info["set_id"])) and id != info["set_id"]:
                self._ids[place] = id

    async def _get(self, id: str) -> Json:
        return dict((await self._api.request("GET", f"/sets/{id}")).json())

    async def _look_again(self) -> list[Json]:
        """Reads the sets after their rows. Only `repair` withholds the results if that fails."""
        seconds = None if self._repair else task_group.LAST_CHECK_SECONDS
        try:
            return [await asyncio.wait_for(self._get(id), seconds) for id in self._ids]
        except (TimeoutError, MeshError, ValueError) as error:
            if self._repair:
                raise
            task_group.log_failed_check(self._subject, error)
            return self.sets

    def _is_outdated(self, now: list[Json]) -> bool:
        return any(
            after.get("repairing") or after.get("results_changed") != before.get("results_changed")
            for before, after in zip(self.sets, now, strict=True)
        )

    def _warning(self, now: list[Json], seen: Doubt) -> str:
        if self._is_outdated(now):
            return (
                f"{self._subject} is read during a repair, so some rows may be old and suspect; "
                f'call mesh.sets.wait("{self.sets[0]["set_id"]}"), and read the results again'
            )
        doubt = Doubt(now) or seen
        return doubt.warning(self._subject) if doubt else ""

    def _finish(self, now: list[Json], seen: Doubt) -> None:
        message = self._warning(now, seen)
        if message and self._repair:
            raise RepairFailed(f"new doubt arose while the rows were read: {message}")
        self._say(message)

    def _say(self, message: str, may_raise: bool = True) -> None:
        if message != self._said:
            self._said = message
            give_warning(message, may_raise)

    @property
    def _subject(self) -> str:
        more = f" and {len(self.sets) - 1} more" if self.sets[1:] else ""
        return f"set {self.sets[0]['set_id']}{more}"


def _is_unsettled(sets: list[Json]) -> bool:
    return bool(Doubt(sets)) or any(it["status"] == "running" for it in sets)
