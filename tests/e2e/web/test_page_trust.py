# SPDX-License-Identifier: Apache-2.0
"""What the web page shows of caught nodes, suspect results, repairs, retries and missing nodes."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from harness import modules, tasks
from harness.expect import ok
from harness.node import FakeNode
from harness.offences import QUORUM, believe, catch
from harness.stretches.program import INTERVAL, LIMITS, program, shown
from harness.tools import axe
from harness.tools.browser import Page, start_browser


@pytest.fixture(scope="module")
def driver() -> Iterator[Any]:
    with start_browser() as browser:
        yield browser


@pytest.fixture
def page(driver: Any, start_daemon: Any) -> Iterator[Page]:
    daemon = start_daemon()
    opened = Page(driver, daemon)
    opened.sign_in(daemon.admin_token)
    opened.sees("Newest tasks")
    yield opened
    assert opened.complaints() == []


def new_set(page: Page, name: str, size: int) -> str:
    return str(
        ok(page.server.admin.post("sets", json={"name": name, "tasks": size}), 201)["set_id"]
    )


def expel(liar: FakeNode) -> None:
    catch(liar)
    ok(liar.client.post(f"nodes/{liar.node_id}/leave"))


def test_the_overview_leads_to_the_node_that_was_caught(page: Page) -> None:
    catch(FakeNode(page.server, "liar"))
    page.sees("1 node is on probation")
    page.click("1 node")
    assert "on probation" in page.row("liar")
    page.click("liar")
    page.sees("20 more confirmed results")
    page.sees("Last caught")
    page.sees("Share in draws")


def test_suspect_results_are_listed_and_run_again(page: Page) -> None:
    liar, admin = FakeNode(page.server, "liar"), page.server.admin
    task = believe(liar, admin, name="doubtful")
    catch(liar)
    page.open("suspect")
    assert "suspect" in page.row("doubtful")
    page.click("Run all again")
    page.click("Run the tasks")
    page.sees("Retried 1 task.", "dialog")
    assert ok(admin.get(f"tasks/{task}"))["retry_id"]
    page.open(f"tasks/{task}")
    page.sees("later caught with a wrong result. It was run again as")


def test_a_task_and_its_set_say_that_they_lack_a_node(page: Page) -> None:
    only, admin = FakeNode(page.server, "only"), page.server.admin
    set_id = ok(admin.post("sets", json={"tasks": 1}), 201)["set_id"]
    lease = only.leased(admin, verification=QUORUM, set_id=set_id)
    for view in (f"sets/{set_id}", f"tasks/{lease['task_id']}"):
        page.open(view)
        page.sees("it runs on only; its quorum needs another node")
    ok(only.result(lease))
    page.loses("it runs on only")
    page.sees("its quorum needs another node")


def test_an_open_set_warns_and_is_repaired(page: Page, start_node: Any, tmp_path: Path) -> None:
    liar, admin, sweep = FakeNode(page.server, "liar"), page.server.admin, new_set(page, "sweep", 2)
    rarely = {"mode": "recheck", "probability": 1e-9}
    wrong = believe(liar, admin, set_id=sweep, requirements={}, verification=rarely)
    page.open(f"sets/{sweep}")
    page.sees("Verification requested\nrecheck: 1\nVerification reached\nunchecked: 1")
    assert "unchecked requested: recheck" in page.row("#0")
    assert "suspect" not in page.text()
    expel(liar)
    page.sees("1 suspect result.")
    page.sees("once it has ended")
    start_node(page.server)
    tasks.submit(admin, set_id=sweep)
    page.loses("once it has ended")
    assert axe.violations(page) == []
    page.click("Save the results")
    page.save("Save the archive", tmp_path / f"{sweep}.tar")
    page.sees("1 suspect result.", "dialog")
    page.confirm("Done")
    page.click("Repair")
    page.click("Start the repair")
    page.sees("1 result changed, and 0 stayed the same.", "dialog")
    assert "in doubt" not in page.text("dialog")
    page.confirm("Done")
    page.sees("unchecked: 1, rechecked: 1")
    page.loses("suspect")
    page.click("#0")
    page.sees("Verification reached\nrechecked")
    page.click("Verify it in this browser")
    page.sees("rechecked by the coordinator")
    page.click(wrong[:18])
    page.sees("A repair has replaced this result.")


def test_a_cancelled_repair_says_what_is_left(page: Page) -> None:
    liar, admin, sweep = FakeNode(page.server, "liar"), page.server.admin, new_set(page, "sweep", 1)
    task = believe(liar, admin, set_id=sweep)
    page.open(f"tasks/{task}")
    expel(liar)
    page.sees("later caught with a wrong result")
    page.click("its set")
    page.click("Repair")
    page.click("Start the repair")
    page.sees("Waiting for 1 repair.", "dialog")
    page.sees("1 of 1, repairing 1")
    ok(admin.post(f"sets/{sweep}/cancel"))
    page.sees("1 result is still in doubt. 1 repair did not complete", "dialog")
    page.confirm("Done")
    page.sees("1 suspect result.")


@pytest.mark.parametrize("start", ["first", "last"])
def test_a_pipeline_is_repaired_from_either_end(page: Page, start_node: Any, start: str) -> None:
    liar, admin = FakeNode(page.server, "liar", features=["output_files"]), page.server.admin
    first, writer = new_set(page, "split", 1), tasks.upload(admin, modules.writing("x"))
    lease = liar.leased(
        admin, module_id=writer, set_id=first, requirements={}, limits={"files_bytes": 100}
    )
    report = json.dumps(liar.result_body(lease, b"done", files=[{"path": "x", "size": 5}]))
    target = f"tasks/{lease['task_id']}/result/files"
    ok(liar.client.send("POST", target, "application/octet-stream", f"{report}\nwrong".encode()))
    start_node(page.server)
    middle = new_set(page, "copy", 1)
    copy = tasks.completed(
        admin,
        modules.reading("in/0/x", to="out/x"),
        set_id=middle,
        files=[{"path": "in", "from": first}],
        limits={"files_bytes": 100},
    )
    last = tasks.completed(
        admin,
        modules.reading("in/x"),
        name="report",
        files=[{"path": "in", "from": copy["task_id"]}],
        after=[middle],
    )["task_id"]
    page.open(f"sets/{middle}")
    ok(liar.heartbeat())
    expel(liar)
    page.sees("1 result with suspect inputs.")
    page.sees("split: 1 suspect\ncopy: 1 with suspect inputs\nreport: with suspect inputs")
    assert "suspect result" not in page.text()
    page.open(f"tasks/{last}")
    page.sees(f"The doubt begins at set {first[:18]}.")
    if start == "first":
        page.click(f"set {first[:18]}")
        page.sees("1 suspect result.")
    page.click("Repair")
    if start == "first":
        assert page.field("Also repair later stages").is_selected()
    page.click("Start the repair")
    page.sees("3 results changed", "dialog")
    page.click(f"task {shown(admin, last)['repaired_as'][:18]}")
    page.sees("Output\naaaaa")
    assert "suspect" not in page.text()


def test_saved_work_is_shown_and_resumed_by_cause(
    page: Page, start_node: Any, tmp_path: Path
) -> None:
    admin, runs = page.server.admin, new_set(page, "runs", 2)
    start_node(page.server)
    limits = {**LIMITS, "gas": 5 * INTERVAL // 2}
    short = tasks.failed(
        admin, program(3), "out_of_gas", set_id=runs, limits=limits, checkpoint_gas=INTERVAL
    )["task_id"]
    trapped = tasks.failed(admin, modules.trapping(), "trap", set_id=runs)["task_id"]
    page.open(f"tasks/{short}")
    page.click("Show the incomplete output")
    page.sees("by checkpoint 2. It is not a result", "dialog")
    output = page.save("Save 8 bytes", tmp_path / f"{short}.incomplete.output").read_bytes()
    assert page.save("Save trace", tmp_path / "incomplete-trace").read_bytes() == output
    page.open(f"sets/{runs}")
    page.click("Resume or raise limits")
    page.sees("out of gas: 1 of 1 task can resume until", "dialog")
    page.choose("Tasks to retry", "out of gas (1)")
    page.fill("Gas limit", 9 * INTERVAL)
    page.confirm("Retry")
    page.sees("1 of 2, 1 failed")
    resumed, untouched = ok(admin.get(f"sets/{runs}/tasks"))["items"]
    assert (resumed["checkpoints"]["resumed_from"], untouched["task_id"]) == (short, trapped)


def test_a_retry_warns_of_saved_work_and_takes_later_stages_along(
    page: Page, start_node: Any
) -> None:
    admin, runs = page.server.admin, new_set(page, "runs", 1)
    limits = {**LIMITS, "gas": 3 * INTERVAL // 2}
    tasks.submit(
        admin, tasks.upload(admin, program(2)), set_id=runs, limits=limits, checkpoint_gas=INTERVAL
    )
    tasks.submit(admin, name="report", after=[runs])
    start_node(page.server)
    page.open(f"sets/{runs}")
    page.click("Run the failed tasks again")
    page.sees("To use the saved work", "dialog")
    page.confirm("Done")
    assert ok(admin.get(f"sets/{runs}?wait=30", timeout=60))["status"] == "failed"
    page.click("Resume or raise limits")
    assert page.field("Also retry the later stages").is_selected()
    page.fill("Gas limit", 9 * INTERVAL)
    page.confirm("Retry")
    page.sees("report\ncompleted", ".graph")
