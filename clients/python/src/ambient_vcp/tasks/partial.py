# SPDX-License-Identifier: Apache-2.0
"""Reads the incomplete output and files in a task's last verified state."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any
from urllib.parse import quote

from ..base.errors import ApiError, warn
from ..net.releases import request_since
from ..net.transport import Api
from .doubt import give_warning

ATTEMPTS = 3  # A running task can replace its state between two requests.


async def read_partial_output(api: Api, id: str) -> bytes:
    return (await _read(api, id, ["output"]))["output"]


async def read_partial_files(api: Api, id: str, paths: Sequence[str]) -> dict[str, bytes]:
    found = await _read(api, id, [f"files/{path}" for path in paths])
    return {part.removeprefix("files/"): content for part, content in found.items()}


async def _read(api: Api, id: str, parts: list[str], attempts: int = ATTEMPTS) -> dict[str, bytes]:
    """Returns these parts of one and the same state, or else all of its files."""
    path = f"/tasks/{id}/partial"
    response = await request_since(api, "0.6.0", "partial output", "GET", path)
    state: dict[str, Any] = response.json()
    found, query = {}, {"state": state["state"]}
    try:
        for part in parts or [f"files/{it['path']}" for it in state["files"]]:
            found[part] = (await api.request("GET", f"{path}/{quote(part)}", params=query)).content
    except ApiError as refused:
        if refused.status != 409 or attempts == 1:
            raise
        return await _read(api, id, parts, attempts - 1)
    if state.get("suspect"):
        give_warning(f"the saved state of task {id} is suspect: it rests on a node that was caught")
    if not parts and (omitted := state.get("files_omitted")):
        warn(f"task {id}: too long a path or the limit on files leaves out {omitted} of its files")
    return found
