# SPDX-License-Identifier: Apache-2.0
"""Python warns of a set's doubtful rows, and repairs sets, pipelines and the jobs of models."""

import asyncio
import json
import re
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from ambient_vcp import AsyncMesh, Mesh, MeshError, MeshWarning, RepairFailed
from harness import modules
from harness.expect import ok
from harness.fakes.meter import Meter
from harness.node import FakeNode
from harness.offences import catch
from harness.tools.packages import succeed
from harness.wait import eventually

# The client does not keep the requests of a set's rows, so it cannot compare them with receipts.
pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning",
                                        "ignore:a receipt is valid. but was not compared on. args")

ECHO = modules.echo().encode()
FEATURES = ["files", "output_files", "seed", "random_from"]
WRITES = {"limits": {"files_bytes": 100}}


@pytest.fixture
def daemon(start_daemon: Any) -> Any:
    return start_daemon(args=["--audit-percent", "0"])


@pytest.fixture
def meter(daemon: Any) -> Iterator[Meter]:
    with Meter(daemon.port) as meter:
        yield meter


@pytest.fixture
def mesh(daemon: Any, meter: Meter) -> Iterator[Mesh]:
    with Mesh(f"http://127.0.0.1:{meter.port}", daemon.token("submitter", "ann")) as mesh:
        yield mesh


@pytest.fixture
def liar(daemon: Any) -> FakeNode:
    return FakeNode(daemon, "liar", features=FEATURES)


@pytest.fixture
def sweep(mesh: Mesh, liar: FakeNode) -> str:
    """A set that should echo a, b and c. Its node, which is not caught yet, lied about b."""
    id = mesh.sets.submit(ECHO, inputs=["a", "b", "c"]).id
    for output in (b"a", b"lie", b"c"):
        ok(liar.result(liar.lease_one(), output))
    return mesh.sets.wait(id).id


def outputs(mesh: Mesh, id: str, **options: Any) -> list[str]:
    return [row["output"] for row in mesh.sets.table(id, **options)]


def follow(mesh: Mesh, warned: Any) -> Any:
    """Makes the call that the only warning names."""
    [warning] = warned
    [call] = re.findall(r"mesh\.[\w.]+\(.*?\)", str(warning.message))
    return eval(call)


def write_false_file(liar: FakeNode) -> None:
    lease = liar.lease_one()
    file = {"path": "x", "size": 5}
    report = liar.result_body(lease, b"done", files=[file], task_id=lease["task_id"])
    ok(liar.client.send("POST", f"tasks/{lease['task_id']}/result/files",
                        "application/octet-stream", json.dumps(report).encode() + b"\nwrong"))


def test_the_advised_call_repairs_a_table(
    daemon: Any, mesh: Mesh, sweep: str, liar: FakeNode, start_node: Any, caplog: Any
) -> None:
    old = list(mesh.sets.tasks(sweep))
    catch(liar)
    with pytest.warns(MeshWarning, match="3 results are suspect") as warned:
        assert outputs(mesh, sweep) == ["a", "lie", "c"]
    summary = mesh.sets.summary(sweep)
    assert (summary["suspect"], summary["levels"]["unchecked"]) == (3, 3)
    start_node(daemon)
    info = follow(mesh, warned)
    assert (info.repair.changed, info.repair.left, info.suspect) == (1, 0, 0)
    assert "1 result changed, and 2 did not" in caplog.text
    assert outputs(mesh, info.id) == ["a", "b", "c"]
    for task in (*old, *mesh.sets.tasks(sweep)):
        mesh.receipt(task).verify()


def test_as_an_error_the_warning_of_retention_stops_a_repair_before_it_begins(
    daemon: Any, mesh: Mesh, liar: FakeNode
) -> None:
    id = mesh.sets.submit(ECHO, inputs=["a", "b", "c"], on_failure="cancel").id
    ok(liar.result(liar.lease_one(), b"", "trap"))
    catch(liar)
    daemon.args += ["--retain-ended-tasks", "4"]
    daemon.restart()
    with pytest.raises(MeshWarning, match="retain_ended_tasks"):
        mesh.sets.retry(id, suspect=True)
    assert not ok(daemon.admin.get(f"sets/{id}")).get("repairing")


