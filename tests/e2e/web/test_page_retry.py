# SPDX-License-Identifier: Apache-2.0
"""The retry dialog shows the current limits, focuses the one that failed, and keeps the others."""

from collections.abc import Iterator
from typing import Any

import pytest

from harness import modules, tasks
from harness.expect import ok
from harness.node import FakeNode
from harness.programs import Daemon
from harness.tools import axe
from harness.tools.browser import Page, start_browser

pytestmark = pytest.mark.usefixtures("real_node")

TOO_LOW = "This was too low."


@pytest.fixture(scope="module")
def page(server: Daemon) -> Iterator[Page]:
    with start_browser() as driver:
        opened = Page(driver, server)
        opened.sign_in(server.admin_token)
        opened.sees("Newest tasks")
        yield opened
        assert opened.complaints() == []


def open_dialog(page: Page, view: str) -> str:
    """Opens the dialog, and returns the label and the hint of the field that has the focus."""
    page.open(view)
    page.click("Resume or raise limits" if view.startswith("sets") else "Raise limits")
    page.sees("Now:", "dialog")
    return str(page.text("dialog label:focus-within"))


def settings(page: Page, task_id: str) -> Any:
    return ok(page.server.admin.get(f"tasks/{task_id}/settings"))


def new_set(page: Page, size: int) -> str:
    return str(ok(page.server.admin.post("sets", json={"tasks": size}), 201)["set_id"])


@pytest.mark.parametrize("source, limits, focused", [
    (modules.endless(), {"gas": 5000}, "Gas limit\nNow: 5,000."),
    (modules.filling(99), {"output_bytes": 10, "files_bytes": 1 << 20},
     "Output in bytes\nNow: 10 bytes."),
    (modules.writing("a", size=999), {"files_bytes": 100},
     "Files under /out in MiB\nNow: 100 bytes."),
    (modules.command("(drop (memory.grow (i32.const 99))) (call $proc_exit (i32.const 1))",
                     ["proc_exit"]), {"memory_mb": 2}, "Memory in MiB\nNow: 2 MiB."),
], ids=["gas", "output", "files", "memory"])
def test_the_limit_that_failed_has_the_focus_and_an_untouched_dialog_changes_nothing(
    page: Page, source: str, limits: dict[str, int], focused: str
) -> None:
    admin = page.server.admin
    failed = tasks.run(admin, source, limits=limits)["task_id"]
    assert open_dialog(page, f"tasks/{failed}") == f"{focused} {TOO_LOW}"
    assert page.text("dialog").count(TOO_LOW) == 1

    page.confirm("Retry")
    page.until(lambda: failed not in page.driver.current_url, "the page of the retry")
    retry = page.driver.current_url.rpartition("/")[2]
    assert settings(page, retry) == settings(page, failed)
    assert "checkpoints" not in ok(admin.get(f"tasks/{retry}"))


def test_a_timeout_marks_the_time_limit(page: Page, server: Daemon) -> None:
    node = FakeNode(server, "slow")
    lease = node.leased(server.admin, max_retries=0)
    ok(node.result(lease, status="timeout"))
    focused = open_dialog(page, f"tasks/{lease['task_id']}")
    assert focused == f"Time limit in seconds\nNow: 30 s. {TOO_LOW}"
    assert "Gas limit\nNow: unlimited." in page.text("dialog")


def test_the_tasks_of_a_set_keep_their_different_limits(page: Page) -> None:
    admin, runs = page.server.admin, new_set(page, 4)
    tasks.completed(admin, modules.echo(), set_id=runs, limits={"memory_mb": 64})
    failed = [
        tasks.run(admin, source, set_id=runs, limits={"output_bytes": size, **more})["task_id"]
        for source, size, more in [(modules.endless(), 50, {"memory_mb": 8, "gas": 5000}),
                                   (modules.filling(99), 10, {"memory_mb": 16}),
                                   (modules.filling(99), 9, {"memory_mb": 32})]]
    expected = [settings(page, task_id) for task_id in failed]
    focused = open_dialog(page, f"sets/{runs}")
    assert focused == f"Output in bytes\nNow: 9 bytes to 50 bytes. {TOO_LOW}"
    assert "Now: 8 MiB to 32 MiB." in page.text("dialog")
    assert "may differ" not in page.text("dialog")
    assert axe.violations(page) == []

    page.choose("Tasks to retry", "out of gas (1)")
    page.sees(f"Now: 5,000. {TOO_LOW}", "dialog")
    assert page.text("dialog").count(TOO_LOW) == 1

    page.choose("Tasks to retry", "all that did not complete")
    page.fill("Output in bytes", 20)
    page.sees("a lower value", "dialog")
    page.fill("Output in bytes", 100)
    assert "a lower value" not in page.text("dialog")
    page.click("Retry")
    page.sees("3 tasks started over", "dialog")
    page.confirm("Done")
    for each in expected:
        each["limits"]["output_bytes"] = 100
    retries = ok(admin.get(f"sets/{runs}/tasks"))["items"][1:]
    assert [settings(page, retry["task_id"]) for retry in retries] == expected


def test_a_large_set_says_that_only_some_limits_are_shown(page: Page) -> None:
    admin, runs = page.server.admin, new_set(page, 22)
    trap = tasks.body(tasks.upload(admin, modules.trapping()), set_id=runs)
    tasks.batch(admin, tasks.lines(*[trap] * 21))
    tasks.run(admin, modules.endless(), set_id=runs, limits={"gas": 5000})
    assert open_dialog(page, f"sets/{runs}") == f"Gas limit\nNow: 5,000 to unlimited. {TOO_LOW}"
    assert "limits of 20 tasks. Those of the others may differ." in page.text("dialog")
