# SPDX-License-Identifier: Apache-2.0
"""What an operator does on the web page, from the first sign-in on."""

from contextlib import contextmanager

import pytest
from selenium.webdriver import ActionChains, Keys

from harness import modules, tasks
from harness.authority import carrying, fingerprint_of, with_auto_tls
from harness.expect import ok, problem, status
from harness.node import CAPABILITIES, FakeNode, registration
from harness.tlog import witnessed
from harness.tlog.witness import Witness, answers
from harness.tools.browser import Page, start_browser


@pytest.fixture(scope="module")
def driver():
    with start_browser() as browser:
        yield browser


@pytest.fixture
def enter(driver, server):
    """Signs in to a server with a link. The browser's console must show no errors."""
    def sign_in(daemon):
        opened = Page(driver, daemon)
        opened.visit(daemon.url + ok(daemon.admin.post("sign-ins", json={}))["path"])
        opened.sees("Newest tasks")
        return opened
    yield sign_in
    assert Page(driver, server).complaints() == []


@pytest.fixture
def page(enter, server):
    return enter(server)


@contextmanager
def new_tab(page):
    """Switches to the tab that the page has opened, and closes it afterwards."""
    first = page.driver.current_window_handle
    [opened] = page.until(lambda: set(page.driver.window_handles) - {first}, "a new tab")
    page.driver.switch_to.window(opened)
    try:
        yield
    finally:
        page.driver.close()
        page.driver.switch_to.window(first)


def token_of(page):
    return page.driver.execute_script("return sessionStorage.getItem('vcp.token')")


def test_a_link_signs_in_once_and_signing_out_revokes_its_token(driver, server):
    page = Page(driver, server)
    link = server.url + ok(server.admin.post("sign-ins", json={}))["path"]
    page.visit(link)
    page.sees("Newest tasks")
    assert driver.current_url == f"{server.url}/#/"
    session = server.client(token_of(page))
    ok(session.get("whoami"))
    page.click("Sign out")
    page.until(lambda: session.get("whoami").status == 401, "the end of the token")
    driver.get(link)
    page.sees("used", "main [role=alert]")


def test_an_empty_mesh_runs_the_example_in_a_tab_that_has_no_token(enter, start_daemon):
    daemon = start_daemon()
    page = enter(daemon)
    page.sees("Add a machine")
    page.click("Run an example")
    page.sees("Waiting for")
    page.click("Add a browser tab")
    with new_tab(page):
        page.sees("Start")
        assert token_of(page) is None
        assert page.driver.execute_script("return opener") is None
        page.click("Start")
        page.until(lambda: ok(daemon.admin.get("cluster/stats"))["completed_tasks"], "the result")
    page.click("Done")
    page.sees("[9592]")


def test_a_task_that_reserves_room_says_where(enter, start_daemon):
    daemon = start_daemon(args=["--gang-patience-ms", 0])
    node = FakeNode(daemon, "small", slots=4, capabilities={**CAPABILITIES, "memory_gb": 1})
    _, large, _ = (tasks.submit(daemon.admin, limits={"memory_mb": mb}) for mb in (500, 900, 300))
    assert len(node.lease(4)) == 1
    page = enter(daemon)
    assert "2 tasks" in page.row("reserved nodes")
    page.open(f"tasks/{large['task_id']}")
    page.sees("900 MiB on small,")


def test_only_a_tab_that_was_opened_from_a_link_is_signed_in(page, server):
    link = page.find("//a[.='Owners']", "a link")
    ActionChains(page.driver).key_down(Keys.CONTROL).click(link).key_up(Keys.CONTROL).perform()
    with new_tab(page):
        page.sees("Storage")
        page.visit(f"{server.url}/#/owners")
        page.sees("Sign in")
        assert token_of(page) is None


def test_a_machine_is_invited_and_removed(page, server):
    page.open("invitations")
    page.click("Add a machine")
    page.fill("Whom it is for", "the lab")
    page.click("Invite")
    page.sees("No other machine can reach", "dialog")
    secret = page.copyable("Link").removeprefix(f"{server.url}/join#")
    assert secret in page.copyable("Command")
    assert server.url in page.copyable("Command")
    page.click("Done")
    ok(server.anonymous.post("invitations/redeem", json=registration("lab", secret=secret)), 201)
    page.sees("used up 1 of 1")
    page.click("Revoke the lab")
    page.confirm("Revoke the invitation")
    page.sees("There are no invitations")

    page.open("nodes/lab")
    page.click("Remove")
    page.confirm("Close")
    ok(server.admin.get("nodes/lab"))
    page.click("Remove")
    page.confirm("Remove the node")
    problem(server.admin.get("nodes/lab"), 404)


