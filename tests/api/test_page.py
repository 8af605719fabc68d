# SPDX-License-Identifier: Apache-2.0
"""The page for people, in a real browser."""

import pytest

from harness import modules, tasks
from harness.browser import Page, start_browser
from harness.expect import ok, problem, status
from harness.models import Job, model
from harness.node import FakeNode

HOSTILE = '<img src=x onerror="document.title=1"><b>bold</b>'


@pytest.fixture(scope="module")
def driver():
    browser = start_browser()
    yield browser
    browser.quit()


@pytest.fixture
def page(driver, server, real_node):
    """The page as the administrator has it, about which the browser has nothing to complain."""
    del real_node
    opened = Page(driver, server)
    opened.sign_in(server.admin_token)
    opened.sees("Newest tasks")
    yield opened
    assert opened.complaints() == []


def test_programs_find_at_the_root_what_they_always_found(server):
    for accept in ["*/*", "application/json", ""]:
        for method in ["GET", "POST"]:
            problem(server.anonymous.request(method, "/", headers={"Accept": accept}), 404)


def test_browsers_get_a_page_that_loads_and_runs_nothing_from_elsewhere(server):
    answer = status(server.anonymous.get("/", headers={"Accept": "text/html,*/*;q=0.8"}), 200)
    assert answer.media_type == "text/html"
    policy = answer.header("Content-Security-Policy")
    assert "default-src 'none'" in policy and "unsafe" not in policy


def test_a_wrong_token_is_refused_and_another_one_may_be_tried(page, server):
    page.sign_in("wrong")
    page.sees("invalid or expired")
    page.fill("Token", server.admin_token)
    page.click("Sign in")
    page.sees("Newest tasks")


def test_a_token_of_a_refused_role_opens_no_view(page, server):
    page.sign_in(server.token("join"))
    page.sees("shows nothing here")
    # Listeners run in the order of their registration, so the page's own has run before this one.
    heading = page.driver.execute_async_script("""
        const [done] = arguments;
        addEventListener("hashchange", () => done(document.querySelector("h1").textContent));
        location.hash = "#/nodes";""")
    assert heading == "Sign in"


def test_a_program_from_a_file_runs_and_is_watched_to_its_end(page, wat):
    page.click("Run a program")
    page.fill("or upload one", wat(modules.calculator()))
    page.choose("Function", "add (i32, i32) -> i32")
    page.fill("Arguments", "2, 40")
    page.click("Run it")
    page.sees("completed")
    page.sees("[42]")


def test_what_is_wrong_with_a_submission_is_told_with_its_field(page, server):
    module = tasks.upload(server.admin, modules.calculator())
    page.open("submit")
    option = page.field("Program").find_element("css selector", f"option[value='{module}']")
    option.click()
    page.fill("Arguments", "2")
    page.click("Run it")
    page.sees("/args")


def test_the_browser_checks_a_receipt(page, server):
    task = tasks.completed(server.admin, modules.printing("checked"))
    page.open(f"tasks/{task['task_id']}")
    page.click("Verify it in this browser")
    page.sees("✓ The receipt matches the output shown here")
    page.sees("✓ It is entry")
    page.sees("✓ The log’s checkpoint is signed")


def test_a_new_task_shows_by_itself_and_can_be_cancelled(page, server):
    page.open("tasks?status=pending")
    task = tasks.park(server.admin)
    page.sees(task["task_id"][-8:])
    page.click(f"…{task['task_id'][-8:]}")
    page.sees("Waiting for")
    page.click("Cancel it")
    page.sees("cancelled")


def test_a_log_shows_as_it_grows_and_stays_text(page, server):
    module = tasks.upload(server.admin, modules.slow_log(HOSTILE, " the end"))
    task = tasks.submit(server.admin, module)
    page.open(f"tasks/{task['task_id']}")
    page.sees(HOSTILE)
    assert "the end" not in page.text()
    page.sees("the end", timeout=100)  # the program works for long on a slow machine
    assert page.count("main b, main img") == 0


