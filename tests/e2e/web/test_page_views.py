# SPDX-License-Identifier: Apache-2.0
"""Every view of the web page, empty and full: accessible, fit for a phone, true, and bounded.

If VCP_SCREENSHOTS names a directory, a picture of each view is saved there.
"""

import base64
import os
import pathlib

import pytest

from harness import modules, tasks, zk
from harness.expect import b64, ok
from harness.models import Job, model
from harness.node import FakeNode
from harness.programs import Daemon
from harness.tools import axe
from harness.tools.browser import Page, start_browser

LONG = "a_name_without_any_spaces_that_is_much_wider_than_a_small_screen"
MARKUP = "<b>bold</b>"
DIALOGS = {"invitations": "Add a machine", "tokens": "Create a token", "webhooks": "Add a webhook",
           "programs": "Upload a program", "circuits": "Register a circuit",
           "tasks": "Delete all matching"}
PRIVACY = {"mechanism": "gaussian", "clip": 1.0, "epsilon": 8.0, "delta": 1e-5}
RULES_OF_THEME_AND_WIDTH = ["color-contrast", "link-in-text-block", "scrollable-region-focusable"]


@pytest.fixture(scope="module")
def driver():
    with start_browser() as browser:
        yield browser


def enter(driver, daemon):
    page = Page(driver, daemon)
    page.sign_in(daemon.admin_token)
    page.sees("Newest tasks")
    return page


@pytest.fixture(scope="module")
def server(programs, tmp_path_factory):
    """A coordinator on which nothing times out."""
    daemon = Daemon(programs, tmp_path_factory.mktemp("vcpd"), args=[
        "--heartbeat-interval-ms=3600000", "--lease-ttl-ms=3600000", "--webhook-hosts=127.0.0.1",
        "--owners=research:weight=4,max_running=20,max_stored_mb=10"]).start()
    yield daemon
    programs.end(daemon)


def add_work(server):
    admin = server.admin
    fit = ok(admin.send("POST", "modules?name=fit", "text/wat", modules.echo().encode()), 201)
    node = FakeNode(server, "workstation", slots=1024, threads=1)
    split = tasks.completed(
        admin, modules.writing("part.csv", LONG), name="split", argv=["-n", MARKUP],
        env={"MODE": "fast"}, input=b64(b"1,2,3"), tags={"run": "7"},
        files=[{"path": "data.csv", "text": "1,2"}], limits={"files_bytes": 100})
    stages = []
    for name, outcomes in [(LONG, ["ok"]), ("learning rates", ["ok", "ok", "trap", "ok"])]:
        terms = {"name": name, "tasks": len(outcomes)}
        stages.append(ok(admin.post("sets", json=terms), 201)["set_id"])
        for index, outcome in enumerate(outcomes):
            lease = node.leased(admin, set_id=stages[-1], after=[split["task_id"]],
                                parameters={"alpha": f"0.{index}"})
            ok(node.result(lease, status=outcome))
    report = tasks.park(admin, name="report", after=[split["task_id"], *stages],
                        after_failure="run")
    colours = "".join(f"\x1b[3{colour}mcolour {colour} " for colour in range(8))
    trapped = node.leased(admin, name=MARKUP)
    ok(node.result(trapped, status="trap", log=colours))
    tasks.run(server.submitter(LONG), modules.exiting(3), name="exits")
    running = node.leased(admin, requirements=node.requirements(max_execution_time_sec=3600))
    shown = {"completed": split, "pending": report, "trapped": trapped, "running": running}
    return {**{name: f"tasks/{task['task_id']}" for name, task in shown.items()},
            "set": f"sets/{stages[-1]}", "node": "nodes/workstation",
            "program": f"programs/{fit['module_id']}", "form": "submit?program=fit"}


