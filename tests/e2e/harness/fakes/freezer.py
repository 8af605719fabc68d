# SPDX-License-Identifier: Apache-2.0
"""A stand-in for a frozen coordinator: it accepts connections, but stops responding."""

import contextlib
import math
import socket
import threading
from collections.abc import Callable


class Freezer:
    """Forwards connections from one loopback port to another.

    Requests always reach the server. After `response_bytes` bytes, responses stop permanently on
    all connections, but the connections stay open.
    """

    def __init__(self, port: int, response_bytes: float = math.inf) -> None:
        self._to = ("127.0.0.1", port)
        self._left = response_bytes
        self._requests = bytearray()
        self._lock = threading.Lock()
        self._listener = socket.create_server(("127.0.0.1", 0))
        self._sockets = [self._listener]
        self.url = f"http://127.0.0.1:{self._listener.getsockname()[1]}"
        _start(self._accept)

    def freeze(self) -> None:
        with self._lock:
            self._left = 0

    def count(self, text: str) -> int:
        """Returns how often the text has occurred in the requests so far."""
        with self._lock:
            return self._requests.count(text.encode())

    def close(self) -> None:
        for each in list(self._sockets):
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)
            each.close()

    def _accept(self) -> None:
        while True:
            client = self._listener.accept()[0]
            server = socket.create_connection(self._to)
            self._sockets += [client, server]
            _start(self._pass_requests, client, server)
            _start(self._pass_responses, server, client)

    def _pass_requests(self, client: socket.socket, server: socket.socket) -> None:
        while data := client.recv(65536):
            with self._lock:
                self._requests += data
            server.sendall(data)
        server.shutdown(socket.SHUT_RDWR)

    def _pass_responses(self, server: socket.socket, client: socket.socket) -> None:
        while data := server.recv(65536):
            with self._lock:
                size = int(min(len(data), self._left))
                self._left -= size
            client.sendall(data[:size])
        if self._left:
            client.shutdown(socket.SHUT_RDWR)


def _start(work: Callable[..., None], *sockets: socket.socket) -> None:
    def run() -> None:
        with contextlib.suppress(OSError):  # One side has closed its connection.
            work(*sockets)

    threading.Thread(target=run, daemon=True).start()
