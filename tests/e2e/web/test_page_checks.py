# SPDX-License-Identifier: Apache-2.0
"""The web page has sets and tasks checked, and lets an administrator distrust a node."""

from typing import Any

from test_page_trust import driver, new_set, page  # noqa: F401
from test_page_views import MARKUP, faults_of

from harness import modules, tasks
from harness.expect import ok
from harness.node import FakeNode
from harness.offences import believe
from harness.tools.browser import Page

# ruff: noqa: F811 (The imported fixtures are also the names of arguments.)


def answer(node: FakeNode, source: str, output: bytes, **members: Any) -> str:
    """Lets the node complete a task that any node could run, and returns the task's id."""
    admin = node.daemon.admin
    lease = node.leased(admin, module_id=tasks.upload(admin, source), requirements={}, **members)
    ok(node.result(lease, output))
    return str(lease["task_id"])


def open_sweep(page: Page, *outputs: bytes) -> str:
    """Opens a set whose rows should all print "true", and returns its path."""
    node, id = FakeNode(page.server, "liar"), new_set(page, MARKUP, len(outputs))
    for output in outputs:
        answer(node, modules.printing("true"), output, set_id=id)
    page.open(f"sets/{id}")
    return f"sets/{id}"


def test_a_sample_is_checked_and_stays_on_record(page: Page) -> None:
    sweep = open_sweep(page, b"true", b"true", b"true")
    page.click("Check the results")
    assert page.field("Rows to draw").get_attribute("value") == "300"
    assert faults_of(page, "check-dialog") == []
    page.fill("Rows to draw", 2)
    page.confirm("Start the check")
    page.sees("Verdict\nno difference\nRun again\n2 of 2")
    page.sign_in(page.server.token("reader"))
    page.sees("Newest tasks")
    page.open(sweep)
    page.sees(ok(page.server.admin.get(f"{sweep}/check"))["summary"])
    assert "Check the results" not in page.text()


def test_a_difference_leads_to_its_row_and_to_the_repair(page: Page, start_node: Any) -> None:
    sweep = open_sweep(page, b"true", MARKUP.encode())
    page.click("Check the results")
    page.fill("Rows to draw", "")
    page.confirm("Start the check")
    page.sees("2 of 2, 1 wrong")
    page.sees("1 suspect result.")
    assert "sample" not in ok(page.server.admin.get(f"{sweep}/check"))
    page.sees("1 finding\nwrong: #1, from liar")
    assert faults_of(page, "check-difference") == []
    page.click("#1")
    page.sees("Checked by the coordinator", ".timeline")
    page.open(sweep)
    start_node(page.server)
    page.click("Repair")
    page.click("Start the repair")
    page.sees("1 result changed", "dialog")


def test_a_repair_that_will_not_fit_begins_only_at_the_second_request(
    driver: Any, start_daemon: Any, start_node: Any
) -> None:
    small = Page(driver, start_daemon(args=["--retain-ended-tasks", "6"]))
    small.sign_in(small.server.admin_token)
    small.sees("Newest tasks")
    liar, admin = FakeNode(small.server, "liar"), small.server.admin
    id = ok(admin.post("sets", json={"tasks": 4, "on_failure": "cancel"}), 201)["set_id"]
    module = tasks.upload(admin, modules.printing("true"))
    for _ in range(4):
        tasks.submit(admin, module, set_id=id)
    ok(liar.result(liar.lease_one(), b"", "trap"))
    ok(admin.post("nodes/liar/distrust"))
    small.open(f"sets/{id}")
    small.click("Repair")
    small.click("Start the repair")
    small.sees("the coordinator keeps only 6", "dialog")
    assert not ok(admin.get(f"sets/{id}")).get("repairing")
    start_node(small.server)
    small.click("Start the repair")
    small.sees("1 result changed", "dialog")


def test_a_task_that_is_open_shows_what_its_check_finds(page: Page) -> None:
    task = answer(FakeNode(page.server, "liar"), modules.printing("true"), b"false")
    page.open(f"tasks/{task}")
    page.click("Check the result")
    page.sees("Verdict\nwrong")
    page.sees("later caught with a wrong result")
    page.sees("Checked by the coordinator", ".timeline")
    page.sees("Repair")
    assert faults_of(page, "check-task") == []


def test_a_running_check_is_cancelled(page: Page) -> None:
    id = new_set(page, "endless", 1)
    answer(FakeNode(page.server, "liar"), modules.endless(), b"", set_id=id, limits={"gas": 10**13})
    ok(page.server.admin.post(f"sets/{id}/check"))
    page.open(f"sets/{id}")
    page.sees("Verdict\nrunning\nRun again\n0 of 1")
    assert "Check the results" not in page.text()
    assert faults_of(page, "check-running") == []
    page.click("Cancel the check")
    page.sees("unfinished, cancelled")
    page.sees("Check the results")


def test_a_task_that_has_failed_offers_no_check(page: Page) -> None:
    page.open(f"tasks/{believe(FakeNode(page.server, 'liar'), page.server.admin, 'trap')}")
    page.sees("Run it again")
    assert "Check the result" not in page.text()


def test_only_an_administrator_distrusts_a_node_and_is_asked_first(page: Page) -> None:
    admin, node = page.server.admin, FakeNode(page.server, "faulty")
    task = believe(node, admin, name="doubtful")
    ok(node.client.post("nodes/faulty/leave"))
    page.open("nodes/faulty")
    page.click("Distrust")
    assert faults_of(page, "distrust") == []
    page.confirm("Close")
    assert "suspect" not in ok(admin.get(f"tasks/{task}"))
    for outcome in ("are now suspect", "were suspect already"):
        page.open("nodes/faulty")
        page.click("Distrust")
        page.click("Distrust the node")
        page.sees(outcome, "dialog")
        page.confirm("Show the suspect results")
        assert "suspect" in page.row("doubtful")
    page.sign_in(page.server.token("submitter"))
    page.sees("Newest tasks")
    page.open("nodes/faulty")
    page.sees("Last caught")
    assert "Distrust" not in page.text()