def add_jobs(admin):
    job = Job(admin, model(w=[0.0]), name="digits", rounds=10)
    for number in range(1, 6):
        for site in ["north", LONG]:
            ok(job.update(number, site, model({"loss": str(1 / number)}, w=[1.0])), 202)
        job.reach(number + 1)
    ok(job.update(6, "north", model(w=[1.0])), 202)
    ok(admin.post(f"{job.path}/pause"))
    private = Job(admin, model(w=[0.0]), privacy=PRIVACY)
    return {"job": f"learning/{job.id}", "private-job": f"learning/{private.id}",
            "new-job": f"learning/{Job(admin, name=LONG).id}"}


@pytest.fixture(scope="module")
def items(server, real_node):
    """Fills the mesh, and returns the address of one item of each kind."""
    del real_node
    admin = server.admin
    ok(FakeNode(server, LONG).heartbeat(paused="outside its hours"))
    gone = FakeNode(server, "laptop")
    ok(gone.heartbeat(cpu_usage_percent=77))
    ok(gone.client.post("nodes/laptop/leave"))
    for name in [LONG, MARKUP]:
        ok(admin.post("invitations", json={"name": name}), 201)
        ok(admin.post("tokens", json={"name": name, "role": "submitter", "owner": "research"}), 201)
    hook = ok(admin.post("webhooks", json={"url": f"{server.url}/{LONG}"}), 201)["webhook_id"]
    return {**add_work(server), **add_jobs(admin), "webhook": f"webhooks/{hook}",
            "circuit": f"circuits/{zk.product(admin)}"}


def take_picture(page, name):
    if folder := os.environ.get("VCP_SCREENSHOTS"):
        size = page.driver.execute_cdp_cmd("Page.getLayoutMetrics", {})["cssContentSize"]
        clip = {**size, "height": min(size["height"], 2400), "scale": 1}
        picture = page.driver.execute_cdp_cmd("Page.captureScreenshot",
                                              {"clip": clip, "captureBeyondViewport": True})
        pathlib.Path(folder, f"{name}.png").write_bytes(base64.b64decode(picture["data"]))


def set_theme(page, theme):
    page.driver.execute_cdp_cmd("Emulation.setEmulatedMedia",
                                {"features": [{"name": "prefers-color-scheme", "value": theme}]})


def faults_of(page, name):
    """Examines what the page shows, on a light desktop and on a dark phone."""
    faults = axe.violations(page) + page.complaints()
    if page.count("#trouble:not([hidden]), main b") or page.text("h1") == "Not found":
        faults.append(page.text("body"))
    take_picture(page, f"desktop-{name}")
    page.narrow()
    set_theme(page, "dark")
    faults += axe.violations(page, RULES_OF_THEME_AND_WIDTH)
    faults += page.driver.execute_script("""
        return [...document.querySelectorAll("html, dialog, #menu, .table")]
            .filter((each) => each.scrollWidth > each.clientWidth)
            .map((each) => `${each.tagName} is ${each.scrollWidth} pixels wide`);""")
    take_picture(page, f"phone-{name}")
    page.widen()
    set_theme(page, "light")
    return [f"{name}: {fault}" for fault in faults]


def menu_of(page):
    views = page.driver.execute_script("""
        return [...document.querySelectorAll("#menu [href^='#']")].map((a) => a.hash.slice(2))""")
    assert "nodes" in views
    return {view or "overview": view for view in views}


def test_the_views_of_an_empty_mesh_are_accessible_and_fit_a_phone(driver, start_daemon):
    page = enter(driver, start_daemon())
    faults = []
    for name, view in menu_of(page).items():
        page.open(view)
        faults += faults_of(page, f"empty-{name}")
    page.narrow()
    page.click("Menu")
    page.sees("Run a program", "#menu")
    page.widen()
    faults += faults_of(page, "empty-menu")
    page.click("Sign out")
    assert faults + faults_of(page, "empty-sign-in") == []


def test_the_views_of_a_full_mesh_are_accessible_and_fit_a_phone(driver, server, items):
    page = enter(driver, server)
    faults = []
    for name, view in {**menu_of(page), **items}.items():
        page.open(view)
        driver.execute_script("document.querySelector('details')?.setAttribute('open', '')")
        if name == "completed":
            page.click("Verify it in this browser")
            page.sees("Weakest link")
        faults += faults_of(page, f"full-{name}")
        if view in DIALOGS:
            page.click(DIALOGS[view])
            page.sees("Close", "dialog")
            faults += faults_of(page, f"dialog-{name}")
    assert faults == []


