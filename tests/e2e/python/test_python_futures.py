# SPDX-License-Identifier: Apache-2.0
"""Tasks and the executor follow the contract of `concurrent.futures`.

The tests act as the node, so they decide when a task starts and ends.
"""

import asyncio
import concurrent.futures
import multiprocessing
import threading

import pytest

from ambient_vcp import AsyncMesh, Mesh, MeshError, TaskFailed
from harness import modules
from harness.expect import ok
from harness.node import FakeNode

PROGRAM = modules.echo().encode()
PATIENCE = 30


def same(value):
    return value


@pytest.fixture
def access(server, names):
    return {"server": server.url, "token": server.token("submitter", names("futures")),
            "ca_file": server.ca_file}


@pytest.fixture
def mesh(access):
    with Mesh(**access, python=PROGRAM) as mesh:
        yield mesh


@pytest.fixture
def node(server, names):
    """A played node that can take calls of functions, which have input files."""
    played = FakeNode(server, names("node"), features=["files"])
    yield played
    server.admin.delete(f"nodes/{played.node_id}")


@pytest.fixture
def here(node):
    """The options for tasks that only this test's node can run."""
    return {"requirements": node.requirements()}


def complete(node: FakeNode, output: bytes = b"7") -> None:
    ok(node.result(node.lease_one(), output))


# --- Tasks

def test_cancelling_runs_the_callbacks_once_and_wakes_waiters(mesh, here):
    task, called = mesh.submit(PROGRAM, **here), []
    task.add_done_callback(called.append)
    assert task.cancel() and called == [task]
    assert task.cancel() and called == [task]
    assert concurrent.futures.wait([task], 0).done == {task}
    assert list(concurrent.futures.as_completed([task], 0)) == [task]


def test_a_callback_cancels_the_other_tasks(mesh, node, here):
    first, *others = mesh.submit_all(PROGRAM, [[]] * 3, **here)
    for task in (first, *others):
        task.add_done_callback(lambda _: [other.cancel() for other in others])
    complete(node)
    assert not concurrent.futures.wait([first, *others], PATIENCE).not_done
    assert all(other.cancelled() for other in others)
    assert len(mesh.tasks(status="cancelled")) == 2


def test_a_callback_submits_a_task_and_waits_for_it(mesh, node, here):
    outcome = concurrent.futures.Future()

    def continue_with(done):
        second = mesh.submit(PROGRAM, **here)
        second.add_done_callback(same)
        outcome.set_result(done.result().text + second.result().text)

    mesh.submit(PROGRAM, **here).add_done_callback(continue_with)
    complete(node, b"a")
    complete(node, b"b")
    assert outcome.result(PATIENCE) == "ab"


def test_closing_the_mesh_runs_the_remaining_callbacks(mesh, here):
    errors = []
    mesh.submit(PROGRAM, **here).add_done_callback(lambda task: errors.append(task.exception()))
    mesh.close()
    assert [str(error) for error in errors] == ["the mesh was closed"]


# --- The executor

def test_leaving_an_executor_waits_for_its_calls_and_their_callbacks(mesh, node, here):
    results = []
    with mesh.executor(**here) as executor:
        assert isinstance(executor, concurrent.futures.Executor)
        executor.submit(same, value=7).add_done_callback(lambda task: results.append(task.result()))
        complete(node)
    assert results == [7]
    with pytest.raises(RuntimeError, match="after shutdown"):
        executor.submit(same, 8)


def test_shutdown_cancels_only_calls_that_have_not_started(mesh, node, here):
    executor = mesh.executor(**here)
    running, waiting = executor.submit(same, 1), executor.submit(same, 2)
    lease = node.lease_one()
    executor.shutdown(wait=False, cancel_futures=True)
    assert waiting.cancelled() and waiting.info().status == "cancelled"
    ok(node.result(lease, b"1"))
    executor.shutdown()
    assert running.result(0) == 1


def test_map_submits_immediately_and_names_a_failed_item(mesh, node, here):
    results = mesh.executor(**here).map(same, "abc")
    complete(node)
    ok(node.result(node.lease_one(), status="exit_code", exit_code=1))
    assert next(results) == 7
    with pytest.raises(TaskFailed, match="item 1 of the map: 'b'"):
        next(results)
    assert [task.status for task in mesh.tasks()] == ["cancelled", "failed", "completed"]


def test_map_keeps_to_its_buffer_and_its_timeout(mesh, here):
    results = mesh.executor(**here).map(same, range(9), buffersize=2, timeout=0)
    with pytest.raises(concurrent.futures.TimeoutError):
        next(results)
    assert [task.status for task in mesh.tasks()] == ["cancelled"] * 2


# --- Forks

@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_an_asynchronous_mesh_is_refused_in_a_forked_child(access):
    async def refusal(mesh):
        try:
            async with mesh:
                await mesh.nodes()
        except MeshError as error:
            return str(error)

    async def run():
        forking = multiprocessing.get_context("fork")
        said = forking.SimpleQueue()
        async with AsyncMesh(**access) as mesh:
            await mesh.nodes()
            child = forking.Process(target=lambda: said.put(asyncio.run(refusal(mesh))))
            child.start()
            child.join()
            assert child.exitcode == 0 and "after a fork" in said.get()
            assert await mesh.tasks() == []

    asyncio.run(run())


@pytest.mark.parametrize("wait", [lambda it: it(1), lambda it: it.submit(1).result()],
                         ids=["call", "result"])
def test_waits_are_short_so_that_windows_notices_ctrl_c(mesh, monkeypatch, wait):
    real, waited = threading.Condition.wait, []

    def as_on_windows(self, timeout=None):
        if threading.current_thread() is threading.main_thread():
            assert timeout is not None and timeout < 1
            waited.append(real(self, timeout))
            if waited.count(False) == 2:
                waited.append(False)
                raise KeyboardInterrupt
            return waited[-1]
        return real(self, timeout)

    function = mesh.function(requirements={"labels": {"node": "absent"}})(same)
    with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
        patch.setattr(threading.Condition, "wait", as_on_windows)
        wait(function)
