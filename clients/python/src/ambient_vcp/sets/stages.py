# SPDX-License-Identifier: Apache-2.0
"""Retries sets, and the stages of a pipeline."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from ..base.errors import MeshError, logger, warn
from ..net.transport import Api
from ..tasks.retries import retry_body, send_retry

STEP_INTERVAL_SECONDS = 1.0


def warn_if_incomplete(info: Mapping[str, Any]) -> None:
    """Warns if the set that `info` describes was stopped before it had all of its tasks."""
    if missing := info.get("never_submitted"):
        warn(
            f"set {info['set_id']} is incomplete: {missing} of {info['tasks'] + missing} tasks "
            "were never submitted, and a retry cannot add them; submit the set again"
        )


async def retry_in_steps(api: Api, path: str, options: dict[str, Any]) -> dict[str, Any]:
    """Sends a retry, in steps if the owner may not have all of its tasks pending at once. Returns
    the last response. Older coordinators ignore the query."""
    query = {"partial": "true"}
    body = await retry_body(api, options)
    while True:
        response = await send_retry(api, path, body, query)
        if "next_cursor" not in response:
            return response
        if "cursor" not in query:
            logger.warning("the limit of pending tasks is reached; the retry waits for room")
        query["cursor"] = response["next_cursor"]
        await asyncio.sleep(STEP_INTERVAL_SECONDS)


async def retry_stages(api: Api, path: str, options: dict[str, Any]) -> dict[str, str]:
    """Retries the task or set at `path` with its dependents. Maps the id of each retried stage to
    the id to follow from now on, and warns about the stages that were refused or lack tasks."""
    answer = await retry_in_steps(api, f"{path}/retry/dependents", options)
    retried = {}
    for stage in answer["stages"]:
        if stage["is_set"]:
            with suppress(MeshError):  # The retry has happened, so the caller needs its ids.
                warn_if_incomplete((await api.request("GET", f"/sets/{stage['id']}")).json())
        if stage["refusal"] is None:
            retried[stage["id"]] = stage["retry_id"]
        else:
            kind = "set" if stage["is_set"] else "task"
            warn(f"{kind} {stage['id']} cannot be retried: {stage['refusal']}")
    return retried
