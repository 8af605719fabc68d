# SPDX-License-Identifier: Apache-2.0
"""A line to a server on loopback that counts what passes, and breaks as a test says."""

import contextlib
import re
import socket
import threading
from collections.abc import Callable

from .listener import Listener, connect, shut_down, start


class Meter(Listener):
    """Passes connections on to a port. A test may set its attributes at any time."""

    def __init__(self, port: int) -> None:
        self.heads: list[bytes] = []  # of all requests
        self.response_bytes = 0
        self.cut_after: int | None = None  # bytes of responses on one connection, once it is set
        self.drops_ranges = False
        # Returns what to respond in place of the server, which may be nothing, or else None.
        self.answer: Callable[[bytes], bytes | None] = lambda head: None
        self._to = port
        self._lock = threading.Lock()
        super().__init__(self._serve)

    def asked(self, *parts: bytes) -> list[bytes]:
        """Returns the heads that have all of the parts, in any case."""
        return [head for head in self.heads if all(part.lower() in head.lower() for part in parts)]

    def _serve(self, client: socket.socket) -> None:
        with client, connect(self._to) as server:
            start(self._pass_back, server, client)
            while data := client.recv(1 << 16):
                if re.match(rb"[A-Z]+ /\S* HTTP/1", data):
                    self.heads.append(data.partition(b"\r\n\r\n")[0])
                    if (answer := self.answer(self.heads[-1])) is not None:
                        client.sendall(answer)
                        continue
                    if self.drops_ranges:
                        data = re.sub(rb"\r\nRange: [^\r]*", b"", data, count=1)
                server.sendall(data)
            shut_down(server)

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
        shut_down(client)
