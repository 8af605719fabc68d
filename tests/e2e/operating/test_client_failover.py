# SPDX-License-Identifier: Apache-2.0
"""Given several URLs, vcp, vcp-node and Python fail over if, and only if, their coordinator no
longer leads."""

import asyncio
import contextlib
import random
import signal
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import httpx
import pytest

import ambient_vcp
from ambient_vcp.net.failover import ResumedBody
from ambient_vcp.net.transport import Api
from harness import modules, tasks
from harness.expect import b64, ok
from harness.fakes.freezer import Freezer
from harness.fakes.relay import Relay
from harness.postgresql.shared import Database, Pair
from harness.programs import Daemon, NodeAgent, Process, Programs
from harness.rest import Client
from harness.wait import eventually

# Shorter than the timeouts that would end an unanswered request anyway.
BOUND_S = 35


def http(status: str, body: str, media_type: str, headers: str = "") -> bytes:
    return (
        f"HTTP/1.1 {status}\r\nContent-Type: {media_type}\r\nContent-Length: {len(body)}\r\n"
        f"{headers}Connection: close\r\n\r\n{body}"
    ).encode()


PROXIES = {
    "502": http("502 Bad Gateway", "<title>Bad Gateway</title>", "text/html"),
    "503 for an hour": http("503 Unavailable", "later", "text/plain", "Retry-After: 3600\r\n"),
    "503 until a date": http(
        "503 Unavailable", "", "text/plain", "Retry-After: Fri, 01 Jan 2100 00:00:00 GMT\r\n"
    ),
    "504": http("504 Gateway Timeout", "", "text/plain"),
    "404": http("404 Not Found", "404 page not found", "text/plain"),
    "a page": http("200 OK", "<title>Maintenance</title>", "text/html"),
}


@pytest.fixture
def stack() -> Iterator[contextlib.ExitStack]:
    with contextlib.ExitStack() as made:
        yield made


@pytest.fixture
def freezer(server: Daemon, stack: contextlib.ExitStack) -> Callable[..., Freezer]:
    return lambda *limit: stack.enter_context(contextlib.closing(Freezer(server.port, *limit)))


def run_vcp(programs: Programs, urls: str, token: str, *arguments: Any) -> bytes:
    run = programs.run(
        "vcp", "--server", urls, *arguments, env={"VCP_TOKEN": token}, timeout=BOUND_S
    )
    assert run.returncode == 0, run.stderr
    return run.stdout


def together(*calls: Callable[[], Any]) -> list[Any]:
    """Runs the calls concurrently, since each of them mostly waits."""
    pool = ThreadPoolExecutor(len(calls))
    try:
        return [future.result(BOUND_S) for future in [pool.submit(call) for call in calls]]
    finally:
        pool.shutdown(wait=False)


@pytest.mark.clock
def test_all_reach_the_new_leader_when_the_old_one_freezes(
    programs: Programs,
    start_node: Callable[..., NodeAgent],
    stack: contextlib.ExitStack,
    tmp_path: Path,
) -> None:
    database = Database()
    stack.callback(database.end)
    pair = Pair(programs, tmp_path, database)
    for daemon in (pair.leader, pair.other):
        stack.callback(programs.end, daemon)
    urls, token = f"{pair.leader.url},{pair.other.url}", pair.leader.admin_token
    node = start_node(pair.leader, url=urls)
    mesh = stack.enter_context(ambient_vcp.Mesh(urls, token))
    echo = tmp_path / "echo.wat"
    echo.write_text(modules.echo())
    assert mesh.run(echo, input="before").bytes == b"before"

    pair.leader.signal(signal.SIGSTOP)
    nodes, answer = together(
        lambda: run_vcp(programs, urls, token, "nodes"), lambda: mesh.run(echo, input="after")
    )
    assert node.node_id.encode() in nodes
    assert answer.bytes == b"after"


@pytest.mark.parametrize("answer", PROXIES.values(), ids=list(PROXIES))
def test_all_go_on_after_a_proxy_has_answered(
    programs: Programs,
    server: Daemon,
    start_node: Callable[..., NodeAgent],
    names: Callable[[str], str],
    stack: contextlib.ExitStack,
    answer: bytes,
) -> None:
    proxy = stack.enter_context(contextlib.closing(Relay(server.port)))
    proxy.answer(answer)
    urls = f"{proxy.url},{server.url}"
    node = start_node(server, node_id=names("node"), url=urls)
    with ambient_vcp.Mesh(urls, server.admin_token) as mesh:
        assert mesh.request("GET", f"/nodes/{node.node_id}").json()["status"] == "online"
    assert node.terminate() == 0
    run_vcp(programs, urls, server.admin_token, "nodes", "rm", node.node_id)
    assert server.admin.get(f"nodes/{node.node_id}").status == 404


