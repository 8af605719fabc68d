# SPDX-License-Identifier: Apache-2.0
"""Tells the user why the tasks that a program waits for cannot go on."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from ..base.errors import MeshError, logger
from ..net.transport import Api

CHECK_SECONDS = 2  # how often a client that waits asks for the reason


def _lacks_nodes(explained: dict[str, Any]) -> bool:
    reason = explained.get("waiting_for")
    return reason == "eligible_nodes" or (reason == "result" and "nodes_missing" in explained)


class Obstacles:
    """Logs a warning if a task needs a node that the mesh does not have. Tasks that share a reason
    get one warning, which is not repeated while that reason lasts."""

    def __init__(self, api: Api) -> None:
        self._api = api
        self._reasons: set[str] = set()

    async def check_tasks(self, ids: Iterable[str]) -> None:
        reasons = set()
        for id in ids:
            explained = await self._get(f"/tasks/{id}/explain")
            if not _lacks_nodes(explained):
                continue
            reason = explained.get("explanation", "no node can run it")
            if reason not in self._reasons and reason not in reasons:
                logger.warning("task %s is waiting: %s", id, reason)
            reasons.add(reason)
        self._reasons = reasons

    async def check_set(self, id: str, status: str) -> None:
        """Checks the first task of a set that has this status."""
        page = await self._get(f"/sets/{id}/tasks", status=status, limit="1")
        await self.check_tasks([task["task_id"] for task in page.get("items", ())])

    async def _get(self, path: str, **query: str) -> dict[str, Any]:
        """Returns an empty object after an error, which must not end the wait itself."""
        try:
            answer: dict[str, Any] = (await self._api.request("GET", path, params=query)).json()
        except (MeshError, ValueError):
            return {}
        return answer
