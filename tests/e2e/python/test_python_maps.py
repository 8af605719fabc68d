# SPDX-License-Identifier: Apache-2.0
"""How `map` reads its input, and how it reports failures."""

import asyncio
import itertools
import pickle
import threading

import pytest

from ambient_vcp import ApiError, AsyncMesh, Mesh, MeshWarning, TaskFailed
from ambient_vcp.many import window
from harness import modules
from harness.wait import eventually

ECHO = modules.echo().encode()
DIVIDE = b"""(module (func (export "of_8") (param i32) (result i32)
  (i32.div_s (i32.const 8) (local.get 0))))"""
NOWHERE = {"requirements": {"labels": {"placed": "never"}}}


@pytest.fixture
def access(server, real_node, names):
    return {"server": server.url, "token": server.token("submitter", names("maps")),
            "ca_file": server.ca_file}


@pytest.fixture
def mesh(access):
    with Mesh(**access) as mesh:
        yield mesh


def test_an_item_runs_while_the_generator_waits_in_the_callers_thread(mesh):
    def inputs():
        for done in range(3):
            assert threading.current_thread() is threading.main_thread()
            eventually(lambda n=done: len(mesh.tasks(status="completed")) == n, "earlier items")
            yield str(done)

    assert [answer.text for answer in mesh.map(ECHO, inputs=inputs())] == ["0", "1", "2"]


def test_an_endless_input_is_read_only_a_limited_way_ahead(mesh, monkeypatch):
    monkeypatch.setattr(window, "AHEAD", 5)
    numbers = itertools.count()
    answers = mesh.map(ECHO, inputs=map(str, numbers))
    assert [next(answers).text for _ in range(12)] == [str(i) for i in range(12)]
    assert next(numbers) <= 12 + 5


def test_a_map_feeds_another(mesh):
    quotients = mesh.map(DIVIDE, [1, 2, 4], function="of_8")
    again = mesh.map(DIVIDE, (answer.json() for answer in quotients), function="of_8")
    assert [answer.json() for answer in again] == [[1], [2], [4]]


def test_an_asynchronous_map_feeds_another(access):
    async def run():
        async with AsyncMesh(**access) as mesh:
            quotients = mesh.map(DIVIDE, [1, 2, 4], function="of_8")
            args = (answer.json() async for answer in quotients)
            return [answer.json() async for answer in mesh.map(DIVIDE, args, function="of_8")]

    assert asyncio.run(run()) == [[1], [2], [4]]


def test_a_generator_may_reuse_its_file(mesh, tmp_path):
    def inputs():
        for text in "abc":
            (tmp_path / "input").write_text(text)
            yield tmp_path / "input"
            with (tmp_path / "input").open() as file:
                yield file

    assert "".join(answer.text for answer in mesh.map(ECHO, inputs=inputs())) == "aabbcc"


def test_an_error_of_the_generator_cancels_the_tasks(mesh):
    def inputs():
        yield "one"
        eventually(mesh.tasks, "the first task")
        raise KeyError("a slip")

    with pytest.raises(KeyError, match="a slip"):
        list(mesh.map(ECHO, inputs=inputs(), **NOWHERE))
    assert [task.status for task in mesh.tasks()] == ["cancelled"]


def test_a_failure_names_its_item(mesh):
    with pytest.raises(TaskFailed, match=r"by zero.*\(item 2 of the map: \[0\]\)") as failure:
        list(mesh.map(DIVIDE, [1, 2, 0, 4], function="of_8"))
    copy = pickle.loads(pickle.dumps(failure.value))
    assert (copy.index, copy.reason, str(copy)) == (2, "trap", str(failure.value))


def test_a_refusal_names_its_item(mesh, monkeypatch):
    monkeypatch.setattr(window, "BATCH", 2)
    with pytest.raises(ApiError, match="args") as refusal:
        list(mesh.map(DIVIDE, [1, 2, 4, [5, 6]], function="of_8", return_exceptions=True))
    copy = pickle.loads(pickle.dumps(refusal.value))
    assert (copy.index, copy.__notes__) == (3, ["item 3 of the map: [5, 6]"])
    assert (copy.status, copy.fields) == (422, refusal.value.fields)


def test_failures_can_be_returned_in_their_places(mesh):
    first, failure, last = mesh.map(DIVIDE, [1, 0, 4], function="of_8", return_exceptions=True)
    assert (first.json(), last.json()) == ([8], [2])
    assert isinstance(failure, TaskFailed) and failure.index == 1


def test_a_function_that_accepts_return_exceptions_still_gets_it(access):
    with Mesh(**access, python=modules.exiting(1).encode()) as mesh:
        @mesh.function
        def plain(value):
            return value

        @mesh.function
        def accepting(value, **options):
            return value, options

        assert [error.index for error in plain.map("ab", return_exceptions=True)] == [0, 1]
        with pytest.warns(MeshWarning, match="map passes it on"):
            results = accepting.map("ab", return_exceptions=True)
        with pytest.raises(TaskFailed, match="item 0 of the map: 'a'"):
            next(results)
