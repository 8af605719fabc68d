# SPDX-License-Identifier: Apache-2.0
"""Keeps this package's requests out of the user's log, where httpx would write a line for each.

The user's own requests are still logged, and so are ours if the logger `ambient_vcp` itself has the
level DEBUG.
"""

from __future__ import annotations

import logging
from collections.abc import AsyncIterator, Awaitable
from contextvars import ContextVar
from typing import Any

import httpx

from ..base.errors import logger

# A logger's filter does not apply to its children. Before 0.24, httpx used the second name.
LOGGERS = ("httpx", "httpx._client", "httpcore.connection", "httpcore.http11", "httpcore.proxy")


_is_ours = ContextVar("is_ours", default=False)


class QuietClient(httpx.AsyncClient):
    async def send(self, request: httpx.Request, **options: Any) -> httpx.Response:
        response = await _quietly(super().send(request, **options))
        if not response.is_closed and isinstance(response.stream, httpx.AsyncByteStream):
            response.stream = _QuietBody(response.stream)
        return response

    async def aclose(self) -> None:
        await _quietly(super().aclose())


class _QuietBody(httpx.AsyncByteStream):
    def __init__(self, body: httpx.AsyncByteStream) -> None:
        self._body = body

    async def __aiter__(self) -> AsyncIterator[bytes]:
        parts = aiter(self._body)
        while (part := await _quietly(anext(parts, None))) is not None:
            yield part

    async def aclose(self) -> None:
        await _quietly(self._body.aclose())


async def _quietly[T](work: Awaitable[T]) -> T:
    _is_ours.set(True)
    try:
        return await work
    finally:
        _is_ours.set(False)  # `reset` would fail if the garbage collector closes this coroutine.


def _is_shown(record: logging.LogRecord) -> bool:
    return not _is_ours.get() or logger.level == logging.DEBUG


for _name in LOGGERS:
    logging.getLogger(_name).addFilter(_is_shown)
