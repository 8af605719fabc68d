# SPDX-License-Identifier: Apache-2.0
"""Sends API requests, and repeats them while the coordinator is unreachable."""

from __future__ import annotations

import asyncio
import uuid
from typing import Any

import httpx

from .errors import CLOSED, ApiError, MeshError, Unreachable
from .submission import server_and_token, trust

# Worth another try: whoever answered, the coordinator could not.
BUSY = (429, 502, 503, 504)
SOON = (0.1, 0.3, 1.0, 3.0)  # seconds before each further try
LATER = (10.0,) * 30  # only of a coordinator that has answered before: a wrong address is told soon


class Api:
    """A connection to the coordinator."""

    def __init__(self, server: str | None, token: str | None, ca_file: str | None) -> None:
        servers, bearer = server_and_token(server, token)
        self._servers = [one.strip().rstrip("/") for one in servers.split(",")]
        headers = {"Authorization": f"Bearer {bearer}"} if bearer else None
        self._http = httpx.AsyncClient(
            headers=headers,
            verify=trust(ca_file),
            timeout=60,
        )
        self._met = False

    @property
    def server(self) -> str:
        """The server that responded last, or is tried next."""
        return self._servers[0]

    async def close(self) -> None:
        await self._http.aclose()

    async def request(self, method: str, path: str, **options: Any) -> httpx.Response:
        """Sends a request relative to /api/v1 and returns the complete response. Raises ApiError
        if it is refused."""
        return await self.open(method, path, read=True, **options)

    async def open(
        self,
        method: str,
        path: str,
        *,
        read: bool = False,
        endless: bool = False,
        base: str = "/api/v1",
        **options: Any,
    ) -> httpx.Response:
        """Like `request`, but the caller reads the body and closes the response.

        Tries the next coordinator if one does not respond or is only standing by. With `endless`,
        waits without limit for a coordinator that has responded before.
        """
        keyed = "Idempotency-Key" in (options.get("headers") or {})
        again = 0
        asked = 0
        while True:
            if self._http.is_closed:
                raise MeshError(CLOSED)
            wait = 0.0
            server = self.server
            try:
                request = self._http.build_request(method, server + base + path, **options)
                answer = await self._http.send(request, stream=not read)
                # A key is in conflict for as long as the coordinator answers the try before.
                if _is_final(answer) and not (answer.status_code == 409 and keyed and again):
                    self._met = True
                    if answer.is_success:
                        return answer
                    await answer.aread()
                    raise ApiError(_problem(answer))
                await answer.aread()
                why = _problem(answer)["detail"]
                wait = float(answer.headers.get("Retry-After", 0))
            except httpx.TransportError as error:
                why = str(error) or type(error).__name__
            if server == self.server:  # no other request has turned to the next one
                self._servers.append(self._servers.pop(0))
            asked += 1
            if asked % len(self._servers):
                continue
            pauses = SOON + LATER if self._met else SOON
            if again >= len(pauses) and not (endless and self._met):
                raise Unreachable(f"no answer from {self.server}: {why}")
            await asyncio.sleep(max(wait, pauses[min(again, len(pauses) - 1)]))
            again += 1


def _is_final(answer: httpx.Response) -> bool:
    """Whether the response is final and from the coordinator, not from a proxy."""
    kind = answer.headers.get("Content-Type", "")
    return answer.status_code not in BUSY and not kind.startswith("text/html")


def once() -> dict[str, str]:
    """An Idempotency-Key header, which makes it safe to repeat a request."""
    return {"Idempotency-Key": str(uuid.uuid4())}


def _problem(answer: httpx.Response) -> dict[str, Any]:
    """The coordinator's error, or an error for a response from something else."""
    if answer.headers.get("Content-Type", "").startswith("application/problem+json"):
        problem = answer.json()
        if isinstance(problem, dict) and {"status", "error", "detail"} <= problem.keys():
            return problem
    said = f"{answer.status_code} from something that is no coordinator"
    return {"status": answer.status_code, "error": "unknown", "detail": said}
