# SPDX-License-Identifier: Apache-2.0
"""A local witness that can misbehave, and an independent check of cosignatures."""

import base64
import contextlib
import hashlib
import http.server
import ssl
import threading
import time
from collections.abc import Callable
from typing import BinaryIO

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ed25519

from harness.expect import b64
from harness.identity import Identity

Behaviour = Callable[["Witness", bytes, BinaryIO], None]


def cosigned_message(text: str, seconds: int) -> bytes:
    return f"cosignature/v1\ntime {seconds}\n{text}".encode()


def cosigners(note: str, *keys: str) -> set[str]:
    """Returns the verifier keys that cosigned the note. Raises if a cosignature is invalid."""
    text, _, lines = note.partition("\n\n")
    found = set()
    for key in keys:
        name, key_id, typed = key.split("+", 2)
        public = ed25519.Ed25519PublicKey.from_public_bytes(base64.b64decode(typed)[1:])
        for _, signer, encoded in map(str.split, lines.splitlines()):
            raw = base64.b64decode(encoded)
            if (signer, raw[:4].hex()) == (name, key_id):
                assert key not in found, f"two lines of one witness in {note}"
                public.verify(raw[12:], cosigned_message(text + "\n", int.from_bytes(raw[4:12])))
                found.add(key)
    return found


def is_consistent(old: tuple[int, bytes], new: tuple[int, bytes], proof: list[bytes]) -> bool:
    """Verifies a consistency proof between two sizes with their roots (RFC 9162, 2.1.4.2)."""
    def node(left: bytes, right: bytes) -> bytes:
        return hashlib.sha256(b"\x01" + left + right).digest()

    if old[0] in (0, new[0]):
        return not proof and (old[0] == 0 or old == new)
    first, *rest = [old[1], *proof] if old[0].bit_count() == 1 else proof
    fn, sn = old[0] - 1, new[0] - 1
    while fn & 1:
        fn, sn = fn >> 1, sn >> 1
    fr = sr = first
    for c in rest:
        if fn & 1 or fn == sn:
            fr, sr = node(c, fr), node(c, sr)
            while fn and not fn & 1:
                fn, sn = fn >> 1, sn >> 1
        else:
            sr = node(sr, c)
        fn, sn = fn >> 1, sn >> 1
    return (fr, sr, sn) == (old[1], new[1], 0)


def respond(out: BinaryIO, status: int, body: str, *headers: str) -> None:
    content = body.encode()
    lines = [f"HTTP/1.0 {status} X", f"Content-Length: {len(content)}", *headers, "", ""]
    out.write("\r\n".join(lines).encode() + content)


def honest(witness: Witness, request: bytes, out: BinaryIO) -> None:
    respond(out, *witness.add_checkpoint(request))


def answers(status: int, body: str, *headers: str) -> Behaviour:
    return lambda witness, request, out: respond(out, status, body, *headers)


class Witness:
    """Follows C2SP tlog-witness for any log, until a test sets another `behaviour`."""

    def __init__(self, name: str, behaviour: Behaviour = honest,
                 identity: Identity | None = None) -> None:
        self.name = name
        self.behaviour = behaviour
        self.requests = 0
        self.trees: dict[str, tuple[int, bytes]] = {}  # the last size and root, by origin
        self.ended = threading.Event()
        self._lock = threading.Lock()
        self._secret = ed25519.Ed25519PrivateKey.generate()
        typed = b"\x04" + self._secret.public_key().public_bytes(
            serialization.Encoding.Raw, serialization.PublicFormat.Raw)
        self._id = hashlib.sha256(f"{name}\n".encode() + typed).digest()[:4]
        self.key = f"{name}+{self._id.hex()}+{b64(typed)}"
        self._server = self._listen(identity)
        scheme = "https" if identity else "http"
        self.url = f"{scheme}://127.0.0.1:{self._server.server_port}/prefix"
        self.setting = f"{self.url} {self.key}"

    def add_checkpoint(self, request: bytes) -> tuple[int, str]:
        head, text, _ = request.decode().split("\n\n")
        old, *proof = head.split("\n")
        origin, size, root = text.split("\n")
        tree = int(size), base64.b64decode(root)
        with self._lock:
            known = self.trees.get(origin, (0, b""))
            if int(old.removeprefix("old ")) > tree[0]:
                return 400, ""
            if old != f"old {known[0]}":
                return 409, f"{known[0]}\n"
            if not is_consistent(known, tree, [base64.b64decode(line) for line in proof]):
                return (409, "") if known[0] == tree[0] else (422, "")
            self.trees[origin] = tree
        return 200, self.cosign(text + "\n")

    def cosign(self, text: str) -> str:
        now = int(time.time())
        signature = self._secret.sign(cosigned_message(text, now))
        return f"— {self.name} {b64(self._id + now.to_bytes(8) + signature)}\n"

    def end(self) -> None:
        self.ended.set()
        self._server.shutdown()
        self._server.server_close()

    def _listen(self, identity: Identity | None) -> http.server.HTTPServer:
        witness = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                request = self.rfile.read(int(self.headers["Content-Length"]))
                found = self.path == "/prefix/add-checkpoint"
                behaviour = witness.behaviour if found else answers(404, "")
                witness.requests += 1
                with contextlib.suppress(OSError):  # vcpd may have given up
                    behaviour(witness, request, self.wfile)

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        if identity:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(identity.certificate, identity.key)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        return server
