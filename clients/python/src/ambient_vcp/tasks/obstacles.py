# SPDX-License-Identifier: Apache-2.0
"""Tells the user why the tasks that a program waits for cannot go on."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from ..base.errors import MeshError, logger
from ..net.transport import Api

CHECK_SECONDS = 2  # how often a client that waits asks for the reason
FIRST_TIME = "this can take minutes the first time, and does not count towards the time limit"
RARE_CHECKPOINTS = (
    "the nodes of task %s end before it can reach a checkpoint; if it must outlast them, cancel it "
    "and retry it with resume=True, checkpoint_gas=%s"
)


def _lacks_nodes(explained: dict[str, Any]) -> bool:
    reason = explained.get("waiting_for")
    return reason == "eligible_nodes" or (reason == "result" and "nodes_missing" in explained)


class Obstacles:
    """Logs a warning if a task needs a node that the mesh does not have, or if its node compiles
    for long. Tasks that share a reason get one warning, which is not repeated while it lasts."""

    def __init__(self, api: Api) -> None:
        self._api = api
        self._reasons: set[str] = set()
        self._preparing: set[str] = set()  # the tasks whose nodes were doing so at the last check
        self._slow_nodes: set[str] = set()
        self._advised_gas: int | None = None

    async def check_tasks(self, ids: Iterable[str]) -> None:
        reasons, preparing = set(), set()
        for id in ids:
            explained = await self._get(f"/tasks/{id}/explain")
            reason = explained.get("explanation", "no node can run it")
            if (gas := explained.get("advised_checkpoint_gas")) and gas != self._advised_gas:
                logger.warning(RARE_CHECKPOINTS, id, gas)
                self._advised_gas = gas
            if _lacks_nodes(explained):
                if reason not in self._reasons and reason not in reasons:
                    logger.warning("task %s is waiting: %s", id, reason)
                reasons.add(reason)
            elif nodes := explained.get("preparing"):
                preparing.add(id)
                # A single sight of it may be a short download, which any task can have.
                if id in self._preparing and self._slow_nodes.isdisjoint(nodes):
                    logger.warning("task %s is waiting: %s; %s", id, reason, FIRST_TIME)
                    self._slow_nodes.update(nodes)
        self._reasons, self._preparing = reasons, preparing

    async def check_set(self, id: str, statuses: Iterable[str]) -> None:
        """Checks the first task of a set with each of these statuses."""
        pages = [await self._get(f"/sets/{id}/tasks", status=it, limit="1") for it in statuses]
        await self.check_tasks([task["task_id"] for it in pages for task in it.get("items", ())])

    async def _get(self, path: str, **query: str) -> dict[str, Any]:
        """Returns an empty object after an error, which must not end the wait itself."""
        try:
            answer: dict[str, Any] = (await self._api.request("GET", path, params=query)).json()
        except (MeshError, ValueError):
            return {}
        return answer