@pytest.mark.costly
def test_the_reference_is_accessible_and_fits_a_phone(driver, server):
    page = Page(driver, server)
    driver.get(f"{server.url}/docs")
    page.find("//h3[contains(., 'WhoAmI')]", "the schemas")
    assert axe.violations(page, ["link-in-text-block"]) == []
    # The other rules are slow on the whole reference, so they examine a part.
    page.fill("Search", "invitation")
    page.sees("found", "#found")
    assert faults_of(page, "reference") == []


def test_nodes_show_their_real_state_and_load(driver, server, items):
    page = enter(driver, server)
    page.open("nodes")
    assert "online 1 of 1 " in page.row("workstation")
    assert "paused" in page.row(LONG)
    assert "offline eu-west" in page.row("laptop")
    page.open(items["node"])
    assert items["running"].removeprefix("tasks/")[:18] in page.row("running")
    page.open("owners")
    assert "of 10.0 MiB" in page.row("research")
    assert "20 running" in page.row("research")


def test_tasks_show_how_they_really_ended(driver, server, items):
    page = enter(driver, server)
    assert "exit code 3" in page.row("exits")
    assert page.text(".axis.values").endswith("\n0")
    page.click("24 hours")
    page.sees("1 day ago")
    page.open(items["trapped"])
    assert "Exit code" not in page.text()
    assert page.count(".state.accepted") == 0
    assert page.text().index("colour 1") < page.text().index("Answers")
    page.open(items["running"])
    page.sees("Program\nfit\nNode\nworkstation")
    assert "Waiting for" not in page.text()


def cost_of(page, view):
    """Returns the number of different requests for a view's data, their bytes, and its rows."""
    page.open("nowhere")
    page.driver.execute_script("performance.clearResourceTimings()")
    page.open(view)
    sizes = page.driver.execute_script("""
        return Object.fromEntries(performance.getEntriesByType("resource")
            .filter((each) => each.initiatorType === "fetch")
            .map((each) => [each.name, each.decodedBodySize]));""")
    return len(sizes), sum(sizes.values()), page.count("tbody tr")


def test_no_view_reads_more_than_a_page_of_a_large_mesh(driver, start_daemon):
    daemon = start_daemon()
    for number in range(300):
        FakeNode(daemon, f"node-{number}")
    module = tasks.upload(daemon.admin, modules.echo())
    oldest = tasks.park(daemon.admin)["task_id"]
    large = ok(daemon.admin.post("sets", json={"tasks": 1000}), 201)["set_id"]
    for members in [{}, {"set_id": large}]:
        tasks.batch(daemon.admin, tasks.lines(*[tasks.parked(module, **members)] * 1000))
    page = enter(driver, daemon)
    for view in [*menu_of(page).values(), f"sets/{large}", f"tasks/{oldest}", "nodes/node-0"]:
        requests, size, rows = cost_of(page, view)
        print(f"#/{view}: {requests} requests, {size} bytes, {rows} rows")
        assert 0 < requests <= 8 and size < 160 << 10 and rows <= 50, view


def test_privacy_for_each_record_is_shown_as_the_sites_claim(driver, start_daemon):
    daemon = start_daemon()
    job = Job(daemon.admin, model(w=[0.0]), min_clients=1,
              record_privacy={"epsilon": 1, "delta": 1e-5, "batch_size": 50})
    ok(job.send(1, "client_id=a&num_samples=1&record_epsilon=0.25", model(w=[1.0])), 202)
    job.reach(2)
    page = enter(driver, daemon)
    page.open(f"learning/{job.id}")
    page.sees("0.25 of 1.00 (claimed)")
    page.sees("ε for each record, as the sites claim")
    assert "Save the metrics" not in page.text()
