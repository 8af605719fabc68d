# SPDX-License-Identifier: Apache-2.0
"""Calls and maps that ran on nodes of release 0.1.0, which have no features, still do."""

import asyncio

import httpx
import pytest

from ambient_vcp import AsyncMesh, Mesh, MeshWarning, interpreter
from ambient_vcp.functions import delivery
from harness import modules
from harness.expect import ok
from harness.node import FakeNode

PROGRAM = modules.echo().encode()  # Played nodes run nothing, so this serves as the interpreter.
NODES = {"old": {}, "new": {"features": ["files"], "engine": "sandbox"}}


def same(value, **_):
    return value


@pytest.fixture
def access(server, names):
    return {"server": server.url, "token": server.token("submitter", names("old")),
            "ca_file": server.ca_file, "python": PROGRAM}


@pytest.fixture
def mesh(access):
    with Mesh(**access) as mesh:
        yield mesh


@pytest.fixture
def join(server, names):
    """Registers an old or a new played node, and removes it after the test."""
    nodes = []

    def register(kind):
        nodes.append(FakeNode(server, names(kind), **NODES[kind]))
        return nodes[-1]

    yield register
    for node in nodes:
        server.admin.delete(f"nodes/{node.node_id}")


@pytest.fixture
def listings(monkeypatch):
    """The requests with which the package has listed nodes. Its clock stands still."""
    made, send = [], httpx.AsyncClient.send

    def recording(self, request, **options):
        if request.url.path.endswith("/nodes"):
            made.append(request)
        return send(self, request, **options)

    monkeypatch.setattr(httpx.AsyncClient, "send", recording)
    monkeypatch.setattr(delivery, "monotonic", lambda: 0)
    return made


def call(mesh, node, function=same, **options):
    return mesh.function(requirements=node.requirements(), **options)(function).submit(7)


def take(node):
    """Completes the node's next task, and returns its lease."""
    lease = node.lease_one()
    ok(node.result(lease, b"7"))
    return lease


@pytest.mark.parametrize("others", [[], ["new"]])
def test_an_old_node_gets_a_call(mesh, join, others):
    node, *_ = map(join, ["old", *others])
    task = call(mesh, node)
    assert "input_blob" not in take(node)
    assert task.result() == 7


def test_an_old_node_gets_a_call_that_was_made_before_it_joined(mesh, join):
    task = mesh.function(same).submit(7)
    take(join("old"))
    assert task.result() == 7


def test_new_nodes_get_the_shared_parts_as_files(mesh, join):
    node = join("new")
    call(mesh, node)
    assert take(node)["files"]


def test_a_call_with_files_of_its_own_waits_for_a_new_node(mesh, join):
    old = join("old")
    mesh.function(files={"a": b"a"})(same).submit(7)
    assert old.lease() == []
    assert take(join("new"))["files"]


def test_a_large_definition_is_repeated_only_if_all_nodes_are_old(access, join):
    text = "x" * delivery.LARGE_BYTES
    for kind in ("old", "new"):
        node = join(kind)
        with Mesh(**access) as mesh:
            call(mesh, node, lambda at: text[at])
            assert bool(take(node).get("files")) == (kind == "new")


@pytest.fixture
def refused_listings(monkeypatch):
    send = httpx.AsyncClient.send

    async def refusing(self, request, **options):
        if not request.url.path.endswith("/nodes"):
            return await send(self, request, **options)
        problem = {"status": 403, "error": "forbidden", "detail": "not with this token"}
        return httpx.Response(403, json=problem, request=request)

    monkeypatch.setattr(httpx.AsyncClient, "send", refusing)


def test_a_client_that_may_not_list_nodes_reaches_old_ones(mesh, join, refused_listings):
    node = join("old")
    task = call(mesh, node)
    take(node)
    assert task.result() == 7


@pytest.fixture
def submit_with_numpy(access, monkeypatch):
    """Submits a call that imports numpy, through a client that chooses its interpreter."""
    monkeypatch.setattr(interpreter.Interpreter, "pinned_copy", lambda self: PROGRAM)

    def needs_numpy():
        import numpy  # noqa: F401

    with Mesh(**{**access, "python": None}) as mesh:
        yield lambda: mesh.function(needs_numpy).submit().cancel()


def test_calls_with_numpy_list_old_nodes_once(submit_with_numpy, join, listings):
    join("new")  # This is a node of release 0.2.0.
    with pytest.warns(MeshWarning, match="without numpy"):
        assert submit_with_numpy() and submit_with_numpy()
    assert len(listings) == 1


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
def test_a_call_with_numpy_needs_no_list_of_nodes(submit_with_numpy, refused_listings):
    assert submit_with_numpy()


def test_concurrent_calls_list_the_nodes_once(access, join, listings):
    node = join("old")

    async def submit_many():
        async with AsyncMesh(**access) as mesh:
            await asyncio.gather(*(call(mesh, node) for _ in range(5)))

    asyncio.run(submit_many())
    assert len(listings) == 1


def test_a_client_notices_an_old_node_that_joins_later(mesh, join, listings, monkeypatch):
    call(mesh, join("new"))
    old = join("old")
    monkeypatch.setattr(delivery, "monotonic", lambda: delivery.FRESH_SECONDS)
    task = call(mesh, old)
    take(old)
    assert task.result() == 7 and len(listings) == 2


@pytest.mark.parametrize("size", [3000, 100_000])
def test_an_input_that_tasks_share_needs_no_feature(mesh, join, size):
    node = join("old")
    tasks = mesh.submit_all(PROGRAM, inputs=[b"x" * size] * 30, requirements=node.requirements())
    assert {take(node)["task_id"] for _ in tasks} == {task.id for task in tasks}


def test_a_call_that_mentions_tempfile_still_reaches_a_node_without_scratch_space(mesh, join):
    def seldom(value):
        import tempfile
        return value or tempfile.gettempdir()

    node = join("new")  # This is a node of release 0.2.0.
    with pytest.warns(MeshWarning, match="without /tmp"):
        task = call(mesh, node, seldom)
    take(node)
    assert task.result() == 7
