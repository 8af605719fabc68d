# SPDX-License-Identifier: Apache-2.0
"""Has the coordinator check a set or a task, and reports or repairs what the check finds."""

from __future__ import annotations

import asyncio
import operator
import time
from collections.abc import Iterable
from dataclasses import replace
from typing import Any

from ..base.errors import MeshError, logger
from ..net.releases import request_since
from ..net.transport import Api
from ..tasks.doubt import Doubt, give_warning
from ..tasks.retries import (
    FIRST_LOG_SECONDS,
    FIRST_PAUSE_SECONDS,
    STEP_INTERVAL_SECONDS,
    RepairReport,
    chosen_rows,
    stage_name,
    stage_path,
)
from .check_report import CheckReport
from .reading import RepairRounds, wait_for_end

Json = dict[str, Any]

ALARMS = {"wrong": "found a difference", "unfinished": "is unfinished"}  # by verdict


def check_options(sample: int | None, indexes: Iterable[int] | None, node: str | None) -> Json:
    """Returns the body of the request that checks a set."""
    options = {
        "sample": None if sample is None else operator.index(sample),
        "indexes": None if indexes is None else chosen_rows("indexes", indexes, "checked"),
        "node_id": node,
    }
    return {name: value for name, value in options.items() if value is not None}


class Checking:
    """The checks of one set or task."""

    def __init__(self, api: Api, id: str, is_set: bool) -> None:
        self._api = api
        self._stage: Json = {"id": id, "is_set": is_set}
        self._subject = stage_name(self._stage)
        self._path = stage_path(self._stage)

    async def run(self, options: Json, repair: bool, timeout: float | None) -> CheckReport:
        """Begins or continues a check and waits for it. Then it warns, or repairs."""
        try:
            report = await asyncio.wait_for(self._follow(options), timeout)
        except TimeoutError:
            raise TimeoutError(
                f"the check of {self._subject} has not ended after {timeout:g} s; it goes on, and "
                "the same call waits for it again"
            ) from None
        alarm = "" if report else f"the check of {self._subject} {ALARMS[report.verdict]}: {report}"
        doubt = await self._read_doubt()
        if not (repair and doubt):
            # This is one warning, so that it still names the repair if warnings are errors.
            give_warning(f"{alarm} {doubt.warning(self._subject)}".strip())
            return report
        if report.verdict == "wrong":
            logger.warning("%s", alarm)
        report = replace(report, repair=await self._repair(doubt))
        if report.right + report.wrong < report.drawn or report.data["not_ended"]:
            give_warning(alarm)  # A repair does not reach the rows that were left out.
        return report

    async def cancel(self) -> CheckReport:
        return CheckReport.read(await self._post("check/cancel"))

    async def _post(self, route: str, body: Json | None = None) -> Json:
        path = f"{self._path}/{route}"
        response = await request_since(self._api, "0.7.0", "a check", "POST", path, json=body)
        return dict(response.json())

    async def _get(self, route: str = "") -> Json:
        return dict((await self._api.request("GET", self._path + route, endless=True)).json())

    async def _follow(self, options: Json) -> CheckReport:
        check = begun = await self._post("check", options or None)
        start, pause, log_after = time.monotonic(), FIRST_PAUSE_SECONDS, FIRST_LOG_SECONDS
        while check["status"] == "running":
            if time.monotonic() > start + log_after:
                logger.warning("the check of %s goes on: %s", self._subject, check["summary"])
                log_after *= 2
            await asyncio.sleep(pause)
            pause = min(1.25 * pause, STEP_INTERVAL_SECONDS)
            check = await self._get("/check")
            # Only the latest check is on record, and its verdict may be about other rows.
            if check["created_at"] != begun["created_at"]:
                raise MeshError(
                    f"another check of {self._subject} began before the outcome of this one was "
                    "read; check it again"
                )
        return CheckReport.read(check)

    async def _read_doubt(self) -> Doubt:
        info = await self._get()
        if not self._stage["is_set"]:
            doubt = Doubt()
            doubt.add_task(info)
            return doubt
        if info["status"] == "running":  # Only a set that has ended counts its own suspect rows.
            info |= await self._get("/summary")
        return Doubt([info])

    async def _repair(self, doubt: Doubt) -> RepairReport:
        """Repairs from where the doubt begins, with all later stages. Raises RepairFailed."""
        starts: list[Json] = [it | {"dependents": True} for it in doubt.repairs() or [self._stage]]
        for start in starts:
            if start["is_set"]:  # Only a set that has ended can be repaired.
                await wait_for_end(self._api, start["id"])
        rounds, reports = RepairRounds(self._api), []
        while True:
            latest = await rounds.repair(starts, f"{self._subject}: {doubt}")
            reports += latest
            if not any(it.left for it in latest):
                return _total_of_success(reports)


def _total_of_success(reports: list[RepairReport]) -> RepairReport:
    return RepairReport(
        changed=sum(it.changed for it in reports),
        unchanged=sum(it.unchanged for it in reports),
        failed=sum(it.failed for it in reports),
        left=0,
        stages=[stage for it in reports for stage in it.stages],
    )