def test_rows_that_were_delivered_before_the_catch_are_counted(
    mesh: Mesh, sweep: str, liar: FakeNode
) -> None:
    rows = mesh.sets.tasks(sweep)
    assert not next(rows).suspect
    catch(liar)
    for read in (lambda: list(rows), lambda: list(mesh.sets.tasks(sweep)),
                 lambda: next(mesh.sets.tasks(sweep)), lambda: mesh.sets.wait(sweep)):
        with pytest.warns(MeshWarning, match="3 results are suspect") as warned:
            read()
        assert len(warned) == 1


def test_a_set_that_still_runs_counts_its_rows(mesh: Mesh, liar: FakeNode, daemon: Any) -> None:
    id = mesh.sets.submit(ECHO, inputs=["a", "b"]).id
    ok(liar.result(liar.lease_one(), b"lie"))
    FakeNode(daemon, "slow").lease_one()
    catch(liar)
    with pytest.warns(MeshWarning, match="1 result is suspect"):
        assert len(list(mesh.sets.tasks(id))) == 2


def test_a_failed_last_look_loses_no_row(
    mesh: Mesh, sweep: str, meter: Meter, caplog: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("ambient_vcp.net.transport.LATER", ())  # This would wait for five minutes.
    error = b"HTTP/1.1 500 X\r\nContent-Length: 0\r\n\r\n"
    meter.answer = lambda head: error if f"/sets/{sweep} ".encode() in head else None
    assert len(outputs(mesh, sweep)) == 3 and "could not check" in caplog.text
    with pytest.raises(MeshError):
        outputs(mesh, sweep, repair=True)


def test_asyncio_gets_only_repaired_rows(
    daemon: Any, sweep: str, liar: FakeNode, start_node: Any
) -> None:
    async def read() -> list[str]:
        async with AsyncMesh(daemon.url, daemon.token("submitter", "ann")) as mesh:
            with pytest.warns(MeshWarning, match="2 results are suspect"):
                await mesh.sets.retry(sweep, suspect=True, indexes=[0])
                await mesh.sets.wait(sweep)
            rows = mesh.sets.tasks(sweep, repair=True)
            return [it.data["result"]["output_text"] async for it in rows]

    catch(liar)
    start_node(daemon)
    assert asyncio.run(read()) == ["a", "b", "c"]


def test_a_catch_during_a_loop_with_repair_raises(mesh: Mesh, sweep: str, liar: FakeNode) -> None:
    rows = mesh.sets.tasks(sweep, repair=True)
    next(rows)
    catch(liar)
    with pytest.raises(RepairFailed, match="3 results are suspect"):
        list(rows)


def test_old_rows_are_not_delivered_silently_during_a_repair(
    daemon: Any, mesh: Mesh, sweep: str, liar: FakeNode, start_node: Any
) -> None:
    begun = mesh.sets.tasks(sweep)
    next(begun)
    catch(liar)
    mesh.request("POST", f"/sets/{sweep}/retry", json={"suspect": True})
    with pytest.raises(MeshWarning, match="during a repair"):
        next(mesh.sets.tasks(sweep))
    table = ThreadPoolExecutor().submit(outputs, mesh, sweep)
    start_node(daemon)
    assert table.result(60) == ["a", "b", "c"]
    with pytest.warns(MeshWarning, match="read the results again"):
        list(begun)


def test_a_cancelled_repair_withholds_the_table(mesh: Mesh, sweep: str, liar: FakeNode) -> None:
    catch(liar)
    table = ThreadPoolExecutor().submit(outputs, mesh, sweep, repair=True)
    eventually(lambda: mesh.sets.get(sweep).data.get("repairing") == 3, "the repairs")
    mesh.sets.cancel(sweep)
    with pytest.raises(RepairFailed, match="3 results are suspect.*3 of the new runs failed"):
        table.result(60)


def test_repairs_end_after_three_rounds(
    mesh: Mesh, sweep: str, liar: FakeNode, monkeypatch: pytest.MonkeyPatch
) -> None:
    rounds = []

    async def overtaken(*request: Any) -> dict[str, Any]:
        rounds.append(request)
        return {"repair": {"changed": 0, "unchanged": 3, "failed": 0, "left": 3, "stages": []}}

    catch(liar)
    monkeypatch.setattr("ambient_vcp.sets.reading.send_retry", overtaken)
    with pytest.raises(RepairFailed, match="became suspect meanwhile"):
        mesh.sets.wait(sweep, repair=True)
    assert len(rounds) == 3


@pytest.mark.parametrize("by_itself", [False, True])
def test_a_later_stage_is_repaired_from_its_source(
    daemon: Any, mesh: Mesh, liar: FakeNode, start_node: Any, tmp_path: Path, by_itself: bool
) -> None:
    first = mesh.sets.submit(modules.writing("x").encode(), [()], **WRITES).id
    write_false_file(liar)
    start_node(daemon)
    files = [{"path": "in", "from": first}]
    second = mesh.sets.submit(modules.reading("in/0/x", to="out/y").encode(), [()], files=files,
                              **WRITES).id
    assert mesh.sets.wait(second).completed == 1
    catch(liar)

    def saved(**options: Any) -> list[str]:
        rows = mesh.sets.tasks(second, **options)
        return [path.read_text() for it in rows for path in mesh.save(it, tmp_path / "out")]

    with pytest.warns(MeshWarning, match=": 1 result has suspect inputs") as warned:
        assert saved() == ["wrong"]
    if not by_itself:
        assert follow(mesh, warned).repair.changed == 2
    assert saved(repair=by_itself) == ["aaaaa"]
    mesh.receipt(*mesh.sets.tasks(second)).verify()


def test_a_map_learns_that_its_source_was_caught(
    daemon: Any, mesh: Mesh, liar: FakeNode, start_node: Any
) -> None:
    first = mesh.submit(modules.writing("x").encode(), **WRITES)
    write_false_file(liar)
    first.result()
    start_node(daemon)
    answers = mesh.map(modules.reading("in/x").encode(), range(2),
                       files=[{"path": "in", "from": first.id}])
    old = [next(answers), next(answers)]
    catch(liar)
    with pytest.warns(MeshWarning, match="2 results have suspect inputs") as warned:
        list(answers)
    repaired = follow(mesh, warned)
    assert repaired.repair.changed == 3 and repaired.result().files["x"] == b"aaaaa"
    with pytest.warns(MeshWarning) as warned:
        assert mesh.task(old[0].task.id).result().suspect_inputs
    assert follow(mesh, warned).result().text == "aaaaa"


def test_a_run_in_segments_is_followed_to_its_repair(
    daemon: Any, mesh: Mesh, start_node: Any
) -> None:
    liar = FakeNode(daemon, "liar", features=[*FEATURES, "segments"])
    run = mesh.submit(ECHO, input="true", segments=3)
    write_false_file(liar)
    id = run.result().task.data["set_id"]
    catch(liar)
    start_node(daemon)
    for _ in range(2):  # The second call finds the repair of the first.
        assert outputs(mesh, id, repair=True) == ["true"]


@pytest.mark.parametrize("repair", [False, True])
def test_a_model_warns_or_repairs(
    daemon: Any, mesh: Mesh, liar: FakeNode, start_node: Any, tmp_path: Path, repair: bool
) -> None:
    program, model = tmp_path / "infer.wasm", tmp_path / "model"
    source = Path(__file__).parents[1] / "models" / "stand_in.c"
    succeed("clang-19", "--target=wasm32-wasi", "-O1", "-s", source, "-o", program)
    model.mkdir()
    for name in ("config.json", "tokenizer.json", "model.safetensors"):
        (model / name).write_text("{}".ljust(100))
    job = ThreadPoolExecutor().submit(mesh.models.generate_many, ["a", "b"], model=model,
                                      program=program, repair=repair)
    ok(liar.result(liar.lease_one(wait=60), b"lie"))
    slow = FakeNode(daemon, "slow", features=FEATURES)
    held = slow.lease_one()
    catch(liar)
    ok(slow.result(held, status="handed_back"))
    start_node(daemon)
    if repair:
        assert [it.text for it in job.result(60)] == ["a", "b"]
        job.result()[0].receipt.verify()
    else:
        with pytest.raises(MeshWarning, match="1 result is suspect.*mesh.sets.retry"):
            job.result(60)


@pytest.mark.parametrize("call, message", [
    ("mesh.retry(ID, suspect=True)", "needs dependents=True"),
    ("mesh.retry(ID, indexes=[1])", "rows of a set"),
    ("mesh.sets.retry(ID, causes='trap')", "is a list"),
    ("mesh.sets.retry(ID, indexes=0)", "is a list"),
    ("mesh.sets.retry(ID, indexes=[False, True])", "not a mask"),
])
def test_a_mistaken_choice_is_not_sent(mesh: Mesh, meter: Meter, call: str, message: str) -> None:
    with pytest.raises(TypeError, match=message):
        eval(call, {"mesh": mesh, "ID": "0123abcd"})
    assert not meter.heads
