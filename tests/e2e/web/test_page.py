# SPDX-License-Identifier: Apache-2.0
"""The web interface, in a real browser."""

import json
import pathlib

import pytest

from harness import modules, tasks
from harness.expect import ok, problem, status
from harness.models import Job, model
from harness.node import FakeNode
from harness.runs import completed_run
from harness.stretches.program import INTERVAL, LIMITS, program
from harness.tlog import witnessed
from harness.tlog.witness import Witness
from harness.tools.browser import Page, start_browser

VECTORS = pathlib.Path(__file__).parents[2] / "lib/tlog/vectors"
HOSTILE = '<img src=x onerror="document.title=1"><b>bold</b>'


@pytest.fixture(scope="module")
def driver():
    browser = start_browser()
    yield browser
    browser.quit()


@pytest.fixture
def page(driver, server, real_node):
    """The page, signed in as the administrator. The browser's console must show no errors."""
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
    page.sees("cannot use this page")
    # Listeners run in the order of their registration, so the page's own has run before this one.
    heading = page.driver.execute_async_script("""
        const [done] = arguments;
        addEventListener("hashchange", () => done(document.querySelector("h1").textContent));
        location.hash = "#/nodes";""")
    assert heading == "Sign in"


def test_a_program_from_a_file_runs_and_is_watched_to_its_end(page, wat):
    page.click("Run a program")
    page.fill("Files", wat(modules.calculator()))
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
    page.sees("? The key comes from this server")
    page.sees("Weakest link: unchecked")
    assert "program" in line_of(page, "? Not compared")


def line_of(page, start):
    return next(line for line in page.text().splitlines() if line.startswith(start))


def verify(page, task_id):
    page.open(f"tasks/{task_id}")
    page.sees(task_id)
    page.click("Verify it in this browser")


def test_the_browser_passes_the_shared_vectors(page):
    script = (VECTORS / "run.js").read_text() + "runVectors(arguments[0]).then(arguments[1]);"
    vectors = (VECTORS / "receipts.json").read_text()
    found = page.driver.execute_async_script(script, vectors)
    assert found == {"run": len(json.loads(vectors)["vectors"]), "wrong": []}


# Makes the page receive a modified response to the first path when it requests the second.
ALTER = """
    const [from, to, before, after] = arguments;
    const original = window.fetch;
    window.fetch = async (target, options) => {
      if (target.split("?")[0] !== `/api/v1/${to}`) return original(target, options);
      const text = await (await original(`/api/v1/${from}`, options)).text();
      return new Response(text.replace(before, after));
    };"""


CHANGES = [
    ("", '"output_text":"done"', '"output_text":"lies"', "output text"),
    ("", '"path":"a"', '"path":"b"', "list of files"),
    ("", '"exit_code":0', '"exit_code":1', "exit code"),
    ("", '"mode":"none"', '"mode":"recheck"', "verification"),
    ("", '"judgement":"accepted"', '"judgement":"disputed"', "answers"),
    ("/files/a", "aaaaa", "aaaab", "contents of the files"),
    ("/receipt", '"gas_used":', '"gas_used":1', "signature and place in the log"),
]


def test_the_browser_gives_no_tick_to_a_changed_response(page, server):
    for path, before, after, step in CHANGES:
        task = tasks.completed(server.admin, modules.writing("a"), limits={"files_bytes": 100})
        target = f"tasks/{task['task_id']}{path}"
        page.driver.execute_script(ALTER, target, target, before, after)
        verify(page, task["task_id"])
        page.sees(f"✗ The receipt is invalid ({step})")
        assert "✓" not in page.text()


def test_the_browser_refuses_the_receipt_of_another_task_with_the_same_output(page, server):
    own, other = (tasks.completed(server.admin, modules.echo())["task_id"] for _ in range(2))
    page.driver.execute_script(ALTER, f"tasks/{other}/receipt", f"tasks/{own}/receipt", "", "")
    verify(page, own)
    page.sees("✗ The receipt is invalid (task id)")


def test_the_browser_compares_a_receipt_with_what_was_typed(page, wat):
    page.click("Run a program")
    page.fill("Files", wat(modules.calculator()))
    page.choose("Function", "add (i32, i32) -> i32")
    page.fill("Arguments", "2.0, 40")
    page.click("Run it")
    page.click("Verify it in this browser")
    page.sees("✓ Matching fields")
    assert "arguments of the function" in line_of(page, "✓ Matching fields")
    assert "limits" in line_of(page, "✓ Matching fields")


