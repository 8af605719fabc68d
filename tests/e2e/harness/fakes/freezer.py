# SPDX-License-Identifier: Apache-2.0
"""A stand-in for a frozen coordinator: it accepts connections, but stops responding."""

import math
import socket
import threading

from .listener import Listener, connect, shut_down, start


class Freezer(Listener):
    """Forwards connections from one loopback port to another.

    Requests always reach the server. After `response_bytes` bytes, responses stop permanently on
    all connections, but the connections stay open.
    """

    def __init__(self, port: int, response_bytes: float = math.inf) -> None:
        self._to = port
        self._left = response_bytes
        self._requests = bytearray()
        self._lock = threading.Lock()
        self._sockets: list[socket.socket] = []
        super().__init__(self._serve)

    def freeze(self) -> None:
        with self._lock:
            self._left = 0

    def count(self, text: str) -> int:
        """Returns how often the text has occurred in the requests so far."""
        with self._lock:
            return self._requests.count(text.encode())

    def close(self) -> None:
        super().close()
        for each in list(self._sockets):
            shut_down(each)
            each.close()

    def _serve(self, client: socket.socket) -> None:
        server = connect(self._to)
        self._sockets += [client, server]
        start(self._pass_responses, server, client)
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
