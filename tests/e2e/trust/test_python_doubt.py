# SPDX-License-Identifier: Apache-2.0
"""Python's answers, maps, executors and pools warn once of suspect results. Nodes are played, so
no interpreter is needed."""

import asyncio
import re
import subprocess
import sys
import warnings
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

import ambient_vcp
from ambient_vcp import AsyncMesh, Mesh, MeshWarning, Pool, TaskFailed, TaskInfo
from ambient_vcp.tasks import task_group
from harness import modules
from harness.expect import ok
from harness.fakes.meter import Meter
from harness.node import FakeNode
from harness.offences import believe, catch
from harness.tools.packages import CACHE, installed
from harness.wait import eventually

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")

PROGRAM = modules.echo().encode()
SEVEN, BATCH_OF_SEVEN = b"7", b"[[7], null, []]"
JOBLIB = ["joblib==1.6.0", "cloudpickle==3.1.3"]


def same(value: Any) -> Any:
    return value


def with_map(mesh: Mesh) -> list[int]:
    return [it.json() for it in mesh.map(PROGRAM, range(3))]


def with_asyncio(mesh: Mesh) -> list[int]:
    async def run() -> list[int]:
        async with AsyncMesh(mesh.server) as own:
            return [it.json() async for it in own.map(PROGRAM, range(3))]

    return asyncio.run(run())


def with_executor(mesh: Mesh) -> list[int]:
    with mesh.executor() as executor:
        futures = [executor.submit(same, n) for n in range(3)]
    return [it.result() for it in futures]


def with_pool(use: Callable[[Pool], Any]) -> Callable[[Mesh], list[int]]:
    def run(mesh: Mesh) -> list[int]:
        with Pool(mesh=mesh) as pool:
            return list(use(pool))

    return run


def with_joblib(mesh: Mesh) -> list[int]:
    import joblib

    with joblib.parallel_config(backend="vcp", mesh=mesh):
        return list(joblib.Parallel(batch_size=1)(joblib.delayed(same)(n) for n in range(3)))


JOBS = {
    "map": (SEVEN, with_map),
    "asyncio": (SEVEN, with_asyncio),
    "submit_all": (SEVEN, lambda m: [it.result().json() for it in m.submit_all(PROGRAM, range(3))]),
    "function": (SEVEN, lambda mesh: list(mesh.function(same).map(range(3)))),
    "executor.map": (SEVEN, lambda mesh: list(mesh.executor().map(same, range(3)))),
    "executor.submit": (SEVEN, with_executor),
    "pool.map": (BATCH_OF_SEVEN, lambda mesh: Pool(mesh=mesh).map(same, range(3), 1)),
    "pool.imap": (BATCH_OF_SEVEN, lambda mesh: list(Pool(mesh=mesh).imap(same, range(3)))),
    "with pool": (BATCH_OF_SEVEN, with_pool(lambda pool: pool.map(same, range(3), 1))),
    "pool.apply": (BATCH_OF_SEVEN, with_pool(lambda it: [it.apply(same, [n]) for n in range(3)])),
    "joblib": (BATCH_OF_SEVEN, with_joblib),
}


