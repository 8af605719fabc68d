# SPDX-License-Identifier: Apache-2.0
"""What the web page shows of caught nodes, suspect results, and tasks that lack a node."""

from collections.abc import Iterator
from typing import Any

import pytest

from harness.expect import ok
from harness.node import FakeNode
from harness.offences import QUORUM, believe, catch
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
