# SPDX-License-Identifier: Apache-2.0
"""Python has completed sets and tasks checked, and warns of or repairs what the check finds."""

import asyncio
import json
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from test_python_repair import (  # noqa: F401
    ECHO,
    FEATURES,
    WRITES,
    daemon,
    follow,
    liar,
    mesh,
    meter,
    outputs,
    sweep,
    write_false_file,
)

from ambient_vcp import ApiError, AsyncMesh, Mesh, MeshError, MeshWarning, RepairFailed
from harness import modules
from harness.expect import ok
from harness.fakes.meter import Meter
from harness.node import FakeNode
from harness.offences import catch
from harness.wait import eventually

# ruff: noqa: F811 (The imported fixtures are also the names of arguments.)
pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")


@pytest.fixture
def endless(mesh: Mesh, liar: FakeNode) -> str:
    """A set whose only row keeps the coordinator busy until its check is cancelled."""
    id = mesh.sets.submit(modules.endless().encode(), [()], time_limit=60,
                          limits={"gas": 10**13}).id
    ok(liar.result(liar.lease_one(), b"done"))
    return id


def test_right_rows_pass_without_a_warning(mesh: Mesh, sweep: str) -> None:
    report = mesh.sets.check(sweep, indexes=range(0, 3, 2), sample=1, node="liar", repair=True)
    assert report and str(report) == report.summary == report.data["summary"]
    assert (report.rows, report.drawn, report.right) == (2, 1, 1)
    assert (report.findings, report.repair) == ((), None)
    assert report.max_wrong is not None


def test_a_difference_warns_and_names_the_repair(
    daemon: Any, mesh: Mesh, sweep: str, start_node: Any
) -> None:
    with pytest.warns(MeshWarning, match="found a difference.*suspect") as warned:
        report = mesh.sets.check(sweep)
    assert not report and (report.verdict, report.right, report.wrong) == ("wrong", 2, 1)
    [finding] = report.findings
    assert (finding.index, finding.outcome, finding.nodes) == (1, "wrong", ("liar",))
    start_node(daemon)
    assert follow(mesh, warned).repair.changed == 1
    assert outputs(mesh, sweep) == ["a", "b", "c"]


def test_a_set_that_still_runs_names_its_repair(daemon: Any, mesh: Mesh, liar: FakeNode) -> None:
    id = mesh.sets.submit(ECHO, inputs=["a", "b"]).id
    ok(liar.result(liar.lease_one(), b"lie"))
    FakeNode(daemon, "slow").lease_one()
    with pytest.warns(MeshWarning, match=f"1 result is suspect.*mesh.sets.retry..{id}"):
        assert mesh.sets.check(id).not_completed == 1


def test_a_repaired_difference_does_not_hide_rows_that_were_left_out(
    daemon: Any, mesh: Mesh, liar: FakeNode, start_node: Any
) -> None:
    id = mesh.sets.submit(ECHO, inputs=["a", "b"]).id
    ok(liar.result(liar.lease_one(), b"lie"))
    check = ThreadPoolExecutor().submit(mesh.sets.check, id, repair=True)
    eventually(lambda: daemon.admin.get(f"sets/{id}/check").status == 200, "the draw")
    start_node(daemon)
    with pytest.raises(MeshWarning, match="1 further row has not ended"):
        check.result(60)
    assert outputs(mesh, id) == ["a", "b"]


def test_a_right_sample_does_not_hide_other_doubt(mesh: Mesh, sweep: str, liar: FakeNode) -> None:
    catch(liar)
    with pytest.warns(MeshWarning, match="2 results are suspect"):
        assert mesh.sets.check(sweep, indexes=[0])


def test_a_check_repairs_later_stages_too(
    daemon: Any, mesh: Mesh, liar: FakeNode, start_node: Any, tmp_path: Path, caplog: Any
) -> None:
    first = mesh.sets.submit(modules.writing("x").encode(), [()], **WRITES).id
    write_false_file(liar)
    start_node(daemon)
    second = mesh.sets.submit(modules.reading("in/0/x", to="out/y").encode(), [()],
                              files=[{"path": "in", "from": first}], **WRITES).id
    mesh.sets.wait(second)
    report = mesh.sets.check(first, repair=True)
    assert (report.verdict, report.repair.changed, report.repair.left) == ("wrong", 2, 0)
    assert "found a difference" in caplog.text
    [path] = mesh.save(*mesh.sets.tasks(second), tmp_path / "out")
    assert path.read_text() == "aaaaa"


def test_a_repair_that_leaves_doubt_raises(mesh: Mesh, sweep: str) -> None:
    check = ThreadPoolExecutor().submit(mesh.sets.check, sweep, repair=True)
    eventually(lambda: mesh.sets.get(sweep).data.get("repairing"), "the repair")
    mesh.sets.cancel(sweep)
    with pytest.raises(RepairFailed, match="new runs failed or were cancelled"):
        check.result(60)


