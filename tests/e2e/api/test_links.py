# SPDX-License-Identifier: Apache-2.0
"""Links that expire, and the headers of ordinary downloads."""

import hashlib
import hmac
import subprocess
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from ambient_vcp import Mesh
from harness import modules, tasks
from harness.expect import invalid, ok, problem, status
from harness.node import FakeNode
from harness.programs import Daemon
from harness.rest import Client
from harness.wait import eventually

StartDaemon = Callable[..., Daemon]
Vcp = Callable[..., subprocess.CompletedProcess[bytes]]

PAGE = b"<html><script>alert(1)</script>"
ODD_NAME = "50% & more+#?.html"


def finish(node: FakeNode, client: Client, output: bytes = PAGE) -> str:
    lease = node.leased(client)
    status(node.result(lease, output), 200)
    return lease["task_id"]


def link_to(client: Client, task: str, **body: Any) -> str:
    return ok(client.post(f"tasks/{task}/links", json=body))["path"]


@pytest.fixture
def task(node: FakeNode, client: Client) -> str:
    return finish(node, client)


@pytest.fixture(scope="module")
def with_files(server: Daemon, real_node: object) -> str:
    program = modules.writing("x", ODD_NAME)
    return tasks.completed(server.admin, program, limits={"files_bytes": 100})["task_id"]


@pytest.mark.parametrize("copies", [0, 1, 150_000])
def test_a_link_is_an_attachment_that_needs_no_token(
    server: Daemon, node: FakeNode, client: Client, copies: int
) -> None:
    link = ok(client.post(f"tasks/{finish(node, client, PAGE * copies)}/links", json={}))
    assert link["url"] == server.url + link["path"]
    answer = status(server.anonymous.get(link["path"]), 200)
    assert (answer.body, answer.media_type) == (PAGE * copies, "application/octet-stream")
    assert answer.header("Content-Disposition") == 'attachment; filename="output"'
    assert answer.header("X-Content-Type-Options") == "nosniff"
    assert answer.header("Cache-Control") == "no-store"
    assert link["path"].rpartition("=")[2].encode() not in server.all_logs()


def test_a_download_can_be_resumed(server: Daemon, client: Client, task: str) -> None:
    answer = server.anonymous.get(link_to(client, task), headers={"Range": "bytes=6-"})
    assert (answer.status, answer.body) == (206, PAGE[6:])


def test_a_file_name_stays_text(server: Daemon, client: Client, task: str) -> None:
    answer = server.anonymous.get(link_to(client, task, filename='ä";.html'))
    assert answer.header("Content-Disposition") == (
        "attachment; filename=\"___;.html\"; filename*=UTF-8''%C3%A4%22%3B.html"
    )


@pytest.mark.parametrize(
    ("member", "value"),
    [("filename", name) for name in ("", "..", "a/b", "a\\b", "a\r\nb")]
    + [("valid_for_sec", 0), ("valid_for_sec", 604_801), ("file", ""), ("path", "x")],
)
def test_a_bad_member_is_named(client: Client, task: str, member: str, value: object) -> None:
    invalid(client.post(f"tasks/{task}/links", json={member: value}), f"/{member}")


def test_a_link_needs_a_result_that_the_caller_can_see(
    server: Daemon, client: Client, with_files: str
) -> None:
    problem(client.post(f"tasks/{tasks.park(client)['task_id']}/links", json={}), 409)
    problem(client.post(f"tasks/{with_files}/links", json={}), 404)
    problem(server.admin.post(f"tasks/{with_files}/links", json={"file": "z"}), 404)


def test_no_part_of_a_link_can_be_changed(server: Daemon, task: str, with_files: str) -> None:
    link = link_to(server.admin, with_files, file="x")
    assert server.anonymous.get(link).body == b"aaaaa"
    for old, changed in [
        (with_files, task),
        ("&file=x", ""),
        ("/x?", "/x.exe?"),
        ("expires=", "expires=1"),
        (link, link[:-1]),
    ]:
        problem(server.anonymous.get(link.replace(old, changed)), 404)