def test_a_token_is_created_and_revoked(page, enter, server, node):
    page.open("tokens")
    assert node.node_id not in page.text()
    page.click("Create a token")
    page.fill("Name", "nightly")
    page.fill("Owner", "not a name")
    page.choose("Valid for", "7 days")
    page.click("Create")
    page.sees("/owner", "dialog")
    page.fill("Owner", "research")
    page.click("Create")
    client = server.client(page.copyable("Token"))
    assert ok(client.get("whoami"))["expires_at"]
    page.click("Done")
    # The token must outlive the sign-in during which it was made.
    status(server.client(token_of(page)).post("sign-out"), 204)
    ok(client.get("whoami"))
    enter(server).open("tokens")
    assert "submitter research" in page.row("nightly")
    page.click("Revoke nightly")
    page.confirm("Revoke the token")
    problem(client.get("whoami"), 401)


def test_a_token_for_ephemeral_nodes_is_created(server, enter):
    page = enter(server)
    page.open("tokens")
    page.click("Create a token")
    page.choose("Role", "join: also nodes that come and go, such as batch jobs")
    page.click("Create")
    body = registration("job", ephemeral=True, leaving=True)
    assert ok(server.client(page.copyable("Token")).post("nodes", json=body), 201)["ephemeral"]


def test_a_token_carries_the_fingerprint_of_the_authority(driver, enter, make_daemon):
    daemon = with_auto_tls(make_daemon).start()
    driver.execute_cdp_cmd("Security.setIgnoreCertificateErrors", {"ignore": True})
    page = enter(daemon)
    page.open("tokens")
    page.click("Create a token")
    page.click("Create")
    token = page.copyable("Token")
    assert token == carrying(fingerprint_of(daemon), "_".join(token.split("_")[2:-1]))
    variables = {"VCP_SERVER": daemon.url, "VCP_TOKEN": token}
    assert daemon.programs.run("vcp", "tasks", "list", env=variables).returncode == 0
    page.click("Done")


def test_a_program_is_published_and_deleted(page, client, wat):
    page.open("programs")
    page.click("Upload a program")
    page.fill("Module", wat(modules.calculator()))
    page.fill("Name", "calculator")
    page.field("Publish it").click()
    page.confirm("Upload")
    assert ok(client.get("modules/calculator"))["published"]
    page.click("calculator")
    page.click("Run it")
    page.sees("Numbers, separated by commas")
    page.open("programs")
    page.click("Delete calculator")
    page.confirm("Delete the program")
    problem(client.get("modules/calculator"), 404)


def test_all_matching_tasks_are_cancelled_and_deleted_and_no_others(page, server, client):
    module = tasks.upload(client, modules.echo())
    tasks.batch(client, tasks.lines(*[tasks.parked(module, name="a mistake")] * 230))
    ended = tasks.park(client)["task_id"]
    ok(client.post(f"tasks/{ended}/cancel"))
    others = [tasks.park(client), tasks.park(server.admin, name="a mistake")]
    page.open(f"tasks?name_contains=mistake&owner={others[0]['owner']}")
    for verb, outcome in [("Cancel", "Cancelled 230 matching tasks."),
                          ("Delete", "Deleted 230 tasks.")]:
        page.click(f"{verb} all matching")
        page.click(f"{verb} the tasks")
        page.sees(outcome, "dialog")
        page.click("Done")
    page.sees("Nothing matches.")
    ok(client.get(f"tasks/{ended}"))
    for task in others:
        assert ok(server.admin.get(f"tasks/{task['task_id']}"))["status"] == "pending"


def test_a_link_works_while_a_filter_is_being_typed(page, client):
    task = tasks.park(client, name="wanted")["task_id"]
    page.open("tasks")
    page.field("Name").send_keys("want")
    link = page.find("//a[.='wanted']", "the link")
    ActionChains(page.driver).click_and_hold(link).pause(0.3).release().perform()
    page.sees(task)


def test_an_open_task_says_when_it_was_deleted_elsewhere(page, client):
    task = tasks.park(client)["task_id"]
    ok(client.post(f"tasks/{task}/cancel"))
    page.open(f"tasks/{task}")
    page.sees("Why it was cancelled")
    status(client.delete(f"tasks/{task}"), 204)
    page.sees("Not found")


def test_selected_dead_letters_are_retried_and_deleted(page, client, node):
    for name in ["first", "second"]:
        ok(node.result(node.leased(client, name=name), status="trap"))
    page.open("dead")
    for rows, verb, count, outcome in [("first", "Retry", "1 task", "Retried 1 task."),
                                       ("all rows", "Delete", "2 tasks", "Deleted 2 tasks.")]:
        page.find(f"//input[@aria-label='Select {rows}']", rows).click()
        page.click(verb)
        page.click(f"{verb} {count}")
        page.sees(outcome, "dialog")
        page.click("Done")
    page.sees("No task has failed.")
    assert [task["name"] for task in ok(client.get("tasks"))["items"]] == ["first"]