def test_the_browser_follows_a_run_to_its_first_segment(page, server):
    ids = completed_run(server.admin, 2, verification={"mode": "recheck"})
    verify(page, ids[-1])
    page.sees("Weakest link: rechecked")


def test_the_browser_keeps_a_pinned_key_and_requires_witnesses(driver, server, make_daemon):
    witness = Witness("witness.test")
    try:
        daemon = make_daemon(args=witnessed.witness_args(witness.setting)).start()
        task = witnessed.complete(daemon)
        page = Page(driver, daemon)
        page.sign_in(daemon.admin_token)
        page.sees("Newest tasks")
        page.open(f"tasks/{task}")
        page.find("//summary[starts-with(., 'Pin')]", "the keys").click()
        page.fill("Key of the log", server.anonymous.get("/log/key").body.decode())
        page.click("Verify it in this browser")
        page.sees("not signed with the log’s key")
        page.sees("after a restore or lost commits, but an impostor would look the same")
        page.fill("Key of the log", daemon.anonymous.get("/log/key").body.decode())
        page.fill("Keys of witnesses", witness.key)
        page.fill("Witnesses that must", 2)
        page.click("Verify it in this browser")
        page.sees("Cannot require 2 of")
        page.fill("Witnesses that must", 1)
        page.click("Save these keys")
        page.sees("keys are saved in this browser")
        driver.refresh()
        page.click("Verify it in this browser")
        page.sees("✓ It is cosigned by 1 of the pinned witnesses", timeout=60)
        page.sees("signed with the pinned key")
    finally:
        driver.execute_script("localStorage.clear()")
        driver.get("about:blank")
        witness.end()


def test_a_refereed_quorum_can_be_asked_for(page, wat):
    page.click("Run a program")
    page.fill("Files", wat(modules.echo()))
    page.choose("Verification", "Several nodes, and the coordinator if they disagree")
    page.sees("Environment")
    page.click("Run it")
    page.sees("refereed quorum")
    page.click("Cancel it")
    page.confirm("Cancel the task")


@pytest.mark.parametrize("refusal", [
    {"detail": "other words", "cause": "ambiguous_id"},
    {"detail": "several ids begin with 01234567"},
])
def test_an_ambiguous_id_is_told_from_a_missing_one(page, refusal):
    page.driver.execute_script("""
        const [original, body] = [window.fetch, JSON.stringify(arguments[0])];
        window.fetch = async (target, options) => target === "/api/v1/sets/01234567"
          ? new Response(body, { status: 404 }) : original(target, options);""", refusal)
    page.open("tasks/01234567")
    page.sees(refusal["detail"][1:])


def test_a_long_log_shows_its_cut_and_an_answer_may_be_inconclusive(page, server):
    target = f"tasks/{tasks.completed(server.admin, modules.printing('log', 2))['task_id']}"
    page.driver.execute_script(ALTER, target, target, '"log":"log"', '"log":"größe"')
    page.driver.execute_script(ALTER, target, target, '"log_truncated":false',
                               '"log_truncated":true,"log_cut":{"offset":4,"omitted_bytes":70000}')
    page.driver.execute_script(ALTER, target, target, '"accepted"', '"inconclusive"')
    page.open(target)
    page.sees("grö\n[... 70000 bytes omitted ...]\nße")
    page.sees("An inconclusive answer was not confirmed")


def test_a_new_task_shows_by_itself_and_can_be_cancelled(page, server):
    page.open("tasks?status=pending")
    task = tasks.park(server.admin)
    page.find(f"//tr[contains(., '{task['task_id'][:18]}')]//a", "its row").click()
    page.sees("Waiting for")
    page.click("Cancel it")
    page.confirm("Cancel the task")
    page.sees("cancelled")


def test_a_task_shows_that_its_node_is_compiling(page, server, node):
    lease = node.leased(server.admin)
    held = {"task_id": lease["task_id"], "epoch": lease["epoch"], "preparing": True}
    ok(node.client.put(f"nodes/{node.node_id}/heartbeat", json={"telemetry": {}, "leases": [held]}))
    page.open(f"tasks/{lease['task_id']}")
    page.sees("is still downloading and compiling")
    ok(node.result(lease))


