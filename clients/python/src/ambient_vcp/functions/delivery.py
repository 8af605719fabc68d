# SPDX-License-Identifier: Apache-2.0
"""Decides whether calls can use files, scratch space and numpy, which old nodes lack."""

from __future__ import annotations

import asyncio
import math
from time import monotonic
from typing import Any

from ..base.errors import ApiError
from ..net.transport import Api

FRESH_SECONDS = 60  # how long a list of nodes is trusted
LARGE_BYTES = 1 << 20  # Release 0.2.0 sent only a function's own source, which is smaller.


class Delivery:
    """One client's knowledge of what the nodes can do."""

    def __init__(self, api: Api) -> None:
        self._api = api
        self._lock = asyncio.Lock()  # Concurrent calls share one request.
        self._asked_at = -math.inf
        self._take_files: set[bool] = set()  # empty if no node is known to be online
        self._is_complete = False  # whether the list had all nodes that were online
        self._saw_new_node = False

    async def uses_files(self, definition_bytes: int) -> bool:
        """Returns whether to send files for calls that need none of their own."""
        await self._refresh()
        if definition_bytes > LARGE_BYTES:
            return self._take_files != {False}  # A copy for each call is the last resort.
        # One old node is enough, because a call's labels or its quorum may need that node.
        return self._take_files == {True}

    async def has_only_old_nodes(self) -> bool:
        """Returns whether nodes are online, and all that this client has seen are older than
        release 0.3.0, which brought numpy and scratch space."""
        if not self._saw_new_node:
            await self._refresh()
        return bool(self._take_files) and self._is_complete and not self._saw_new_node

    async def _refresh(self) -> None:
        async with self._lock:
            if monotonic() - self._asked_at < FRESH_SECONDS:
                return
            nodes, self._is_complete = await self._list_nodes()
            self._asked_at = monotonic()
            # The list omits features. Nodes name an engine since 0.2.0, which introduced files,
            # and their rules since they have the matrix product, which numpy needs.
            self._take_files = {bool(node.get("engine")) for node in nodes}
            self._saw_new_node |= any(node.get("rules") for node in nodes)

    async def _list_nodes(self) -> tuple[list[dict[str, Any]], bool]:
        """Returns nodes that are online, and whether these are all of them."""
        query = {"status": "online", "limit": "1000"}
        try:
            page = (await self._api.request("GET", "/nodes", params=query)).json()
        except ApiError:
            return [], False  # Calls do not depend on the right to list nodes.
        return page["items"], page.get("next_cursor") is None
