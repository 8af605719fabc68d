# SPDX-License-Identifier: Apache-2.0
"""Retries the stages of a pipeline."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ..errors import warn
from ..transport import once

if TYPE_CHECKING:
    from ..mesh import AsyncMesh

RETRY_SECONDS = 3600  # Retrying a set of a million tasks takes several minutes.


async def retry_stages(mesh: AsyncMesh, path: str) -> dict[str, str]:
    """Retries the task or set at `path` with its dependents. Maps the id of each retried stage to
    the id to follow from now on, and warns about the stages that were refused."""
    answer = await mesh.request(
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
