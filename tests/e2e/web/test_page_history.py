# SPDX-License-Identifier: Apache-2.0
"""The web page tells what happened, and goes on doing so under a reader, a proxy or an outage."""

import signal

import pytest

from harness import modules, tasks
from harness.expect import ok, status
from harness.fakes.subpath import subpath_proxy
from harness.node import FakeNode
from harness.tools import axe
from harness.tools.browser import Page, start_browser
from harness.wait import eventually

SELECT = """
    const [where, text] = arguments;
    const texts = document.createTreeWalker(document.querySelector(where), NodeFilter.SHOW_TEXT);
    while (!texts.nextNode().data.includes(text));
    const [node, start] = [texts.currentNode, texts.currentNode.data.indexOf(text)];
    getSelection().setBaseAndExtent(node, start, node, start + text.length);"""


@pytest.fixture(scope="module")
def driver():
    with start_browser() as browser:
        yield browser


def enter(driver, server, client, url=None):
    page = Page(driver, server)
    page.visit((url or server.url) + ok(client.post("sign-ins", json={}))["path"])
    page.sees("Newest tasks")
    return page


@pytest.fixture
def page(driver, server, client):
    """The page, signed in as `client`. The browser's console must show no errors."""
    opened = enter(driver, server, client)
    yield opened
    assert opened.complaints() == []


def selected(page):
    return page.driver.execute_script("return getSelection().toString()")


def send_log(node, lease, text, start=0):
    """Sends a part of a log as soon as the page follows it."""
    path = f"nodes/{node.node_id}/logs"
    eventually(lambda: ok(node.client.post(path, json={"parts": []}))["followed"], "a follower")
    part = {"task_id": lease["task_id"], "epoch": lease["epoch"], "from": start,
            "size": len(text), "text": text}
    ok(node.client.post(path, json={"parts": [part]}))


def test_a_frozen_coordinator_is_not_called_live(driver, start_daemon):
    daemon = start_daemon()
    page = enter(driver, daemon, daemon.admin)
    page.sees("Live", "#live")
    daemon.signal(signal.SIGSTOP)
    try:
        page.sees("Not connected", "#live", timeout=40)
        page.sees("may be out of date", "#trouble")
    finally:
        daemon.signal(signal.SIGCONT)
    page.sees("Live", "#live")
    page.until(lambda: page.text("#trouble") == "", "the end of the warning")


def test_the_pages_work_under_the_subpath_of_a_proxy(driver, server):
    task = tasks.park(server.admin)["task_id"]
    with subpath_proxy(server.port, "/a/mesh") as (url, strays):
        page = enter(driver, server, server.admin, url)
        page.sees("Live", "#live")
        page.open("coordinator")
        page.sees("accepts work")
        page.open("nodes")
        page.click("Add a machine")
        page.click("Invite")
        assert url in page.copyable("Command")
        page.click("Done")
        # A mesh under another path of the same host must not get this one's token.
        assert driver.execute_script("return Object.keys(sessionStorage)") == ["vcp.token/a/mesh"]
        page.click("API")
        page.sees(f"URL={url}\n")
        assert strays == []
        driver.get(f"{url}#/tasks/{task}")
        page.sees("Waiting for")
        assert driver.current_url == f"{url}/#/tasks/{task}"
        driver.get(f"{url}/web/docs.html")
        page.sees("WhoAmI")
        driver.get("about:blank")
    driver.get_log("browser")  # Before it gained its slash, the page asked for files in vain.


def test_the_api_description_names_the_subpath_of_the_url(start_daemon):
    daemon = start_daemon(args=["--url=https://example.org/mesh/"])
    assert ok(daemon.anonymous.get("/openapi.json"))["servers"] == [{"url": "/mesh"}, {"url": "/"}]


def test_a_selection_in_a_log_outlasts_new_lines_and_the_end_of_the_task(page, client, node):
    lease = node.leased(client)
    page.open(f"tasks/{lease['task_id']}")
    first, second = "one needle two\n", "\x1b[31mred\x1b[0m three\n"
    send_log(node, lease, first)
    page.sees("needle")
    page.driver.execute_script(SELECT, ".terminal", "needle")
    send_log(node, lease, second, len(first))
    page.sees("red three")
    assert selected(page) == "needle"
    ok(node.result(lease, b"out", log=first + second))
    page.sees("Save the log")
    assert selected(page) == "needle"