@pytest.mark.parametrize(
    ("role", "owner", "expected"),
    [("reader", "default", 200), ("reader", "other", 404), ("join", "default", 404)],
)
def test_a_signature_gives_only_the_rights_of_its_token(
    server: Daemon, with_files: str, role: str, owner: str, expected: int
) -> None:
    made = ok(server.admin.post("tokens", json={"role": role, "owner": owner}), 201)
    path = f"/api/v1/links/{with_files}/output?signer={made['token_id']}&expires={1 << 45}"
    key = hashlib.sha256(made["token"].encode()).digest()
    signature = hmac.digest(key, path.encode(), "sha256")
    status(server.anonymous.get(f"{path}&signature={signature.hex()}"), expected)


def test_a_link_expires(server: Daemon, client: Client, task: str) -> None:
    made = ok(client.post("tokens", json={"role": "reader"}), 201)
    link = link_to(server.client(made["token"]), task, valid_for_sec=1)
    eventually(lambda: server.anonymous.get(link).status == 403, "the link's expiry")
    status(client.delete(f"tokens/{made['token_id']}"), 204)
    problem(server.anonymous.get(link), 403)


def test_a_link_dies_with_its_token(server: Daemon, client: Client, task: str) -> None:
    soon = (datetime.now(UTC) + timedelta(minutes=30)).isoformat()
    made = ok(client.post("tokens", json={"role": "reader", "expires_at": soon}), 201)
    link = ok(server.client(made["token"]).post(f"tasks/{task}/links", json={}))
    assert link["expires_at"] == made["expires_at"]
    status(server.anonymous.get(link["path"]), 200)
    status(client.delete(f"tokens/{made['token_id']}"), 204)
    problem(server.anonymous.get(link["path"]), 404)


def test_a_link_dies_with_its_task(server: Daemon, client: Client, task: str) -> None:
    link = link_to(client, task)
    status(client.delete(f"tasks/{task}"), 204)
    problem(server.anonymous.get(link), 404)


def test_a_link_survives_a_restart_but_one_without_a_token_needs_an_open_server(
    start_daemon: StartDaemon,
) -> None:
    first = start_daemon(args=["--insecure-no-auth"])
    task = finish(FakeNode(first, "garage"), first.admin)
    signed, unsigned = link_to(first.admin, task), link_to(first.anonymous, task)
    assert first.anonymous.get(unsigned).body == PAGE
    first.terminate()
    second = start_daemon(data_dir=first.data_dir)
    assert second.anonymous.get(signed).body == PAGE
    problem(second.anonymous.get(unsigned), 404)


@pytest.mark.parametrize("path", ["output", "input", "files/x", "files.tar"])
def test_ordinary_downloads_are_attachments(server: Daemon, with_files: str, path: str) -> None:
    answer = status(server.admin.get(f"tasks/{with_files}/{path}"), 200)
    name = path.removeprefix("files/")
    assert answer.header("Content-Disposition") == f'attachment; filename="{name}"'
    assert answer.header("X-Content-Type-Options") == "nosniff"


def test_vcp_and_python_create_links(server: Daemon, vcp: Vcp, with_files: str) -> None:
    def content(url: str) -> bytes:
        assert url.startswith(f"{server.url}/api/v1/links/")
        return server.anonymous.get(url.strip().removeprefix(server.url)).body

    assert content(vcp("tasks", "link", with_files).stdout.decode()) == b"done"
    assert content(vcp("tasks", "link", with_files, ODD_NAME).stdout.decode()) == b"bbbbb"
    with Mesh(server.url, token=server.admin_token) as mesh:
        assert content(mesh.link(with_files)) == b"done"
        assert content(mesh.link(mesh.task(with_files).result(), ODD_NAME)) == b"bbbbb"