def test_a_log_shows_as_it_grows_and_stays_text(page, server):
    module = tasks.upload(server.admin, modules.slow_log(HOSTILE, " the end"))
    page.open(f"tasks/{tasks.park(server.admin)['task_id']}")  # This loads the view's code.
    seconds = 300  # The program can take a long time on a slow machine.
    wanted = tasks.requirements(max_execution_time_sec=seconds)
    task = tasks.submit(server.admin, module, requirements=wanted)
    page.driver.get(f"{server.url}/#/tasks/{task['task_id']}")
    page.sees(HOSTILE)
    assert "the end" not in page.text()
    page.sees("the end", timeout=seconds)
    assert page.count("main b, main img") == 0


def test_a_task_that_has_ended_runs_again(page, server):
    task = tasks.completed(server.admin, modules.echo(), input="YWdhaW4=")
    page.open(f"tasks/{task['task_id']}")
    page.click("Run it again")
    page.loses(task["task_id"])
    page.sees("again", "[aria-label=Output]")


def test_a_failed_task_resumes_or_says_why_not(page, server) -> None:
    module = tasks.upload(server.admin, program(2))
    limits = {**LIMITS, "gas": 3 * INTERVAL // 2}
    task = tasks.submit(server.admin, module, limits=limits, checkpoint_gas=INTERVAL)
    for label, value, seen in (
        ("Gas limit", 9 * INTERVAL, "Resumed from"),
        ("Memory in MiB", 2, "1 task started over, because"),
    ):
        page.open(f"tasks/{task['task_id']}")
        page.sees("Can be resumed until")
        page.click("Resume or raise limits")
        page.fill(label, str(value))
        page.click("Retry")
        page.sees(seen, "body")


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
    for view in ["", "tasks", "dead", "programs", "circuits", "tokens", "submit", "nodes"]:
        page.open(view)
        assert page.count("main button") == 0, view
    page.sees("agent-1")


def test_a_job_shows_its_rounds(page, server):
    job = Job(server.admin, model(w=[1.0]), name=HOSTILE, min_clients=1)
    ok(server.admin.send("POST", f"{job.path}/rounds/1/updates?client_id=a&num_samples=1",
                         "application/vnd.safetensors", model(w=[2.0])), 202)
    page.open("learning")
    page.click(HOSTILE)
    page.sees("Updates in round 2")
    page.sees("round 1")


def test_a_set_shows_how_far_it_is_and_what_failed(page, server, names):
    node = FakeNode(server, names("node"))
    terms = {"name": "learning rates", "tasks": 2}
    of = ok(server.admin.post("sets", json=terms), 201)["set_id"]
    for alpha in ("0.1", "0.2"):
        node.submit(server.admin, set_id=of, parameters={"alpha": alpha})
    ok(node.result(node.lease_one(), b"", "trap"))
    page.open("sets")
    page.sees("0 of 2, 1 failed")
    page.click("learning rates")
    page.sees("alpha=0.1")
    page.sees("alpha=0.2")
    assert "Program" in page.text().partition("Last change")[0].split()
    page.open(f"sets/{of}?status=failed")
    page.sees("alpha=0.1")
    assert "alpha=0.2" not in page.text()
    page.click("Cancel")
    page.confirm("Cancel the set")
    page.sees("Run the failed and cancelled tasks again")


def test_an_address_that_names_nothing_says_so(page):
    for view in ["tasks/%", "constructor", "tasks/..", "tasks/ffffffff", "nodes/none", "owners/x"]:
        page.open(view)
        assert page.text("h1") == "Not found", view


def test_a_log_is_shown_as_on_a_terminal(page, server, node):
    lease = node.leased(server.admin)
    log = ("10 %\r20\r\nlong line\r\x1b[Kshort\n\x1b[1;31merror\x1b[0m: "
           "\x1b]8;;http://link.test\x1b\\text\x1b]8;;\x07 \x1b[48;5;31mplain\x1b[3")
    ok(node.result(lease, log=log))
    page.open(f"tasks/{lease['task_id']}")
    assert page.text(".terminal") == "20 %\nshort\nerror: text plain"
    assert page.text(".terminal .red.bold") == "error"
    assert page.count(".terminal *") == 1


def test_no_sequence_of_controls_hides_an_earlier_line_of_a_log(page):
    wrong = page.driver.execute_async_script(r"""
        const parts = ["\x1b", "\x1b[", "]", "2", "38;", "m", "K", "G", "\r", "\b", "\n", "<"];
        import("/web/tasks/terminal.js").then(({renderLog}) => {
          let logs = ["kept\n"];
          for (let i = 0; i < 4; ++i) logs = logs.flatMap((log) => parts.map((part) => log + part));
          arguments[0](logs.filter((log) => !/^kept\n[ -~\n]*$/.test(renderLog(log).textContent)));
        });""")
    assert wrong == []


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
