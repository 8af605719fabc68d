# SPDX-License-Identifier: Apache-2.0
"""A reverse proxy that offers a coordinator under a path, and nothing outside it."""

import contextlib
import socket
from collections.abc import Iterator

from .listener import Listener, connect, shut_down, start


def _pump(source: socket.socket, target: socket.socket) -> None:
    with contextlib.suppress(OSError):  # One side has closed its connection.
        while data := source.recv(65536):
            target.sendall(data)
    shut_down(target)


@contextlib.contextmanager
def subpath_proxy(port: int, prefix: str) -> Iterator[tuple[str, list[str]]]:
    """Yields the proxy's URL, and the list of the paths outside it that have been requested."""
    strays: list[str] = []

    def serve(client: socket.socket) -> None:
        with client:
            data = b""
            while b"\r\n\r\n" not in data:
                if not (more := client.recv(65536)):
                    return
                data += more
            line, _, rest = data.partition(b"\r\n")
            method, target, version = line.decode().split()
            if target != prefix and not target.startswith(f"{prefix}/"):
                strays.append(target)
                client.sendall(b"HTTP/1.1 404 Not Found\r\nConnection: close\r\n\r\n")
                return
            # Each connection carries one request, so that only its first line needs a change.
            line = f"{method} {target.removeprefix(prefix) or '/'} {version}\r\n".encode()
            rest = rest.replace(b"Connection: keep-alive\r\n", b"", 1)
            with connect(port) as behind:
                behind.sendall(line + b"Connection: close\r\n" + rest)
                start(_pump, client, behind)
                _pump(behind, client)

    with Listener(serve) as proxy:
        yield proxy.url + prefix, strays
