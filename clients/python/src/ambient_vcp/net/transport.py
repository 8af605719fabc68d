# SPDX-License-Identifier: Apache-2.0
"""Sends API requests, and retries them while the coordinator is unreachable."""

from __future__ import annotations

import asyncio
import os
import re
import ssl
import time
import uuid
from collections.abc import AsyncIterator, Mapping
from contextlib import aclosing, suppress
from dataclasses import dataclass
from typing import Any

import httpx

from ..base.errors import CLOSED, FORKED, ApiError, MeshError, Unreachable, logger
from .connection import find_connection
from .early_response import is_direct, send_listening
from .failover import NETWORK_ERRORS, Coordinators, ResumedBody, WatchedBody
from .quiet_client import QuietClient
from .tls_advice import EXPECTS_TLS, asks_for_tls, explain

# Statuses that indicate a temporary failure and are retried.
BUSY = (429, 502, 503, 504)
SOON = (0.1, 0.3, 1.0, 3.0)  # seconds before each retry
LATER = (10.0,) * 30  # only after a first response, so that a wrong address fails quickly
# The delays with several coordinators. A failover may take ten seconds and should be noticed soon.
SOON_OF_SEVERAL = (0.1, 0.3, 1.0, *(2.0,) * 9)
LATER_OF_SEVERAL = (2.0,) * 150
LONGEST_RETRY_AFTER = 60.0
LONGEST_OUTAGE_PAUSE = 5.0  # Some proxies ask for an hour during a restart of seconds.
# A coordinator forgets an Idempotency-Key after a day, and would then run a submission twice.
LONGEST_KEEP_TRYING = 12 * 3600
# These uploads are idempotent without an Idempotency-Key, because their content identifies them.
# With a key, an unwanted update would be rejected only after it had been sent in full.
UPLOAD = re.compile(r"/(blobs|modules|fl/jobs/[^/]+/rounds/[^/]+/updates)")
LONG_BODY_BYTES = 1 << 20  # The server may refuse such a body before it has been sent in full.
BROKEN = (httpx.WriteError, httpx.ReadError, httpx.RemoteProtocolError, ssl.SSLError)
TOO_LARGE = "a proxy in front of the coordinator refuses requests of this size"
SPENT = "the request has failed, and cannot be repeated because its content is an iterator"
NO_TOKEN = "; pass token=, set VCP_TOKEN or VCP_TOKEN_FILE, or run vcp login for this server"


@dataclass
class _Failure:
    """The reason why a coordinator did not serve a request."""

    why: str
    wait: float = 0.0  # seconds, from Retry-After
    leads: bool = False  # This coordinator is the leader, so retry it later.


class _SingleUse:
    """A body that can be read only once. A retry would silently send just what is left of it."""

    def __init__(self, parts: AsyncIterator[bytes]) -> None:
        self._parts = parts
        self._has_begun = False

    def __aiter__(self) -> AsyncIterator[bytes]:
        if self._has_begun:
            raise Unreachable(SPENT)
        self._has_begun = True
        return aiter(self._parts)