def test_a_selection_counts_only_the_rows_that_it_can_change(page, client):
    group = ok(client.post("sets", json={"tasks": 1}), 201)["set_id"]
    member = tasks.park(client, name="mixed", set_id=group)["task_id"]
    tasks.park(client, name="mixed")
    page.open("tasks?name_contains=mixed")
    page.click("Cancel all matching")
    page.sees("Later stages", "dialog")
    page.confirm("Close")
    page.find("//input[@aria-label='Select all rows']", "the box").click()
    page.find("//button[.='Delete'][@disabled]", "a disabled button")
    ok(client.post(f"tasks/{member}/cancel"))
    page.sees("cancelled", "tbody")
    for verb, warning, skipped in [("Cancel", "Later stages", "cancelled"),
                                   ("Retry", "outside its set", "pending")]:
        page.click(verb)
        for text in [warning, f"This skips 1 task ({skipped}).", f"{verb} 1 task"]:
            page.sees(text, "dialog")
        page.confirm("Close")
    page.click("Delete")
    page.click("Delete 1 task")
    page.sees("Deleted 0 tasks.\nmixed #0: ", "dialog")


def test_a_program_is_named_after_its_file_and_published_later(page, client, tmp_path):
    (tmp_path / "greet.wat").write_text(modules.arguments())
    page.open("programs")
    page.click("Upload a program")
    page.fill("Module", tmp_path / "greet.wat")
    page.confirm("Upload")
    page.click("greet")
    page.click("Name or publish it")
    page.fill("Name", "welcome")
    page.field("Replace its old name").click()
    page.confirm("Apply")
    page.sees("welcome", "h1")
    problem(client.get("modules/welcome"), 404)
    page.click("Name or publish it")
    page.field("Publish it").click()
    page.confirm("Apply")
    assert ok(client.get("modules/welcome"))["published"]


def test_a_webhook_is_added_and_its_deliveries_are_inspected(enter, start_daemon):
    daemon = start_daemon(args=["--webhook-hosts=127.0.0.1", "--webhook-retry-ms=600000"])
    page = enter(daemon)
    page.open("webhooks")
    page.click("Add a webhook")
    page.fill("URL", f"{daemon.url}/no-receiver")
    page.fill("Name", "shop")
    page.field("set.failed").click()
    page.click("Add")
    assert page.copyable("Secret").startswith("whsec_")
    page.click("Done")
    page.click("shop")
    page.sees("Events\nset.failed")
    page.click("Send a test event")
    page.sees("404", "tbody")
    page.sees("failing")
    page.click("Inspect")
    assert '"type": "webhook.ping"' in page.copyable("Payload")
    page.confirm("Send it again")
    page.sees("pending 2")
    page.click("Replay")
    page.click("Send them again")
    page.sees("Sending 1 event again", "dialog")
    page.click("Done")
    page.click("Change URL")
    page.fill("URL", f"{daemon.url}/moved")
    page.confirm("Save")
    page.sees(f"{daemon.url}/moved")
    page.click("Rotate secret")
    page.click("Make a new secret")
    assert page.copyable("Secret").startswith("whsec_")
    page.click("Done")
    page.sees("Old secret expires")
    page.click("Delete")
    page.confirm("Delete the webhook")
    page.sees("There are no webhooks")


def test_the_leader_the_log_and_an_alarm_of_a_witness_are_shown(enter, start_daemon):
    good, ahead = Witness("good.test"), Witness("ahead.test", answers(409, "1000\n"))
    try:
        daemon = start_daemon(args=witnessed.witness_args(good.setting, ahead.setting))
        witnessed.witnessed_receipt(daemon, witnessed.complete(daemon, 2), good.key)
        page = enter(daemon)
        page.sees("an alarm")
        page.click("an alarm")
        page.sees(f"Leader\n{daemon.url}")
        page.sees("good.test cosigning 2 of 2")
        page.sees("ahead.test alarm 0 of 2")
        page.sees(daemon.anonymous.get("/log/key").body.decode().strip())
    finally:
        good.end()
        ahead.end()


def test_the_overview_leads_to_exactly_the_tasks_that_no_node_can_run(enter, start_daemon):
    daemon = start_daemon(args=["--heartbeat-interval-ms", 60_000, "--lease-ttl-ms", 180_000])
    ok(daemon.admin.post("nodes", json=registration("idle"),
                         headers={"User-Agent": "ambient-vcp/9.8.7"}), 201)
    for name in ("stuck-1", "stuck-2"):
        tasks.park(daemon.admin, name=name)
    spared = tasks.submit(daemon.admin, name="runnable")["task_id"]
    page = enter(daemon)
    page.sees("their turn")
    page.find("//tr[contains(., 'a node that can run them')]//a[. = '2 tasks']", "the link").click()
    page.sees("Cancel all matching")
    shown = page.text()
    assert "stuck-1" in shown and "stuck-2" in shown
    assert "runnable" not in shown and "Delete all matching" not in shown
    page.click("Cancel all matching")
    page.sees("2 unfinished tasks match", "dialog[open]")
    page.click("Cancel the tasks")
    page.sees("Cancelled 2 matching tasks", "dialog[open]")
    page.confirm("Done")
    assert [task["task_id"] for task in daemon.admin.items("tasks?status=pending")] == [spared]
    page.open("nodes")
    page.sees("9.8.7")