def test_a_task_is_checked_and_repaired(
    daemon: Any, mesh: Mesh, liar: FakeNode, start_node: Any
) -> None:
    task = mesh.submit(ECHO, input="true")
    ok(liar.result(liar.lease_one(), b"lie"))
    answer = task.result()
    with pytest.warns(MeshWarning, match="found a difference.*1 result is suspect.*mesh.retry"):
        assert mesh.check(task).findings[0].index is None
    start_node(daemon)
    [stage] = mesh.check(answer, repair=True).repair.stages
    assert mesh.task(stage["retry_id"]).result().text == "true"


def test_a_row_is_repaired_in_its_set(daemon: Any, mesh: Mesh, sweep: str, start_node: Any) -> None:
    start_node(daemon)
    assert mesh.check(list(mesh.sets.tasks(sweep))[1], repair=True).repair.changed == 1
    assert outputs(mesh, sweep) == ["a", "b", "c"]


def test_a_run_in_segments_is_checked_through_its_future(
    daemon: Any, mesh: Mesh, start_node: Any
) -> None:
    liar = FakeNode(daemon, "liar", features=[*FEATURES, "segments"])
    run = mesh.submit(ECHO, input="true", segments=3)
    write_false_file(liar)
    run.result()
    start_node(daemon)
    report = mesh.check(run, repair=True)
    assert (report.verdict, report.repair.changed) == ("wrong", 1)


def test_asyncio_checks_the_answers_of_a_map(daemon: Any, start_node: Any) -> None:
    async def verdicts() -> list[str]:
        async with AsyncMesh(daemon.url, daemon.token("submitter", "ann")) as mesh:
            answers = mesh.map(ECHO, inputs=["a", "b"])
            return [(await mesh.check(answer)).verdict async for answer in answers]

    start_node(daemon)
    assert asyncio.run(verdicts()) == ["right", "right"]


def test_a_check_goes_on_after_a_timeout(mesh: Mesh, endless: str) -> None:
    with pytest.raises(TimeoutError, match="it goes on"):
        mesh.sets.check(endless, timeout=1)
    with pytest.raises(ApiError) as refused:
        mesh.sets.check(endless, sample=1)
    assert refused.value.status == 409
    assert mesh.sets.cancel_check(endless).verdict == "unfinished"


@pytest.mark.parametrize("repair", [False, True])
def test_a_wait_outlasts_a_crash_and_warns_of_a_cancellation(
    daemon: Any, mesh: Mesh, meter: Meter, endless: str, repair: bool
) -> None:
    check = ThreadPoolExecutor().submit(mesh.sets.check, endless, repair=repair)
    eventually(lambda: meter.asked(b"GET ", b"/check "), "the wait")
    daemon.crash()
    mesh.sets.cancel_check(endless)
    with pytest.raises(MeshWarning, match="is unfinished"):
        check.result(60)


def test_the_check_of_a_task_is_cancelled(mesh: Mesh, endless: str) -> None:
    [row] = mesh.sets.tasks(endless)
    with pytest.raises(TimeoutError):
        mesh.check(row.id, timeout=1)
    assert not mesh.cancel_check(row)


def test_the_verdict_of_another_check_is_not_taken(mesh: Mesh, meter: Meter, endless: str) -> None:
    other = response(200, {"status": "finished", "verdict": "right", "created_at": "later"})
    meter.answer = lambda head: other if head.startswith(b"GET") else None
    with pytest.raises(MeshError, match="another check"):
        mesh.sets.check(endless)
    mesh.sets.cancel_check(endless)


def test_an_older_coordinator_is_named_as_the_reason(mesh: Mesh, meter: Meter) -> None:
    health = response(200, {"version": "0.6.0"})
    unknown = response(404, {"status": 404, "error": "not_found", "detail": "no such route"})
    meter.answer = lambda head: health if b"/health " in head else unknown
    with pytest.raises(MeshError, match="a check needs a coordinator of release 0.7.0"):
        mesh.check("0123abcd")


def response(status: int, content: dict[str, Any]) -> bytes:
    body, kind = json.dumps(content), "json" if status == 200 else "problem+json"
    fields = f"Content-Type: application/{kind}\r\nContent-Length: {len(body)}"
    return f"HTTP/1.1 {status} X\r\n{fields}\r\n\r\n{body}".encode()


@pytest.mark.parametrize("call, message", [
    ("mesh.sets.check(ID, indexes=[])", "nothing was checked"),
    ("mesh.sets.check(ID, indexes=[False, True])", "not a mask"),
    ("mesh.sets.check(ID, sample=0.1)", "integer"),
    ("mesh.check(42)", "expected an answer"),
])
def test_a_mistaken_choice_is_not_sent(mesh: Mesh, meter: Meter, call: str, message: str) -> None:
    with pytest.raises((TypeError, ValueError), match=message):
        eval(call, {"mesh": mesh, "ID": "0123abcd"})
    assert not meter.heads
