# SPDX-License-Identifier: Apache-2.0
"""Decides whether the parts that calls share travel as files, which old nodes cannot take."""

from __future__ import annotations

import asyncio
import math
from time import monotonic

from ..errors import ApiError
from ..transport import Api

FRESH_SECONDS = 60  # how long a list of nodes is trusted
LARGE_BYTES = 1 << 20  # Release 0.2.0 sent only a function's own source, which is smaller.


class Delivery:
    """One client's knowledge of which nodes take files."""

    def __init__(self, api: Api) -> None:
        self._api = api
        self._lock = asyncio.Lock()  # Concurrent calls share one request.
        self._asked_at = -math.inf
        self._take_files: set[bool] = set()  # empty if no node is known to be online

    async def uses_files(self, definition_bytes: int) -> bool:
        """Returns whether to send files for calls that need none of their own."""
        async with self._lock:
            if monotonic() - self._asked_at >= FRESH_SECONDS:
                self._take_files = await self._ask()
                self._asked_at = monotonic()
        if definition_bytes > LARGE_BYTES:
            return self._take_files != {False}  # A copy for each call is the last resort.
        # One old node is enough, because a call's labels or its quorum may need that node.
        return self._take_files == {True}

    async def _ask(self) -> set[bool]:
        query = {"status": "online", "limit": "1000"}
        try:
            response = await self._api.request("GET", "/nodes", params=query)
        except ApiError:
            return set()  # Calls do not depend on the right to list nodes.
        # The list omits features. Nodes name an engine since 0.2.0, which also introduced files.
        return {bool(node.get("engine")) for node in response.json()["items"]}
