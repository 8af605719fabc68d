# SPDX-License-Identifier: Apache-2.0
"""Outages: `vcp`, the node and Python repeat a failed request as responses.toml says."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from typing import Any

import pytest
from failed_requests import CASES, PATIENCE_SEC, Case, check_result, check_work_resumes, fail_once

from ambient_vcp import ApiError, AsyncMesh, Mesh, Unreachable
from harness import modules, tasks
from harness.expect import ok
from harness.fakes.meter import Meter
from harness.programs import Daemon, NodeAgent, Programs

NO_ROUTE = CASES["Traefik without a route"]

each_case = pytest.mark.parametrize("case", CASES.values(), ids=list(CASES))


@pytest.fixture
def line(server: Daemon, monkeypatch: pytest.MonkeyPatch) -> Iterator[Meter]:
    monkeypatch.setattr("ambient_vcp.net.transport.LONGEST_OUTAGE_PAUSE", 0.0)
    with Meter(server.port) as meter:
        yield meter


@pytest.fixture(scope="module")
def node_behind_line(
    programs: Programs, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[tuple[Meter, Daemon]]:
    folder = tmp_path_factory.mktemp("outages")
    daemon = Daemon(programs, folder / "vcpd").start()
    with Meter(daemon.port) as meter:
        options = {"url": meter.url, "args": ["--heartbeat-sec", "1"]}
        node = NodeAgent(programs, folder / "node", daemon, **options).start()
        yield meter, daemon
        programs.end(node)
    programs.end(daemon)


def in_python(line: Meter, server: Daemon, work: Callable[[AsyncMesh], Awaitable[Any]]) -> Any:
    """Does the work with a client that the coordinator has answered."""

    async def run() -> Any:
        async with AsyncMesh(line.url, server.admin_token) as mesh:
            await mesh.request("GET", "/whoami")
            return await asyncio.wait_for(work(mesh), PATIENCE_SEC)

    return asyncio.run(run())


@each_case
def test_vcp(line: Meter, server: Daemon, programs: Programs, case: Case) -> None:
    fail_once(line, case, b"/nodes")
    ran = programs.run("vcp", "--server", line.url, "--token-file", server.token_file(), "nodes")
    is_final = "vcp" in case.final_for
    assert (ran.returncode != 0, len(line.asked(b"/nodes")) == 1) == (is_final, is_final)


@each_case
def test_python(line: Meter, server: Daemon, case: Case) -> None:
    fail_once(line, case, b"/nodes")
    if "python" in case.final_for:
        with pytest.raises(ApiError) as raised:
            in_python(line, server, lambda mesh: mesh.request("GET", "/nodes"))
        assert raised.value.status == case.status
    else:
        assert in_python(line, server, lambda mesh: mesh.request("GET", "/nodes")).is_success


@each_case
def test_node(node_behind_line: tuple[Meter, Daemon], case: Case) -> None:
    line, daemon = node_behind_line
    check_result(line, daemon.admin, case, "node")


def test_a_node_works_again_when_an_outage_ends(node_behind_line: tuple[Meter, Daemon]) -> None:
    line, daemon = node_behind_line
    check_work_resumes(line, daemon.admin)


def test_python_outlasts_an_outage_in_each_kind_of_request(
    line: Meter, server: Daemon, real_node: object, wat: Any
) -> None:
    with Mesh(line.url, server.admin_token) as mesh:
        mesh.nodes()
        left = fail_once(line, NO_ROUTE, b"POST /api/v1/modules", b"POST /api/v1/tasks", b"/events")
        future = mesh.submit(wat(modules.echo()), input="through")
        assert future.result(PATIENCE_SEC).text == "through"
        assert not left


def test_python_repeats_a_submission_under_the_same_key(line: Meter, server: Daemon) -> None:
    task = tasks.parked(tasks.upload(server.admin, modules.echo()))
    fail_once(line, CASES["a proxy's own failure"], b"/tasks")
    in_python(line, server, lambda mesh: mesh.request("POST", "/tasks", json=task))
    first, second = line.asked(b"/tasks", b"Idempotency-Key")
    assert first == second


def test_python_does_not_upload_the_rest_of_an_iterator(line: Meter, server: Daemon) -> None:
    async def parts() -> AsyncIterator[bytes]:
        yield b"read only once"

    before = ok(server.admin.get("blobs"))
    fail_once(line, NO_ROUTE, b"/blobs")
    with pytest.raises(Unreachable, match="iterator"):
        in_python(line, server, lambda mesh: mesh.request("POST", "/blobs", content=parts()))
    assert ok(server.admin.get("blobs")) == before


@pytest.mark.parametrize(("method", "status"), [("HEAD", 404), ("HEAD", 500), ("GET", 304)])
def test_python_believes_a_response_that_cannot_have_a_body(
    line: Meter, server: Daemon, method: str, status: int
) -> None:
    fail_once(line, Case(status), b"/nodes")
    with pytest.raises(ApiError) as raised:
        in_python(line, server, lambda mesh: mesh.request(method, "/nodes"))
    assert raised.value.status == status


@pytest.mark.parametrize("status", [404, 500])
def test_python_fails_at_once_at_a_wrong_address_each_time(line: Meter, status: int) -> None:
    line.answer = lambda _: bytes(Case(status))
    with Mesh(line.url, "token") as mesh:
        for asked in (1, 2):
            with pytest.raises(ApiError, match="not a coordinator"):
                mesh.nodes()
            assert len(line.heads) == asked


def test_a_coordinator_that_is_stopping_has_answered_python(line: Meter, server: Daemon) -> None:
    answers = [None, bytes(NO_ROUTE), bytes(CASES["the coordinator's 503"])]
    line.answer = lambda _: answers.pop()
    with Mesh(line.url, server.admin_token) as mesh:
        assert mesh.request("GET", "/whoami").is_success
