# SPDX-License-Identifier: Apache-2.0
"""Retries the stages of a pipeline."""

from __future__ import annotations

from ..base.errors import warn
from ..net.transport import Api, once

RETRY_SECONDS = 3600  # Retrying a set of a million tasks takes several minutes.


async def retry_stages(api: Api, path: str) -> dict[str, str]:
    """Retries the task or set at `path` with its dependents. Maps the id of each retried stage to
    the id to follow from now on, and warns about the stages that were refused."""
    answer = await api.request(
        "POST", f"{path}/retry/dependents", headers=once(), timeout=RETRY_SECONDS
    )
    retried = {}
    for stage in answer.json()["stages"]:
        if stage["refusal"] is None:
            retried[stage["id"]] = stage["retry_id"]
        else:
            kind = "set" if stage["is_set"] else "task"
            warn(f"{kind} {stage['id']} cannot be retried: {stage['refusal']}")
    return retried
