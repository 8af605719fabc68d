# SPDX-License-Identifier: Apache-2.0
"""Retries sets, and the stages of a pipeline."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from ..base.errors import MeshError, warn
from ..net.transport import Api
from ..tasks.doubt import give_warning
from ..tasks.retries import RepairReport, send_retry, stage_name


def warn_if_incomplete(info: Mapping[str, Any]) -> None:
    """Warns if the set that `info` describes was stopped before it had all of its tasks."""
    if missing := info.get("never_submitted"):
        warn(
            f"set {info['set_id']} is incomplete: {missing} of {info['tasks'] + missing} tasks "
            "were never submitted, and a retry cannot add them; submit the set again"
        )


async def retry_stage(api: Api, id: str, is_set: bool, options: dict[str, Any]) -> dict[str, Any]:
    """Retries a task or a set, and returns the last response. Warns about the stages that were
    refused, lack tasks or stay in doubt."""
    first = {"id": id, "is_set": is_set}
    response = await send_retry(api, first, options)
    warn_if_incomplete(response)
    for stage in response.get("stages", ()):
        if stage["is_set"]:
            with suppress(MeshError):  # The retry has happened, so the caller needs its ids.
                warn_if_incomplete((await api.request("GET", f"/sets/{stage['id']}")).json())
        if stage["refusal"] is not None:
            warn(f"{stage_name(stage)} cannot be retried: {stage['refusal']}")
    if "repair" in response:
        report = RepairReport.read(response["repair"])
        if report.left or report.obstacles:
            why = "; ".join(report.obstacles) or "another repair may help"
            give_warning(
                f"the repair of {stage_name(first)} leaves {report.left} of the results suspect or "
                f"with suspect inputs: {why}"
            )
    return response


def ids_to_follow(response: dict[str, Any]) -> dict[str, str]:
    """Maps the id of each stage that was retried or repaired to the id to follow from now on."""
    stages = [*response.get("repair", {}).get("stages", ()), *response.get("stages", ())]
    return {it["id"]: it["retry_id"] for it in stages if it["refusal"] is None}


async def find_successor(api: Api, task_id: str, response: dict[str, Any]) -> str:
    """Returns the task that stands for this one after a retry or a repair with dependents."""
    task = (await api.request("GET", f"/tasks/{task_id}")).json()
    id: str = task["task_id"]
    return task.get("repaired_as") or ids_to_follow(response).get(id, id)
