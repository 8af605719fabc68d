# SPDX-License-Identifier: Apache-2.0
"""A line to a server on loopback that counts what passes, and breaks as a test says."""

import contextlib
import re
import socket
import threading
from collections.abc import Callable
from typing import Any, Self


class Meter:
    """Passes connections on to a port. A test may set its attributes at any time."""

    def __init__(self, port: int) -> None:
        self.heads: list[bytes] = []  # of all requests
        self.response_bytes = 0
        self.cut_after: int | None = None  # bytes of responses on one connection, once it is set
        self.drops_ranges = False
        # Returns what to respond in place of the server, which may be nothing, or else None.
        self.answer: Callable[[bytes], bytes | None] = lambda head: None
        self._to = ("127.0.0.1", port)
        self._lock = threading.Lock()
        self._server = socket.create_server(("127.0.0.1", 0))
        self.port = self._server.getsockname()[1]
        self.url = f"http://127.0.0.1:{self.port}"
        _start(self._accept)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        _shut_down(self._server)
        self._server.close()

    def asked(self, *parts: bytes) -> list[bytes]:
        """Returns the heads that have all of the parts, in any case."""
        return [head for head in self.heads if all(part.lower() in head.lower() for part in parts)]

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                _start(self._serve, self._server.accept()[0])

    def _serve(self, client: socket.socket) -> None:
        with contextlib.suppress(OSError), client, socket.create_connection(self._to) as server:
            for end in (client, server):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            _start(self._pass_back, server, client)
            while data := client.recv(1 << 16):
                if re.match(rb"[A-Z]+ /\S* HTTP/1", data):
                    self.heads.append(data.partition(b"\r\n\r\n")[0])
                    if (answer := self.answer(self.heads[-1])) is not None:
                        client.sendall(answer)
                        continue
                    if self.drops_ranges:
                        data = re.sub(rb"\r\nRange: [^\r]*", b"", data, count=1)
                server.sendall(data)
            _shut_down(server)

    def _pass_back(self, server: socket.socket, client: socket.socket) -> None:
        sent = 0
        with contextlib.suppress(OSError):
            while data := server.recv(1 << 16):
                room = len(data) if self.cut_after is None else max(0, self.cut_after - sent)
                with self._lock:
                    self.response_bytes += len(data[:room])
                client.sendall(data[:room])
                sent = 0 if self.cut_after is None else sent + len(data)
                if room < len(data):
                    break
        _shut_down(client)


def _shut_down(connection: socket.socket) -> None:
    with contextlib.suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)


def _start(target: Callable[..., None], *arguments: Any) -> None:
    threading.Thread(target=target, args=arguments, daemon=True).start()
