# SPDX-License-Identifier: Apache-2.0
"""A receiver of webhooks, which checks every call with the stock library of Standard Webhooks."""

import contextlib
import functools
import importlib
import queue
import socket
import ssl
import sys
import threading
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer

from harness.expect import ok
from harness.tools.packages import CACHE, installed
from harness.wait import eventually

TIMEOUT = 60
STANDARD_WEBHOOKS = "standardwebhooks==1.4.2"


def _packages(name, *wanted):
    place = CACHE / name
    return installed(place, wanted, [sys.executable, "-m", "pip", "install", "--target", place,
                                     *wanted])


def packages_of_the_service():
    """Returns a folder with the packages that examples/service needs."""
    return _packages("example-service", STANDARD_WEBHOOKS, "flask==3.1.3", "httpx==0.29.0")


@functools.cache
def stock_library():
    sys.path.append(str(_packages("standardwebhooks", STANDARD_WEBHOOKS)))
    return importlib.import_module("standardwebhooks")


@dataclass
class Call:
    target: str
    headers: dict
    body: bytes


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def handle(self):
        with contextlib.suppress(OSError):  # The coordinator may give up, or be killed.
            super().handle()

    def do_POST(self):
        server = self.server
        body = self.rfile.read(int(self.headers["Content-Length"]))
        status, headers = server.status, server.headers
        server.calls.put(Call(self.path, dict(self.headers), body))
        self.send_response(status)
        while not server.responds.wait(0.05):
            self.send_header("Still", "here")  # A limit on pauses alone would never end the call.
            self.flush_headers()
        for name, value in {**headers, "Content-Length": len(server.body)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(server.body)

    def log_message(self, *_):
        pass


class Receiver(ThreadingTCPServer):
    """Responds with `status`, `headers` and `body`, but finishes only while `responds` is set."""

    daemon_threads = True
    request_queue_size = 64

    def __init__(self, host="127.0.0.1", port=0, identity=None):
        self.address_family = socket.AF_INET6 if ":" in host else socket.AF_INET
        super().__init__((host, port), _Handler)
        if identity:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(identity.certificate, identity.key)
            self.socket = context.wrap_socket(self.socket, server_side=True)
        self.port = self.server_address[1]
        authority = f"[{host}]" if ":" in host else host
        self.url = f"{'https' if identity else 'http'}://{authority}:{self.port}"
        self.status, self.headers, self.body = 200, {}, b""
        self.responds = threading.Event()
        self.responds.set()
        self.calls = queue.Queue()
        self.connections = 0
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def verify_request(self, *_):
        self.connections += 1
        return True

    def __exit__(self, *_):
        self.responds.set()
        self.shutdown()
        self.server_close()


class Hook:
    """A webhook as its owner sees it."""

    def __init__(self, client, receiver, **members):
        self.client, self.receiver = client, receiver
        self.info = ok(client.post("webhooks", json={"url": receiver.url, **members}), 201)
        self.path = f"webhooks/{self.info['webhook_id']}"
        self.call = None

    def show(self):
        return ok(self.client.get(self.path))

    def ping(self):
        return ok(self.client.post(f"{self.path}/ping"))["delivery_id"]

    def deliveries(self):
        """Returns the deliveries, oldest first."""
        return list(self.client.items(f"{self.path}/deliveries"))[::-1]

    def types(self):
        return [delivery["type"] for delivery in self.deliveries()]

    def event(self):
        """Waits for the next call, keeps it in `call`, and returns its verified body."""
        self.call = self.receiver.calls.get(timeout=TIMEOUT)
        return stock_library().Webhook(self.info["secret"]).verify(self.call.body,
                                                                   self.call.headers)

    def attempt(self):
        """Waits until an attempt has ended, and returns the last one."""
        return eventually(lambda: self.show()["last_attempt"], "an attempt", TIMEOUT)

    def drain(self):
        eventually(lambda: self.show()["pending"] == 0, "an empty queue", TIMEOUT)
