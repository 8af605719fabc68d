# SPDX-License-Identifier: Apache-2.0
"""Shared data is sent once, and large data is streamed."""

import asyncio
import random
import socketserver
import threading
import tracemalloc
from contextlib import suppress

import httpx
import pytest

from ambient_vcp import ApiError, Mesh, MeshError
from ambient_vcp.tasks.uploads.content import Content
from harness import modules

ECHO = modules.echo().encode()
NOWHERE = {"requirements": {"labels": {"placed": "never"}}}
FILES = {f"f{i}": random.Random(i).randbytes(3000) for i in range(5)}
READER = modules.reading("f0", "f4").encode()
MIB = 1 << 20


@pytest.fixture
def mesh(server, real_node, names):
    with Mesh(server.url, server.token("submitter", names("up")), ca_file=server.ca_file) as mesh:
        yield mesh


@pytest.fixture
def sent(monkeypatch):
    """The sizes of all requests."""
    sizes, send = [], httpx.AsyncClient.send

    def counting(self, request, **options):
        sizes.append(int(request.headers.get("Content-Length", 0)))
        return send(self, request, **options)

    monkeypatch.setattr(httpx.AsyncClient, "send", counting)
    return sizes


def sparse_file(path, size):
    with path.open("wb") as file:
        file.truncate(size)
    return path


def test_small_files_of_many_tasks_are_sent_once(mesh, sent):
    answers = list(mesh.map(READER, [[]] * 100, files=FILES))
    assert {answer.bytes for answer in answers} == {FILES["f0"] + FILES["f4"]}
    assert sum(sent) < 5 * 3000 + 100 * 1000
    assert "files" not in answers[-1].receipt.check().not_compared


def test_small_files_become_blobs_only_when_they_are_repeated(mesh, sent):
    mesh.run(READER, files=FILES)
    assert mesh.blobs.list() == []
    for _ in range(20):
        mesh.submit(READER, files=FILES, **NOWHERE)
    sent.clear()
    mesh.submit(READER, files=FILES, **NOWHERE)
    assert sum(sent) < 1000


def test_files_are_sent_again_after_their_blobs_were_deleted(mesh):
    for _ in range(2):
        answers = mesh.map(READER, [[]] * 20, files=FILES)
        assert {answer.bytes for answer in answers} == {FILES["f0"] + FILES["f4"]}
        mesh.delete_tasks(all=True)
        assert mesh.blobs.delete_unused()["deleted"] == 5


def test_an_input_of_many_tasks_is_sent_once(mesh, sent):
    data = b"x" * 100_000
    assert {answer.bytes for answer in mesh.map(ECHO, inputs=[data] * 20)} == {data}
    assert sum(sent) < 2 * len(data)


@pytest.mark.parametrize("opened", [False, True], ids=["path", "open file"])
def test_a_large_file_is_not_held_in_memory(mesh, tmp_path, opened):
    path = sparse_file(tmp_path / "large", 24 * MIB)
    tracemalloc.start()
    try:
        with path.open("rb") as file:
            mesh.submit(ECHO, input=file if opened else path, **NOWHERE)
        assert tracemalloc.get_traced_memory()[1] < 12 * MIB
    finally:
        tracemalloc.stop()
    assert [blob.size for blob in mesh.blobs.list()] == [24 * MIB]


@pytest.mark.parametrize("size", [MIB, 3 * MIB])
def test_a_file_whose_size_changes_is_named(tmp_path, size):
    async def send(content):
        return [part async for part in content]

    content = Content.of(sparse_file(tmp_path / "data", 2 * MIB))
    sparse_file(tmp_path / "data", size)
    with pytest.raises(MeshError, match="data changed while it was being sent"):
        asyncio.run(send(content))


def test_an_upload_over_the_limit_says_so(start_daemon, tmp_path):
    daemon = start_daemon(args=["--max-blob-mb", "1"])
    said = "cannot upload 2097152 bytes from .*large: the body exceeds the limit of 1048576 bytes"
    with Mesh(daemon.url, daemon.admin_token, ca_file=daemon.ca_file) as mesh:
        with pytest.raises(ApiError, match=said):
            mesh.submit(ECHO, files=[sparse_file(tmp_path / "large", 2 * MIB)])
        with pytest.raises(ApiError, match=said) as refusal:
            list(mesh.map(ECHO, inputs=["small", tmp_path / "large"]))
        assert refusal.value.index == 1


class ImpatientProxy(socketserver.BaseRequestHandler):
    """Refuses an upload, and resets the connection before the client has sent all of it."""

    def handle(self):
        if self.request.recv(65536).startswith(b"GET"):
            self.request.sendall(b"HTTP/1.1 404 \r\nConnection: close\r\nContent-Length: 0\r\n\r\n")
            return
        self.request.sendall(b"HTTP/1.1 413 \r\nContent-Type: text/html\r\n"
                             b"Connection: close\r\nContent-Length: 3\r\n\r\n<p>")
        received = 0
        with suppress(OSError):
            while received < 16 * MIB and (part := self.request.recv(MIB)):
                received += len(part)


def test_a_refusal_is_reported_although_it_breaks_the_connection(tmp_path):
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), ImpatientProxy) as proxy:
        threading.Thread(target=proxy.serve_forever, args=[0.01], daemon=True).start()
        try:
            with Mesh(f"http://127.0.0.1:{proxy.server_address[1]}", "token") as mesh:
                with pytest.raises(ApiError, match="refuses requests of this size") as refusal:
                    mesh.submit("sha256:0", input=sparse_file(tmp_path / "large", 64 * MIB))
        finally:
            proxy.shutdown()
    assert refusal.value.kind == "too_large"
