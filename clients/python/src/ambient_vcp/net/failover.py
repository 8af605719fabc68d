# SPDX-License-Identifier: Apache-2.0
"""Detects that a silent coordinator has lost leadership, and resumes downloads at its successor."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import AsyncIterator, Awaitable, Callable
from hashlib import sha256
from typing import Any

import httpx

from ..base.errors import MeshError
from .quiet_client import QuietClient

# Older releases of httpx do not wrap TLS errors.
NETWORK_ERRORS = (httpx.TransportError, ssl.SSLError)

LOOK_SECONDS = 2.0  # interval at which a silent request probes the other coordinators
PROBE_SECONDS = 2.0  # timeout of a /readyz probe
RESUMPTIONS = 5  # maximum per download
CHANGED = (
    "the download was interrupted and cannot be resumed, because the coordinator sends different "
    "content; start it again"
)


class Coordinators:
    """The coordinator URLs of a mesh, and the one currently in use.

    Silence alone proves nothing: a long poll and a compilation are silent too. So a request is
    abandoned only if another coordinator is ready and its own is not. Both are probed, because two
    URLs may lead to the same coordinator.
    """

    def __init__(self, urls: list[str], trust: ssl.SSLContext) -> None:
        self.urls = list(dict.fromkeys(urls))
        self.current = self.urls[0]
        # Probes use a separate connection pool, because silent requests may exhaust the main one.
        self._probes = QuietClient(verify=trust, timeout=PROBE_SECONDS) if urls[1:] else None
        self._looks: dict[str, asyncio.Future[str | None]] = {}

    async def close(self) -> None:
        for look in self._looks.values():
            look.cancel()
        await asyncio.gather(*self._looks.values(), return_exceptions=True)
        if self._probes is not None:
            await self._probes.aclose()

    def turn_from(self, failed: str, successor: str | None = None) -> None:
        """Switches to the next coordinator, unless another request has already done so."""
        if self.current == failed:
            self.current = successor or self._others(failed)[0]

    async def unless_replaced[T](self, server: str, work: Awaitable[T]) -> T:
        """Awaits a response from `server`. Raises a timeout if another coordinator takes over."""
        if len(self.urls) == 1:
            return await work
        task = asyncio.ensure_future(work)
        try:
            while not (await asyncio.wait({task}, timeout=LOOK_SECONDS))[0]:
                look = self._look(server)
                both: set[asyncio.Future[Any]] = {task, look}
                await asyncio.wait(both, return_when=asyncio.FIRST_COMPLETED)
                if not task.done() and not look.cancelled() and (successor := look.result()):
                    self.turn_from(server, successor)
                    raise httpx.ReadTimeout("it does not respond, and another coordinator leads")
            return task.result()
        finally:
            if task.cancel():
                task.add_done_callback(_ignore_error)
                await asyncio.wait({task}, timeout=PROBE_SECONDS)  # Let it close its socket.

    def _others(self, server: str) -> list[str]:
        """Returns the other URLs, starting with the next one, or `server` if it is the only URL."""
        at = self.urls.index(server)
        return self.urls[at + 1 :] + self.urls[:at] or [server]

    def _look(self, server: str) -> asyncio.Future[str | None]:
        """Searches for a successor. Concurrent silent requests share one search."""
        if server not in self._looks or self._looks[server].done():
            self._looks[server] = asyncio.ensure_future(self._find_successor(server))
        return self._looks[server]

    async def _find_successor(self, server: str) -> str | None:
        for other in self._others(server):
            if await self._is_ready(other):
                return None if await self._is_ready(server) else other
        # Limit the probe rate, regardless of how many requests are silent.
        await asyncio.sleep(LOOK_SECONDS / 2)
        return None

    async def _is_ready(self, server: str) -> bool:
        if self._probes is None or self._probes.is_closed:
            return False
        try:
            answer = await self._probes.get(server + "/readyz")
        except (httpx.HTTPError, ssl.SSLError):
            return False
        return answer.status_code == 200 and b'"ready"' in answer.content  # not a login page


def _ignore_error[T](task: asyncio.Future[T]) -> None:
    if not task.cancelled():
        task.exception()


class WatchedBody(httpx.AsyncByteStream):
    """A response body that raises a timeout if another coordinator takes over."""

    def __init__(self, answer: httpx.Response, server: str, coordinators: Coordinators) -> None:
        assert isinstance(answer.stream, httpx.AsyncByteStream)
        self._body = answer.stream
        self._server = server
        self._coordinators = coordinators

    async def __aiter__(self) -> AsyncIterator[bytes]:
        parts = aiter(self._body)
        watched = self._coordinators.unless_replaced
        while (part := await watched(self._server, _next(parts))) is not None:
            yield part

    async def aclose(self) -> None:
        await self._body.aclose()


async def _next(parts: AsyncIterator[bytes]) -> bytes | None:
    return await anext(parts, None)


class ResumedBody(httpx.AsyncByteStream):
    """A download that is retried if interrupted. Bytes that were already delivered are skipped, and
    must be identical in the new response."""

    def __init__(
        self, body: httpx.AsyncByteStream, again: Callable[[], Awaitable[httpx.AsyncByteStream]]
    ) -> None:
        self._body = body
        self._again = again
        self._size = 0
        self._hash = sha256()

    async def __aiter__(self) -> AsyncIterator[bytes]:
        for resumed in range(RESUMPTIONS + 1):
            try:
                async for part in self._new_parts():
                    yield part
                return
            except NETWORK_ERRORS:
                if resumed == RESUMPTIONS:
                    raise
            await self._body.aclose()
            self._body = await self._again()

    async def _new_parts(self) -> AsyncIterator[bytes]:
        to_skip, skipped = self._size, sha256()
        async for part in self._body:
            repeated, new = part[:to_skip], part[to_skip:]
            skipped.update(repeated)
            to_skip -= len(repeated)
            if repeated and not to_skip and skipped.digest() != self._hash.digest():
                raise MeshError(CHANGED)
            if new:
                self._size += len(new)
                self._hash.update(new)
                yield new
        if to_skip:
            raise MeshError(CHANGED)

    async def aclose(self) -> None:
        await self._body.aclose()
