# SPDX-License-Identifier: Apache-2.0
"""A relay between a real node and its coordinator, which can see and change the node's reports."""

import contextlib
import http.client
import json
import threading
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Self

from .program import Json

# Receives a report, which it may change, and the bytes that follow it. Returns whether to send it.
Inspect = Callable[[Json, bytes], bool]

_OWN_HEADERS = ("content-length", "transfer-encoding", "connection", "expect")


class ReportRelay:
    """A context manager. Give `url` to the node. Reports with a state or files go to `inspect`."""

    def __init__(self, daemon: Any, inspect: Inspect) -> None:
        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def handle(self) -> None:
                with contextlib.suppress(OSError):  # Tests kill both sides.
                    super().handle()

            def do_GET(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                if self.path.endswith("/result/files"):
                    line, _, rest = body.partition(b"\n")
                    report = json.loads(line)
                    if not inspect(report, rest):
                        self.close_connection = True
                        return
                    body = json.dumps(report).encode() + b"\n" + rest
                _pass_on(self, daemon, body)

            do_POST = do_PUT = do_GET

            def log_message(self, *_: Any) -> None:
                pass

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self._server.server_port}"

    def __enter__(self) -> Self:
        threading.Thread(target=self._server.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self._server.shutdown()
        self._server.server_close()


def _pass_on(request: BaseHTTPRequestHandler, daemon: Any, body: bytes) -> None:
    headers = {name: value for name, value in request.headers.items()
               if name.lower() not in _OWN_HEADERS}
    with contextlib.closing(http.client.HTTPConnection(daemon.host, daemon.port)) as connection:
        connection.request(request.command, request.path, body or None, headers)
        answer = connection.getresponse()
        content = answer.read()
    request.send_response_only(answer.status)
    for name, value in answer.getheaders():
        if name.lower() not in _OWN_HEADERS:
            request.send_header(name, value)
    request.send_header("Content-Length", str(len(content)))
    request.end_headers()
    request.wfile.write(content)
