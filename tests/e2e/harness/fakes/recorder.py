# SPDX-License-Identifier: Apache-2.0
"""A relay in front of a coordinator that records requests, for clients such as curl."""

import http.client
import io
import socket
from collections.abc import Iterator
from typing import NamedTuple

from .listener import Listener, connect, shut_down, start


class Request(NamedTuple):
    method: str
    path: str
    media_type: str
    body: bytes


class Recorder(Listener):
    """Forwards connections to a loopback port. Each connection must carry one request."""

    def __init__(self, port: int) -> None:
        self._to = port
        self._sent: list[bytearray] = []
        super().__init__(self._serve)

    def requests(self) -> Iterator[Request]:
        for sent in self._sent:
            stream = io.BytesIO(sent)
            method, target, _ = stream.readline().decode().split()
            headers = http.client.parse_headers(stream)
            body = _unchunked(stream) if "Transfer-Encoding" in headers else stream.read()
            yield Request(method, target.partition("?")[0], headers.get_content_type(), body)

    def _serve(self, client: socket.socket) -> None:
        sent = bytearray()
        self._sent.append(sent)
        with client, connect(self._to) as behind:
            start(_pass_on, behind, client, bytearray())
            _pass_on(client, behind, sent)


def _pass_on(source: socket.socket, target: socket.socket, record: bytearray) -> None:
    try:
        while data := source.recv(65536):
            record += data
            target.sendall(data)
    finally:
        shut_down(target)


def _unchunked(stream: io.BytesIO) -> bytes:
    body = b""
    while size := int(stream.readline().strip() or b"0", 16):
        body += stream.read(size)
        stream.readline()
    return body
