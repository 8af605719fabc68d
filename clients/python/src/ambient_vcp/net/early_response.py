# SPDX-License-Identifier: Apache-2.0
"""Sends a request while listening for its response.

A server that refuses an upload responds immediately, and closes the connection a few seconds later.
httpx reads a response only after it has sent the whole body, so it reports a broken connection and
loses the reason.
"""

from __future__ import annotations

import asyncio
import http.client
import io
import ssl
import urllib.request
from contextlib import suppress

import httpx

SILENCE_SECONDS = 300
RESPONSE_BYTES = 1 << 20  # Responses to uploads are short.


def is_direct(url: httpx.URL) -> bool:
    """Returns whether a URL is reached without a forward proxy, as `send_listening` requires."""
    has_proxy = urllib.request.getproxies().keys() & {url.scheme, "all"}
    return not has_proxy or bool(urllib.request.proxy_bypass(url.host))


async def send_listening(request: httpx.Request, trust: ssl.SSLContext) -> httpx.Response:
    """Sends a request with a Content-Length on a new connection, and stops sending when the
    response has arrived. Raises httpx.TransportError if there is none."""
    url = request.url
    tls = trust if url.scheme == "https" else None
    try:
        connecting = asyncio.open_connection(url.host, url.port or (443 if tls else 80), ssl=tls)
        reader, writer = await asyncio.wait_for(connecting, SILENCE_SECONDS)
    except OSError as error:
        raise httpx.ConnectError(str(error)) from error
    sending = asyncio.ensure_future(_send(request, writer))
    receiving = asyncio.ensure_future(_receive(reader))
    try:
        await asyncio.wait({sending, receiving}, return_when=asyncio.FIRST_COMPLETED)
        if sending.done():
            sending.result()
        return _parse(await asyncio.wait_for(receiving, SILENCE_SECONDS), request)
    except (TimeoutError, http.client.HTTPException) as error:
        raise httpx.ReadError("the connection broke during an upload") from error
    finally:
        sending.cancel()
        receiving.cancel()
        writer.transport.abort()


async def _send(request: httpx.Request, writer: asyncio.StreamWriter) -> None:
    headers = httpx.Headers(request.headers)
    headers["Connection"] = "close"  # The response then ends with the connection.
    fields = b"".join(b"%s: %s\r\n" % field for field in headers.raw)
    line = b"%s %s HTTP/1.1\r\n" % (request.method.encode(), request.url.raw_path)
    writer.write(line + fields + b"\r\n")
    assert isinstance(request.stream, httpx.AsyncByteStream)
    async for part in request.stream:
        writer.write(part)
        try:
            await asyncio.wait_for(writer.drain(), SILENCE_SECONDS)
        except OSError:
            return


async def _receive(reader: asyncio.StreamReader) -> bytes:
    received = b""
    with suppress(OSError):  # A complete response may precede the reset.
        while len(received) < RESPONSE_BYTES and (part := await reader.read(RESPONSE_BYTES)):
            received += part
    return received


class _Recording:
    """Received bytes in the form of a socket, which is all that http.client can parse."""

    def __init__(self, received: bytes) -> None:
        self._received = received

    def makefile(self, mode: str) -> io.BytesIO:
        return io.BytesIO(self._received)


def _parse(received: bytes, request: httpx.Request) -> httpx.Response:
    response = http.client.HTTPResponse(_Recording(received))  # type: ignore[arg-type]
    response.begin()
    return httpx.Response(
        response.status, headers=response.getheaders(), content=response.read(), request=request
    )