def test_a_request_whose_response_is_lost_takes_effect_once(
    programs: Programs,
    server: Daemon,
    client: Client,
    freezer: Callable[..., Freezer],
    names: Callable[[str], str],
) -> None:
    frozen = freezer(0)
    urls, name = f"{frozen.url},{server.url}", names("token")
    submission = tasks.parked(tasks.upload(client, modules.echo()))
    with ambient_vcp.Mesh(urls, client.token) as mesh:
        together(
            lambda: mesh.request("POST", "/tasks", json=submission),
            lambda: programs.run(
                "vcp",
                "--server",
                urls,
                "--token-file",
                server.token_file(),
                "tokens",
                "create",
                "--role",
                "reader",
                "--name",
                name,
                "--json",
            ),
        )
    assert (frozen.count("POST /api/v1/tasks"), frozen.count("POST /api/v1/tokens")) == (1, 1)
    assert len(ok(client.get("tasks"))["items"]) == 1
    listed = ok(server.admin.get("tokens?limit=1000"))["items"]
    assert [token["name"] for token in listed].count(name) == 1


def test_a_download_is_continued_at_the_next_coordinator(
    programs: Programs,
    server: Daemon,
    client: Client,
    freezer: Callable[..., Freezer],
    start_node: Callable[..., NodeAgent],
    names: Callable[[str], str],
) -> None:
    start_node(server, node_id=names("node"))
    content = random.Random(1).randbytes(400_000)
    task = tasks.completed(client, modules.echo(), input=b64(content))["task_id"]
    first, second = (f"{freezer(150_000).url},{server.url}" for _ in range(2))

    async def download() -> bytes:
        api = Api(first, client.token, None)
        try:
            return await (await api.open("GET", f"/tasks/{task}/output")).aread()
        finally:
            await api.close()

    outputs = together(
        lambda: asyncio.run(download()),
        lambda: run_vcp(programs, second, client.token, "tasks", "output", task),
    )
    assert outputs == [content, content]


@pytest.mark.parametrize("second", [b"other content", b"so"], ids=["other", "shorter"])
def test_python_does_not_join_the_halves_of_different_downloads(second: bytes) -> None:
    async def broken() -> Any:
        yield b"some"
        raise httpx.ReadError("reset")

    async def whole() -> Any:
        yield second

    async def again() -> Any:
        return whole()

    async def read() -> list[bytes]:
        return [part async for part in ResumedBody(broken(), again)]

    with pytest.raises(ambient_vcp.MeshError, match="different content"):
        asyncio.run(read())


def test_a_slow_leader_is_kept_even_if_another_url_is_ready(
    programs: Programs,
    server: Daemon,
    client: Client,
    freezer: Callable[..., Freezer],
    stack: contextlib.ExitStack,
    tmp_path: Path,
) -> None:
    """Both URLs lead to the same coordinator. With a single URL, nothing is probed."""
    task = tasks.park(client)["task_id"]
    of_vcp, of_python, only = freezer(), freezer(), freezer()
    pool = stack.enter_context(ThreadPoolExecutor())
    for index, urls in enumerate((f"{of_vcp.url},{server.url}", only.url)):
        waiting = Process(programs, "vcp", tmp_path / str(index), {"VCP_TOKEN": client.token})
        stack.callback(programs.end, waiting)
        waiting.launch(["--server", urls, "tasks", "wait", task])
    meshes = [
        stack.enter_context(ambient_vcp.Mesh(urls, client.token))
        for urls in (f"{of_python.url},{server.url}", only.url)
    ]
    polls = [pool.submit(mesh.request, "GET", f"/tasks/{task}?wait=50") for mesh in meshes]

    eventually(lambda: min(of_vcp.count("/readyz"), of_python.count("/readyz")) >= 2, "probes", 40)
    assert only.count("/readyz") == 0
    ok(client.post(f"tasks/{task}/cancel"))
    assert [poll.result().json()["status"] for poll in polls] == ["cancelled"] * 2
    assert of_python.count("?wait=") == 1


def test_the_error_has_the_reason_of_each_coordinator(
    server: Daemon, stack: contextlib.ExitStack, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("ambient_vcp.net.transport.SOON_OF_SEVERAL", (0.0,))
    proxies = {
        status: stack.enter_context(contextlib.closing(Relay(server.port)))
        for status in ("502", "504")
    }
    for status, proxy in proxies.items():
        proxy.answer(PROXIES[status])
    urls = ",".join(proxy.url for proxy in proxies.values())
    with ambient_vcp.Mesh(urls) as mesh, pytest.raises(ambient_vcp.Unreachable) as raised:
        mesh.nodes()
    for status, proxy in proxies.items():
        assert f"no answer from {proxy.url}: {status}" in str(raised.value)


@pytest.mark.parametrize(
    ("path", "has_key"),
    [
        ("/tasks", True),
        ("/tasks/batch", True),
        ("/blobs/delete", True),
        ("/blobs", False),
        ("/modules?name=a", False),
        ("/fl/jobs/j/rounds/1/updates", False),
    ],
)
def test_python_repeats_a_raw_post_with_one_key_unless_it_is_an_upload(
    monkeypatch: pytest.MonkeyPatch, path: str, has_key: bool
) -> None:
    keys = []

    async def send(_: httpx.AsyncClient, request: httpx.Request, **__: Any) -> httpx.Response:
        keys.append(request.headers.get("Idempotency-Key"))
        return httpx.Response(504 if len(keys) == 1 else 201, request=request)

    monkeypatch.setattr(httpx.AsyncClient, "send", send)
    with ambient_vcp.Mesh("http://127.0.0.1:1", "token") as mesh:
        mesh.request("POST", path, content=b"{}")
    first, second = keys
    assert first == second
    assert (first is not None) == has_key