class Api:
    """A connection to the coordinator."""

    def __init__(
        self,
        server: str | None,
        token: str | None,
        ca_file: str | None,
        ca_fingerprint: str | None = None,
        keep_trying: float = 0,
    ) -> None:
        if not 0 <= keep_trying <= LONGEST_KEEP_TRYING:
            raise ValueError(f"keep_trying must be between 0 and {LONGEST_KEEP_TRYING} seconds")
        self._keep_trying = keep_trying
        connection = find_connection(server, token, ca_file, ca_fingerprint)
        self.ca_fingerprint = connection.ca_fingerprint
        self._trust = context = connection.trust()
        self._coordinators = Coordinators(connection.urls, context)
        self._several = len(self._coordinators.urls) > 1
        headers = {"Authorization": f"Bearer {connection.token}"} if connection.token else None
        self._http = QuietClient(headers=headers, verify=context, timeout=60)
        self._has_answered = False  # A coordinator has responded, if only that it is busy.
        self._met = False  # A coordinator has served a request.
        self._pid = os.getpid()

    @property
    def is_forked(self) -> bool:
        """Whether the connections belong to the parent of this process."""
        return os.getpid() != self._pid

    @property
    def server(self) -> str:
        """The server that responded last, or is tried next."""
        return self._coordinators.current

    async def close(self) -> None:
        await self._http.aclose()
        await self._coordinators.close()

    async def request(self, method: str, path: str, **options: Any) -> httpx.Response:
        """Sends a request relative to /api/v1 and returns the complete response. Raises ApiError
        if it is refused."""
        return await self.open(method, path, read=True, **options)

    async def items(
        self, path: str, filters: Mapping[str, str | list[str]], limit: int | None
    ) -> AsyncIterator[dict[str, Any]]:
        """Yields the items of a list from all of its pages, or only the first `limit`."""
        page: dict[str, str | list[str]] = {**filters, "limit": str(min(limit or 1000, 1000))}
        while True:
            answer = (await self.request("GET", path, params=page)).json()
            for item in answer["items"]:
                yield item
                if limit is not None and (limit := limit - 1) == 0:
                    return
            if answer["next_cursor"] is None:
                return
            page["cursor"] = answer["next_cursor"]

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
        if method.upper() == "POST" and not UPLOAD.fullmatch(path.partition("?")[0]):
            options["headers"] = headers = httpx.Headers(options.get("headers"))
            if "Idempotency-Key" not in headers:
                headers.update(once())
        if isinstance(options.get("content"), AsyncIterator):
            options["content"] = _SingleUse(options["content"])

        async def send() -> httpx.Response:
            return await self._send(method, base + path, options, read=read, endless=endless)

        async def send_for_body() -> httpx.AsyncByteStream:
            return _body_of(await send())

        answer = await send()
        # An event stream cannot be resumed by offset. Its reader resumes it by event id.
        is_download = method == "GET" and not _has_type(answer, "text/event-stream")
        if self._several and is_download and not read:
            answer.stream = ResumedBody(_body_of(answer), send_for_body)
        return answer

    async def _send(
        self, method: str, path: str, options: dict[str, Any], *, read: bool, endless: bool
    ) -> httpx.Response:
        """Tries each coordinator in turn, and pauses after each round."""
        soon, later = (SOON_OF_SEVERAL, LATER_OF_SEVERAL) if self._several else (SOON, LATER)
        rounds, until = 0, time.monotonic() + self._keep_trying
        while True:
            reasons: dict[str, str] = {}
            wait = 0.0
            for _ in self._coordinators.urls:
                server = self.server
                outcome = await self._ask(server, method, path, options, read=read)
                if not isinstance(outcome, _Failure):
                    return outcome
                reasons[server] = outcome.why
                # A Retry-After from one coordinator's proxy must not delay trying the others.
                if outcome.leads or not self._several:
                    wait = outcome.wait
                    break
                self._coordinators.turn_from(server)
            pauses = soon + later if self._met else soon
            summary = "; ".join(f"no answer from {url}: {why}" for url, why in reasons.items())
            if rounds >= len(pauses) and not (endless and self._met) and time.monotonic() >= until:
                raise Unreachable(summary)
            if rounds == len(pauses):
                logger.warning("still waiting for the coordinator: %s", summary)
            await asyncio.sleep(max(wait, pauses[min(rounds, len(pauses) - 1)]))
            rounds += 1

    async def _ask(
        self, server: str, method: str, path: str, options: dict[str, Any], *, read: bool
    ) -> httpx.Response | _Failure:
        """Sends a request once. Raises ApiError if the coordinator rejects it permanently."""
        if self.is_forked:
            raise MeshError(FORKED)
        if self._http.is_closed:
            raise MeshError(CLOSED)
        request = self._http.build_request(method, server + path, **options)
        try:
            sending = self._exchange(request, read)
            answer = await self._coordinators.unless_replaced(server, sending)
            if self._several and not read:
                answer.stream = WatchedBody(answer, server, self._coordinators)
            if answer.is_success and not _has_type(answer, "text/html"):
                self._has_answered = self._met = True
                return answer
            async with aclosing(answer):
                await answer.aread()
        except NETWORK_ERRORS as error:
            return _Failure(explain(server, error))
        if asks_for_tls(answer):
            return _Failure(EXPECTS_TLS)
        problem = _problem(answer)
        status, is_own = answer.status_code, problem["error"] != "unknown"
        if status == 413 and not is_own:
            raise ApiError({"status": 413, "error": "too_large", "detail": TOO_LARGE})
        # Without a body, the coordinator's response cannot be told from a proxy's.
        is_foreign = not (is_own or status == 304 or request.method == "HEAD")
        self._has_answered |= is_own
        # At first contact, the same response more likely means that the address is wrong.
        if is_foreign and self._has_answered and (status == 404 or status >= 500):
            return _Failure(problem["detail"], min(_retry_after(answer), LONGEST_OUTAGE_PAUSE))
        if status in BUSY or _has_type(answer, "text/html") or (is_foreign and self._several):
            return _Failure(problem["detail"], _retry_after(answer), is_own and status == 429)
        self._met |= not is_foreign
        if problem["error"] == "unauthenticated" and "Authorization" not in answer.request.headers:
            problem["detail"] += NO_TOKEN
        refusal = ApiError(problem)
        if refusal.cause == "request_in_progress":  # It is still handling the previous attempt.
            return _Failure(problem["detail"], leads=True)
        raise refusal

    async def _exchange(self, request: httpx.Request, read: bool) -> httpx.Response:
        """Sends a request. If a long one breaks, finds out whether the server is refusing it."""
        try:
            return await self._http.send(request, stream=not read)
        except BROKEN:
            is_long = int(request.headers.get("Content-Length", 0)) >= LONG_BODY_BYTES
            if not (read and is_long and is_direct(request.url)):
                raise
        return await send_listening(request, self._trust)


def _has_type(answer: httpx.Response, media_type: str) -> bool:
    return str(answer.headers.get("Content-Type", "")).startswith(media_type)


def _body_of(answer: httpx.Response) -> httpx.AsyncByteStream:
    assert isinstance(answer.stream, httpx.AsyncByteStream)
    return answer.stream


def _retry_after(answer: httpx.Response) -> float:
    """Returns the Retry-After delay in seconds. A date, which proxies may send, counts as 0."""
    seconds = answer.headers.get("Retry-After", "")
    return min(float(seconds), LONGEST_RETRY_AFTER) if seconds.isdecimal() else 0.0


def once() -> dict[str, str]:
    """Returns a new Idempotency-Key header, which makes a request safe to retry."""
    return {"Idempotency-Key": str(uuid.uuid4())}


def _problem(answer: httpx.Response) -> dict[str, Any]:
    """Returns the coordinator's error, or a generic error if something else responded."""
    if _has_type(answer, "application/problem+json"):
        with suppress(ValueError):
            problem = answer.json()
            if isinstance(problem, dict) and {"status", "error", "detail"} <= problem.keys():
                return problem
    said = f"{answer.status_code} from something that is not a coordinator"
    return {"status": answer.status_code, "error": "unknown", "detail": said}
