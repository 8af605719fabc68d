# SPDX-License-Identifier: Apache-2.0
"""A reverse proxy that offers a coordinator under a path, and nothing outside it."""

import contextlib
import socket
import socketserver
import threading
from collections.abc import Iterator


def _pump(source: socket.socket, target: socket.socket) -> None:
    with contextlib.suppress(OSError):  # One side has closed its connection.
        while data := source.recv(65536):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


@contextlib.contextmanager
def subpath_proxy(port: int, prefix: str) -> Iterator[tuple[str, list[str]]]:
    """Yields the proxy's URL, and the list of the paths outside it that have been requested."""
    strays: list[str] = []

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            data = b""
            while b"\r\n\r\n" not in data:
                if not (more := self.request.recv(65536)):
                    return
                data += more
            line, _, rest = data.partition(b"\r\n")
            method, target, version = line.decode().split()
            if target != prefix and not target.startswith(f"{prefix}/"):
                strays.append(target)
                self.request.sendall(b"HTTP/1.1 404 Not Found\r\nConnection: close\r\n\r\n")
                return
            # Each connection carries one request, so that only its first line needs a change.
            line = f"{method} {target.removeprefix(prefix) or '/'} {version}\r\n".encode()
            rest = rest.replace(b"Connection: keep-alive\r\n", b"", 1)
            with socket.create_connection(("127.0.0.1", port)) as behind:
                behind.sendall(line + b"Connection: close\r\n" + rest)
                threading.Thread(target=_pump, args=(self.request, behind), daemon=True).start()
                _pump(behind, self.request)

    class Server(socketserver.ThreadingTCPServer):
        daemon_threads = True
        request_queue_size = 64

    with Server(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_address[1]}{prefix}", strays
        finally:
            server.shutdown()