@pytest.fixture(params=JOBS)
def job(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Any:
    if request.param == "joblib":
        pip = [sys.executable, "-m", "pip", "install", "--quiet", "--target", "site-packages"]
        folder = installed(CACHE / "joblib", JOBLIB, [*pip, *JOBLIB])
        monkeypatch.syspath_prepend(folder / "site-packages")
    return JOBS[request.param]


@pytest.fixture
def meter(server: Any) -> Iterator[Meter]:
    with Meter(server.port) as meter:
        yield meter


@pytest.fixture
def owner(names: Any) -> str:
    return str(names("owner"))


@pytest.fixture
def mesh(server: Any, meter: Meter, owner: str, monkeypatch: pytest.MonkeyPatch) -> Iterator[Mesh]:
    monkeypatch.setenv("VCP_TOKEN", server.token("submitter", owner))
    with Mesh(f"http://127.0.0.1:{meter.port}", python=PROGRAM) as mesh:
        yield mesh
    for task in server.admin.items("tasks?status=pending"):
        server.admin.post(f"tasks/{task['task_id']}/cancel")


@pytest.fixture
def play(mesh: Mesh, make_node: Any, monkeypatch: pytest.MonkeyPatch) -> Any:
    """Runs a job of three tasks. Once the client has read two results of one node, that node is
    caught, and only then does another node end the job."""
    arrived, read = set(), TaskInfo.read

    def noting(data: dict[str, Any]) -> TaskInfo:
        arrived.add((data["task_id"], data["status"]))
        return read(data)

    monkeypatch.setattr(TaskInfo, "read", staticmethod(noting))

    def run(output: bytes, work: Callable[[Mesh], Any], is_caught: bool = True) -> Any:
        liar, honest = make_node(features=["files"]), make_node(features=["files"])
        running = ThreadPoolExecutor().submit(work, mesh)
        for _ in range(2):
            lease = liar.lease_one(wait=60)
            ok(liar.result(lease, output))
            eventually(lambda id=lease["task_id"]: (id, "completed") in arrived, "its arrival")
        last = honest.lease_one(wait=60)
        if is_caught:
            catch(liar)
        ok(honest.result(last, output))
        return running.result(60)

    return run


def test_a_job_warns_once_of_results_that_it_had_delivered(mesh: Mesh, play: Any, job: Any) -> None:
    with pytest.warns(MeshWarning) as warned:
        assert play(*job) == [7, 7, 7]
        [message] = [str(it.message) for it in warned]
        assert "2 results are suspect" in message
        named = re.findall(r'mesh\.retry\("(\S+)", suspect=True, dependents=True\)', message)
        assert sorted(named) == sorted(it.id for it in mesh.tasks(suspect=True))
        assert "retry_suspect" not in message
        mesh.close()
    assert len(warned) == 1


def test_as_an_error_the_warning_reaches_the_caller(play: Any, job: Any) -> None:
    with pytest.raises(MeshWarning, match="2 results are suspect"):
        play(*job)


def test_an_honest_job_asks_once_and_ignores_the_suspects_of_others(
    server: Any, owner: str, node: FakeNode, mesh: Mesh, meter: Meter, play: Any, job: Any
) -> None:
    believe(node, server.submitter(owner))
    catch(node)
    assert play(*job, is_caught=False) == [7, 7, 7]
    mesh.close()
    assert len(meter.asked(b"suspect=true")) == 1


@pytest.mark.parametrize("response", [b"", b"HTTP/1.1 500 X\r\nContent-Length: 0\r\n\r\n"])
def test_a_failed_last_check_loses_no_result(
    meter: Meter, play: Any, response: bytes, monkeypatch: pytest.MonkeyPatch, caplog: Any
) -> None:
    monkeypatch.setattr(task_group, "LAST_CHECK_SECONDS", 0.5)
    meter.answer = lambda head: response if b"suspect=true" in head else None
    assert play(SEVEN, with_map) == [7, 7, 7]
    assert caplog.text.count("could not check") == 1


def test_a_script_that_ignores_all_warnings_gets_a_log_line(play: Any, caplog: Any) -> None:
    warnings.simplefilter("ignore")
    play(SEVEN, with_map)
    assert caplog.text.count("2 results are suspect") == 1


def test_a_map_that_is_not_read_to_its_end_still_tells(play: Any, caplog: Any) -> None:
    play(SEVEN, lambda mesh: list(zip(range(3), mesh.map(PROGRAM, range(3)), strict=False)))
    assert caplog.text.count("2 results are suspect") == 1


def test_a_map_that_is_left_open_warns_at_exit(mesh: Mesh, node: FakeNode) -> None:
    script = (f"from ambient_vcp import *; answers = Mesh({mesh.server!r}).map({PROGRAM!r}, [1])"
              "\nprint(next(answers).text, flush=True); input()")
    pipes: Any = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    folder = Path(ambient_vcp.__file__).parents[1]
    with subprocess.Popen([sys.executable, "-Bc", script], cwd=folder, **pipes) as process:
        ok(node.result(node.lease_one(wait=60), SEVEN))
        assert process.stdout.readline() == b"7\n"
        catch(node)
        assert process.communicate(b"\n", 60)[1].count(b"1 result is suspect") == 1
    assert process.returncode == 0


def test_a_single_result_warns_and_names_its_new_run(
    server: Any, owner: str, mesh: Mesh, meter: Meter, node: FakeNode
) -> None:
    call = mesh.function(same).submit(7)
    ok(node.result(node.lease_one(), SEVEN))
    assert call.result() == 7 and not meter.asked(b"suspect=true")
    failed = believe(node, server.submitter(owner), "trap")
    catch(node)
    with pytest.warns(MeshWarning, match=f"task {call.id}: 1 result is suspect"):
        assert mesh.function(same).task(call.id).result() == 7
    with pytest.raises(TaskFailed):  # The warning does not take the failure's place.
        mesh.task(failed).result()
    with pytest.warns(MeshWarning, match=mesh.retry_suspect()[call.id]):
        it = mesh.task(call.id).result()
    assert (it.suspect, it.suspect_inputs, it.verification_level) == (True, False, "unchecked")


@pytest.mark.parametrize("call", [
    "mesh.run(PROGRAM, repair=True)",
    "mesh.submit_all(PROGRAM, [1], repair=True)",
    "list(mesh.map(PROGRAM, [1], repair=True))",
    "mesh.function(repair=True)(same)",
    "mesh.function(same).map([1], repair=True)",
    "mesh.executor(repair=True)",
    "Pool(mesh=mesh, repair=True)",
    "mesh.sets.submit(PROGRAM, [1], repair=True)",
    "mesh.sets.sweep(PROGRAM, '{a}', parameters={'a': [1]}, repair=True)",
    "mesh.models.generate('Hello', repair=True)",
])
def test_repair_is_refused_by_name_where_nothing_waits_for_a_set(mesh: Mesh, call: str) -> None:
    with pytest.raises(TypeError, match="repair=True is for calls that wait for a set"):
        eval(call)
    assert not mesh.tasks() and not mesh.sets.list()