def test_a_redraw_keeps_selection_focus_details_and_scroll_position(page):
    kept = page.driver.execute_async_script("""
        const [done] = arguments;
        import("/web/dom.js").then(({make, show, textBlock}) => {
          const root = document.querySelector("main").appendChild(make("div"));
          const draw = (isLater) => show(root, isLater, () => [
            isLater && make("a", {href: "#/new"}, "new"), make("p", {}, "a word"),
            make("a", {href: "#/old"}, "old"),
            make("details", {}, make("summary", {}, "More"),
                 textBlock("Text", "x\\n".repeat(99)))]);
          const find = (selector) => root.querySelector(selector);
          draw(false);
          find("details").open = true;
          find("pre").scrollTop = 100;
          find("a").focus();
          getSelection().setBaseAndExtent(find("p").firstChild, 6, find("p").firstChild, 2);
          draw(true);
          done([getSelection().toString(), getSelection().anchorOffset,
                document.activeElement.textContent, find("details").open, find("pre").scrollTop]);
        });""")
    assert kept == ["word", 6, "old", True, 100]


def test_a_paused_node_is_not_counted_as_online(driver, start_daemon):
    daemon = start_daemon(args=["--heartbeat-interval-ms=3600000"])
    node = FakeNode(daemon, "laptop")
    ok(node.heartbeat(paused="on battery"))
    page = enter(driver, daemon, daemon.admin)
    page.sees("0\nof 1 node online, 1 paused")
    page.sees("Add a node")
    ok(node.heartbeat())
    page.sees("1\nof 1 node online\n")


def test_actions_on_all_matching_tasks_count_them_first(page, client):
    for name in ["mine", "mine", "other"]:
        tasks.park(client, name=name)
    page.open("tasks?name_contains=mine")
    page.click("Cancel all matching")
    page.sees("2 unfinished tasks match.", "dialog")
    later = tasks.park(client, name="mine")["task_id"]
    page.click("Cancel the tasks")
    page.sees("Cancelled 2 matching tasks.", "dialog")
    assert ok(client.get(f"tasks/{later}"))["status"] == "pending"
    page.click("Done")
    page.click("Delete all matching")
    page.sees("2 ended tasks match.", "dialog")


def test_a_retried_stage_takes_the_place_of_its_first_try(page, client, node):
    split = node.leased(client, name="split")
    ok(node.result(split))
    fit = node.leased(client, name="fit", after=[split["task_id"]])
    tasks.park(client, name="report", after=[fit["task_id"]])
    ok(node.result(fit, status="trap"))
    ok(client.post(f"tasks/{fit['task_id']}/retry/dependents"))
    for stage in [split, fit]:
        page.open(f"tasks/{stage['task_id']}")
        names = page.driver.find_elements("css selector", ".graph a")
        assert [each.text for each in names] == ["split", "fit", "report"]
        assert page.count(".graph .failed, .graph .cancelled") == 0
    page.sees("Run again as")


def test_a_list_shows_what_a_task_runs_and_an_id_that_the_search_takes(page, client):
    source = modules.unlabelled().encode()
    module = ok(client.send("POST", "modules?file_name=fit.wat", "text/wat", source), 201)
    task = tasks.park(client, module["module_id"], argv=["--title", "two words"])["task_id"]
    tasks.park(client)
    page.open("tasks")
    row = page.row("fit.wat")
    assert row.startswith("fit.wat --title 'two words' pending")
    shown = row.split()[-1]
    page.fill("Name", f"{shown}\n")
    page.until(lambda: page.count("tbody tr") == 1, "the one task")
    assert page.row("fit.wat").endswith(shown)
    page.fill("Open by id", f" {shown} \n")
    page.sees(task)
    page.open("tasks")
    page.fill("Open by id", f"{module['module_id'][7:17]}\n")
    page.sees("fit.wat", "h1")


def test_the_timeline_has_each_attempt_of_a_cancelled_task_with_its_log(page, client, node):
    first = node.leased(client, max_retries=1)
    ok(node.result(first, status="node_error", log="first try\n"))
    second = node.lease_one()
    page.open(f"tasks/{first['task_id']}")
    send_log(node, second, "second try\n")
    page.sees("second try")
    status(client.post(f"tasks/{first['task_id']}/cancel"), 200)
    page.sees(" in all", ".timeline")
    entries = [each.text for each in page.driver.find_elements("css selector", ".timeline > li")]
    assert [each.split("\n")[0] for each in entries] == [
        "Submitted", f"Attempt 1 on {node.node_id}", f"Attempt 2 on {node.node_id}", "Cancelled"]
    assert "node error" in entries[1] and "cancelled" in entries[2]
    page.driver.refresh()
    page.sees("second try")
    page.find("//summary[contains(., 'attempt 1')]", "the first log").click()
    page.sees("first try", ".timeline")
    assert axe.violations(page) == []