def test_a_task_that_has_ended_runs_again(page, server):
    task = tasks.completed(server.admin, modules.echo(), input="YWdhaW4=")
    page.open(f"tasks/{task['task_id']}")
    page.click("Run it again")
    page.sees("again")
    assert task["task_id"] not in page.text()


def test_what_users_name_stays_text(page, server, names):
    hostile = FakeNode(server, names("node"), region="<b>here</b>", labels={HOSTILE[:64]: HOSTILE})
    task = tasks.completed(server.admin, modules.echo(), inputs=HOSTILE)
    page.open(f"tasks/{task['task_id']}")
    page.sees("<b>bold</b>")
    page.open(f"nodes/{hostile.node_id}")
    page.sees("<b>here</b>")
    page.sees(HOSTILE)
    assert page.count("main b, main img") == 0


def test_an_administrator_drains_a_node(page, server, names):
    node = FakeNode(server, names("node"))
    page.open(f"nodes/{node.node_id}")
    page.click(f"Drain {node.node_id}")
    page.sees("draining")
    assert ok(server.admin.get(f"nodes/{node.node_id}"))["status"] == "draining"


def test_a_reader_is_offered_nothing_that_it_may_not_do(page, server):
    task = tasks.park(server.admin)
    page.sign_in(server.token("reader"))
    page.sees("Newest tasks")
    page.open(f"tasks/{task['task_id']}")
    page.sees("Waiting for")
    page.open("nodes")
    page.sees("agent-1")
    assert page.count("main button") == 0


def test_a_job_shows_its_rounds(page, server):
    job = Job(server.admin, model(w=[1.0]), name=HOSTILE, min_clients=1)
    ok(server.admin.send("POST", f"{job.path}/rounds/1/updates?client_id=a&num_samples=1",
                         "application/vnd.safetensors", model(w=[2.0])), 202)
    page.open("learning")
    page.click(HOSTILE)
    page.sees("2 of 3")
    page.sees("round 1")


def test_a_set_shows_how_far_it_is_and_what_failed(page, server, names):
    node = FakeNode(server, names("node"))
    terms = {"name": "learning rates", "tasks": 2}
    of = ok(server.admin.post("sets", json=terms), 201)["set_id"]
    for alpha in ("0.1", "0.2"):
        node.submit(server.admin, set_id=of, parameters={"alpha": alpha})
    ok(node.result(node.lease_one(), b"", "trap"))
    page.open("sets")
    page.sees("1 of 2")
    page.click("learning rates")
    page.sees("alpha=0.1")
    page.sees("alpha=0.2")
    page.open(f"sets/{of}?status=failed")
    page.sees("alpha=0.1")
    assert "alpha=0.2" not in page.text()
    page.click("Cancel")
    page.sees("Run the failed tasks again")


@pytest.mark.parametrize("view", ["", "tasks", "nodes", "submit", "learning", "task", "sets"])
def test_every_view_fits_a_telephone(page, server, view):
    if view == "task":
        view = f"tasks/{tasks.completed(server.admin, modules.filling(1000))['task_id']}"
    page.narrow()
    try:
        page.open(view)
        page.sees("\n")
        assert page.overflow() <= 0
    finally:
        page.widen()


# --- /docs ----------------------------------------------------------------------------------------

@pytest.fixture
def reference(driver, server):
    opened = Page(driver, server)
    driver.get(f"{server.url}/docs")
    opened.sees("WhoAmI")
    yield opened
    assert opened.complaints() == []


def test_the_reference_is_searched(reference):
    reference.driver.find_element("id", "search").send_keys("drain")
    reference.sees("found", "#found")
    assert "/api/v1/nodes/{id}/drain" in reference.text()
    assert "/api/v1/modules/{id}/content" not in reference.text()
