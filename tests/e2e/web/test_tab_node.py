# SPDX-License-Identifier: Apache-2.0
"""A real browser opens an invitation's link, and its tab works as a node."""

import base64
import hashlib
import json
import os
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from harness import modules, tasks
from harness.authority import with_auto_tls
from harness.downloads import SIGNED, compressible_module, response, run_with_input
from harness.events import Stream
from harness.expect import ok, problem
from harness.fakes.meter import Meter
from harness.node import FakeNode
from harness.offences import believe, catch
from harness.programs import LEASE_TTL, Daemon
from harness.tools.interpreters import python_interpreter
from harness.tools.join_page import PATIENCE_SEC, JoinPage
from harness.tools.packages import succeed
from harness.tools.pair import file
from harness.tools.s3 import Bucket
from harness.tools.webdriver import OTHER_MACHINE, Driver, open_driver
from harness.wait import eventually

Json = dict[str, Any]
Visit = Callable[[str], JoinPage]


class Mesh:
    """A coordinator of one test, and its administrator."""

    def __init__(self, daemon: Daemon) -> None:
        self.daemon = daemon
        self.admin = daemon.admin

    def invite(self, **terms: object) -> Json:
        return ok(self.admin.post("invitations", json=terms), 201)

    def link(self, **terms: object) -> str:
        return str(self.invite(**terms)["link"])

    def invitations(self) -> list[Json]:
        return list(ok(self.admin.get("invitations"))["items"])

    def joined(self) -> int:
        return sum(each["joined"] for each in self.invitations())

    def node(self, name: str = "tab") -> Json:
        return ok(self.admin.get(f"nodes/{name}"))

    def submit(self, source: str | bytes, seconds: int = 900, **members: Any) -> Json:
        members.setdefault("requirements", tasks.requirements(max_execution_time_sec=seconds))
        return dict(tasks.submit(self.admin, tasks.upload(self.admin, source), **members))

    def task(self, task: Json) -> Json:
        return ok(self.admin.get(f"tasks/{task['task_id']}"))

    def wait(self, task: Json, *statuses: str) -> Json:
        """Returns the task once it has one of the statuses, by default once it has ended."""
        wanted = statuses or ("completed", "failed")
        eventually(lambda: self.task(task)["status"] in wanted, wanted, 5 * PATIENCE_SEC, 0.1)
        return self.task(task)

    def run(self, source: str | bytes, **members: Any) -> Json:
        return self.wait(self.submit(source, **members))

    def output(self, source: str | bytes, **members: Any) -> bytes:
        task = self.run(source, **members)
        assert task["status"] == "completed", task
        with self.admin.download(f"tasks/{task['task_id']}/output") as body:
            return bytes(body.read())


@pytest.fixture(scope="module")
def driver() -> Iterator[Driver]:
    with open_driver() as opened:
        yield opened


@pytest.fixture
def visit(driver: Driver) -> Iterator[Visit]:
    first_tab = driver("GetWindowHandle")
    pages: list[JoinPage] = []

    def open_page(link: str) -> JoinPage:
        pages.append(JoinPage(driver, first_tab, link))
        return pages[-1]

    yield open_page
    for page in pages:
        page.close()


@pytest.fixture
def mesh(start_daemon: Any) -> Mesh:
    """Its leases do not expire during a test, so a task that moves was given back."""
    return Mesh(start_daemon(env={LEASE_TTL: "3600000"}))


@pytest.fixture
def tab(mesh: Mesh, visit: Visit) -> JoinPage:
    page = visit(mesh.link())
    page.start("tab")
    return page


def encoded(content: bytes) -> str:
    return base64.b64encode(content).decode()


# --- Joining


def test_nothing_runs_or_is_used_up_before_start(mesh: Mesh, visit: Visit) -> None:
    task = mesh.submit(modules.echo())
    page = visit(mesh.link(inviter="<b>The lab</b>"))
    page.sees("<b>The lab</b> asks for")
    page.reload()
    page.sees("Nothing runs until you press Start")
    assert not [url for url in page.downloads() if url.endswith(("worker.js", ".wasm"))]
    assert (mesh.joined(), mesh.task(task)["status"]) == (0, "pending")

    page.start("tab")
    assert mesh.wait(task)["assigned_nodes"] == ["tab"]
    page.sees("1\nfinished")


def test_a_reload_or_a_later_visit_continues_as_the_same_node(mesh: Mesh, visit: Visit) -> None:
    link = mesh.link(max_nodes=2)
    page = visit(link)
    page.start("tab")
    mesh.output(modules.echo())
    page.sees("1\nfinished")
    page.reload()
    page.start()
    page.close()
    later = visit(link)
    later.sees("Welcome back")
    later.start()
    assert mesh.run(modules.echo())["assigned_nodes"] == ["tab"]
    later.sees("2\nfinished")
    assert mesh.joined() == 1


def test_a_second_tab_takes_over_if_the_invitation_has_no_place(mesh: Mesh, visit: Visit) -> None:
    link = mesh.link()
    first = visit(link)
    first.start("tab")
    second = visit(link)
    second.start()
    first.sees("This node now runs in another tab")
    mesh.output(modules.echo())
    second.sees("1\nfinished")


def test_a_lost_response_does_not_use_up_the_invitation(mesh: Mesh, visit: Visit) -> None:
    page = visit(mesh.link())
    page.sees("Start")
    page.run("""const real = window.fetch;
        window.fetch = (url, options) => real(url, options).then((response) =>
          String(url).endsWith("redeem") ? Promise.reject(new TypeError()) : response);""")
    page.click("Start")
    page.sees("Press Start again")
    page.reload()
    page.start()
    assert mesh.joined() == 1


def test_the_visitor_chooses_the_cores(mesh: Mesh, tab: JoinPage) -> None:
    tab.run("document.getElementById('cores').add(new Option('3'))")  # This machine may have fewer.
    tab.set("cores", 3)
    eventually(lambda: mesh.node()["slots"] == 3, "three slots", PATIENCE_SEC)
    submitted = [mesh.submit(modules.endless()) for _ in range(4)]
    tab.sees("3\nrunning now")
    assert sorted(mesh.task(task)["status"] for task in submitted) == ["pending"] + ["running"] * 3


def test_leaving_removes_the_node_and_its_token(mesh: Mesh, tab: JoinPage) -> None:
    tab.click("Leave for good")
    tab.click("Leave the mesh")
    tab.sees("You have left")
    problem(mesh.admin.get("nodes/tab"), 404)
    assert tab.run("return Object.keys(localStorage)") == []


def test_a_removed_node_stops(mesh: Mesh, tab: JoinPage) -> None:
    assert mesh.admin.delete("nodes/tab").status == 204
    tab.sees("This node was removed from the mesh")


# --- Results


def test_a_quorum_of_two_tabs_and_a_native_node(
    mesh: Mesh, visit: Visit, start_node: Any, programs: Any
) -> None:
    link = mesh.link(max_nodes=2)
    for name in ("first", "second"):
        visit(link).start(name)
    start_node(mesh.daemon, node_id="native")
    text = b"two tabs and a node\n" * 20_000
    task = mesh.run(
        (programs.bin_dir.parent / "examples" / "sha256.wasm").read_bytes(),
        input=encoded(text),
        verification={"mode": "quorum", "agree": 3, "adaptive": False},
    )
    assert task["status"] == "completed"
    assert base64.b64decode(task["result"]["output"])[:64].decode() == (
        hashlib.sha256(text).hexdigest()
    )
    results = task["answers"]
    assert sorted(each["node_id"] for each in results) == ["first", "native", "second"]
    assert {(each["output_sha256"], each["gas_used"]) for each in results} == {
        (task["result"]["output_sha256"], task["result"]["gas_used"])
    }


SAME = """(module (func (export "same") (param i64 f64) (result i64 f64)
  (local.get 0) (local.get 1)))"""
NAMES = ["b", "10", "9", "__proto__", "\uffee", "\U0001f600", 'a"args":[1]']
CALLS: list[tuple[str, Json]] = [
    (SAME, {"function": "same", "args": [2**63 - 1, -0.0]}),
    (modules.environment(), {"env": dict.fromkeys(NAMES, '"args":[2]')}),
    (modules.arguments(), {"argv": ['"args":[3]', "ü"]}),
    (modules.clock_and_random(), {"seed": 2**53 - 1}),
    (modules.echo(), {"input": encoded(bytes(range(256)) * 100)}),
    (modules.writing("b", "a"), {"limits": {"files_bytes": 100}}),
    (modules.filling(100_000, descriptor=2), {}),
    (modules.exiting(3), {}),
    (modules.trapping(), {}),
    (modules.endless(), {"limits": {"gas": 10_000}}),
]


def test_a_lease_means_the_same_to_a_tab_as_to_a_native_node(
    mesh: Mesh, tab: JoinPage, start_node: Any
) -> None:
    start_node(mesh.daemon, args=["--label", "runtime=native"])
    for source, members in CALLS:
        endings = []
        for runtime in ("browser", "native"):
            wanted = tasks.requirements(labels={"runtime": runtime}, max_execution_time_sec=900)
            task = mesh.run(source, requirements=wanted, **members)
            del task["result"]["execution_time_ms"]
            endings.append((task["result"], (task["failure"] or {}).get("reason")))
        assert endings[0] == endings[1]


PYTHON = """
import json, sys
total = sum(json.load(open("/data/numbers.json")))
open("/out/total", "w").write(str(total))
open("/out/large", "wb").write(open("/data/large", "rb").read()[::-1])
print(total, sys.platform)
"""


def test_python_with_files_in_and_out(mesh: Mesh, tab: JoinPage) -> None:
    large = bytes(range(251)) * 1_000
    task = mesh.run(
        python_interpreter().read_bytes(),
        argv=["-c", PYTHON],
        files=[file("data/numbers.json", b"[1, 2, 39]"), file("data/large", large)],
        limits={"files_bytes": 1 << 30},
    )
    assert task["result"]["output"] == encoded(b"42 wasi\n")
    for path, content in [("total", b"42"), ("large", large[::-1])]:
        with mesh.admin.download(f"tasks/{task['task_id']}/files/{path}") as body:
            assert body.read() == content


def test_a_run_in_segments(mesh: Mesh, tab: JoinPage) -> None:
    first = mesh.submit(modules.counting_in_state(3), segments=5)
    address = f"sets/{first['set_id']}"
    eventually(lambda: ok(mesh.admin.get(address))["status"] == "completed", "it", PATIENCE_SEC)
    tab.sees("3\nfinished")


def test_a_log_can_be_followed_and_a_task_cancelled(mesh: Mesh, tab: JoinPage) -> None:
    task = mesh.submit(modules.printing("so far", descriptor=2, then="(loop $l (br $l))"))
    mesh.wait(task, "running")
    with Stream(mesh.admin, f"tasks/{task['task_id']}/events", timeout=PATIENCE_SEC) as stream:
        assert stream.until(lambda event: event.name == "log")[-1].data["text"] == "so far"
    ok(mesh.admin.post(f"tasks/{task['task_id']}/cancel"))
    tab.sees("0\nrunning now")


def test_a_program_that_takes_too_long_times_out(mesh: Mesh, tab: JoinPage) -> None:
    assert mesh.run(modules.endless(), seconds=1, max_retries=0)["failure"]["reason"] == "timeout"


def test_a_full_stack_is_never_the_result(mesh: Mesh, tab: JoinPage, start_node: Any) -> None:
    """Each call keeps 32 numbers on the stack, which is too much for any browser."""
    loads = " ".join(f"(i64.load (i32.const {8 * i}))" for i in range(32))
    down = f"""(func $down (param i32) (if (local.get 0) (then (i32.const 0) {loads}
      (call $down (i32.sub (local.get 0) (i32.const 1))) {"i64.xor " * 31} i64.store)))"""
    source = modules.command("(call $down (i32.const 19990))", functions=down)
    task = mesh.submit(source, max_retries=0)
    tab.sees("given back")
    start_node(mesh.daemon, node_id="native")
    task = mesh.wait(task)
    assert (task["status"], task["assigned_nodes"]) == ("completed", ["native"])


# --- The cache

DAMAGE_THE_CACHE = """
const done = (request, event) => new Promise((resolve) => request.addEventListener(event, resolve));
const opening = window.indexedDB.open("vcp.tab");
await done(opening, "success");
const transaction = opening.result.transaction("contents", "readwrite");
transaction.objectStore("contents").put(new window.ArrayBuffer(8), ID);
await done(transaction, "complete");
"""


def test_modules_are_kept_across_visits_and_checked(mesh: Mesh, tab: JoinPage) -> None:
    source = modules.printing("right")

    def downloads_in_next_visit() -> int:
        tab.reload()
        tab.start()
        assert mesh.output(source) == b"right"
        return sum("/blobs/" in url for url in tab.downloads())

    assert [downloads_in_next_visit(), downloads_in_next_visit()] == [1, 0]
    tab.run(DAMAGE_THE_CACHE.replace("ID)", json.dumps(tasks.upload(mesh.admin, source)) + ")"))
    assert downloads_in_next_visit() == 1


def start_behind(line: Meter, mesh: Mesh, visit: Visit) -> None:
    visit(f"{line.url}/join#{mesh.link().partition('#')[2]}").start("tab")


def test_downloads_are_compressed_and_resume(mesh: Mesh, visit: Visit) -> None:
    with Meter(mesh.daemon.port) as line:
        start_behind(line, mesh, visit)
        mesh.output(modules.echo())
        before = line.response_bytes
        mesh.output(compressible_module(1_000_000))
        assert line.response_bytes - before < 700_000
        line.cut_after = 1_000_000
        run_with_input(mesh.daemon, 3_000_000)
        assert line.asked(b"Range: bytes=")


def test_large_content_comes_from_the_bucket_if_it_can(
    start_daemon: Any, bucket: Bucket, visit: Visit
) -> None:
    with Meter(bucket.server.port) as store:
        mesh = Mesh(start_daemon(args=["--content", bucket.url()], env=bucket.env(store.url)))
        with Meter(mesh.daemon.port) as line:
            start_behind(line, mesh, visit)
            mesh.output(modules.echo())
            before = line.response_bytes
            store.cut_after = 1_500_000
            run_with_input(mesh.daemon, 2_000_000)
            assert line.response_bytes - before < 100_000
            assert store.asked(SIGNED, b"Range: bytes=")
            assert not store.asked(b"Bearer")
            store.cut_after, store.heads = None, []

            wrong = response("200 OK", bytes(2_000_000), "Access-Control-Allow-Origin: *")
            answers = [b"", wrong]
            store.answer = lambda head: answers.pop() if SIGNED in head else None
            for _ in range(3):  # After the silence, the bucket is left alone.
                run_with_input(mesh.daemon, 2_000_000)
        assert len(store.asked(SIGNED)) == 2


def test_a_bucket_that_breaks_off_early_is_asked_for_less(
    start_daemon: Any, bucket: Bucket, visit: Visit
) -> None:
    """To a page, it looks like a late break after which the browser has discarded unread bytes."""
    with Meter(bucket.server.port) as store:
        mesh = Mesh(start_daemon(args=["--content", bucket.url()], env=bucket.env(store.url)))
        with Meter(mesh.daemon.port) as line:
            start_behind(line, mesh, visit)
            mesh.output(modules.echo())

            def cut_long_responses(head: bytes) -> None:
                is_whole = SIGNED in head and b"range: bytes=" not in head.lower()
                store.cut_after = 2_000 if is_whole else None

            def cut_all_responses(head: bytes) -> None:
                store.cut_after = 2_000 if SIGNED in head else None

            before = line.response_bytes
            store.answer = cut_long_responses
            run_with_input(mesh.daemon, 2_000_000)
            assert line.response_bytes - before < 100_000

            store.answer, store.heads = cut_all_responses, []
            run_with_input(mesh.daemon, 2_000_000)
            assert len(store.asked(SIGNED)) < 15


# --- Stopping, hiding and vanishing


def test_stopping_and_closing_give_the_leases_back(mesh: Mesh, tab: JoinPage) -> None:
    """It happens more often than tabs may lose a task."""
    task = mesh.submit(modules.endless(), max_retries=0)
    for end in (lambda: tab.click("Stop"), tab.reload, tab.reload, tab.close):
        tab.sees("1\nrunning now")
        end()
        mesh.wait(task, "pending")
        if tab.is_open:
            tab.start()
    assert mesh.task(task)["attempts"] == 4


def test_a_frozen_tab_gives_its_leases_back_and_continues_later(mesh: Mesh, tab: JoinPage) -> None:
    task = mesh.wait(mesh.submit(modules.endless(), max_retries=0), "running")
    tab.run("document.dispatchEvent(new Event('freeze'))")
    mesh.wait(task, "pending")
    tab.run("document.dispatchEvent(new Event('resume'))")
    mesh.wait(task, "running")


@pytest.mark.clock
def test_a_hidden_tab_keeps_its_leases(start_daemon: Any, visit: Visit) -> None:
    """Browsers slow a hidden page's timers only after minutes, so this one has none at all."""
    mesh = Mesh(start_daemon(env={LEASE_TTL: "3000"}))
    page = visit(mesh.link())
    page.start("tab")
    page.run("window.setTimeout = window.setInterval = () => 0")
    page.hide()
    task = mesh.submit(modules.endless(), seconds=100)
    eventually(lambda: (mesh.task(task)["progress"] or 0) > 0.05, "five seconds", PATIENCE_SEC)
    assert mesh.task(task)["attempts"] == 1


@pytest.mark.clock
def test_a_tab_that_vanishes_uses_no_retry(
    start_daemon: Any, visit: Visit, start_node: Any
) -> None:
    mesh = Mesh(start_daemon(env={LEASE_TTL: "3000"}))
    page = visit(mesh.link())
    page.start("tab")
    task = mesh.submit(modules.endless(), max_retries=0)
    page.sees("1\nrunning now")
    page.run("window.fetch = () => Promise.reject(new TypeError())")
    page.close()
    start_node(mesh.daemon, node_id="native")
    eventually(lambda: mesh.task(task)["assigned_nodes"] == ["native"], "a second run", 60)


def test_a_tab_waits_for_a_coordinator_that_restarts(mesh: Mesh, tab: JoinPage) -> None:
    mesh.daemon.kill()
    tab.sees("Trying again, because the coordinator is not responding")
    assert ("certificate" in tab.text()) == mesh.daemon.url.startswith("https:")
    assert Mesh(mesh.daemon.start()).output(modules.printing("back")) == b"back"
    tab.sees("Taking tasks")


def test_a_tab_continues_with_the_page_of_an_upgraded_coordinator(
    mesh: Mesh, tab: JoinPage
) -> None:
    tab.run("""document.body.append("the old page");
        const real = window.fetch;
        window.fetch = async (url, options) => {
          if (!String(url).endsWith("heartbeat")) return real(url, options);
          sessionStorage.heartbeats = Number(sessionStorage.heartbeats ?? 0) + 1;
          return new Response('{"cancelled":[],"interval_ms":1,"version":"99"}');
        };""")
    eventually(lambda: "the old page" not in tab.text(), "a reload", PATIENCE_SEC, 0.1)
    assert tab.run("return sessionStorage.heartbeats") == "1"
    assert mesh.output(modules.printing("new")) == b"new"


# --- Certificates


def test_a_tab_works_over_plain_http(mesh: Mesh, visit: Visit) -> None:
    """Such a page has no SHA-256 of the browser's. The sizes cover each way of padding a block."""
    page = visit(mesh.link().replace("https:", "http:").replace("127.0.0.1", OTHER_MACHINE))
    page.sees("This connection is not encrypted")
    assert page.run("return [window.isSecureContext, !!window.crypto.subtle]") == [False, False]
    page.start("tab")
    for size in (1 << 17, (1 << 17) + 55, (1 << 17) + 56, (5 << 20) + 63):
        content = (bytes(range(251)) * 21_000)[:size]
        assert mesh.output(modules.echo(), input=encoded(content)) == content
    page.reload()
    page.start()
    mesh.output(modules.echo())
    assert not [url for url in page.downloads() if "/blobs/" in url]


def test_a_tab_works_with_the_meshs_own_authority(make_daemon: Any, visit: Visit) -> None:
    mesh = Mesh(with_auto_tls(make_daemon, "--tls-names", OTHER_MACHINE).start())
    page = visit(mesh.link().replace("127.0.0.1", OTHER_MACHINE))
    page.start("tab")
    assert page.run("return window.isSecureContext")
    assert mesh.output(modules.printing("private")) == b"private"
    mesh.daemon.kill()  # To a page, that looks the same as a certificate that is refused.
    page.sees("the mesh may have a new certificate: reload the page")


# --- Bad input


def test_links_that_cannot_be_used_say_what_to_do(mesh: Mesh, visit: Visit) -> None:
    expired, revoked, used = mesh.invite(valid_for_sec=1), mesh.invite(), mesh.invite()
    assert mesh.admin.delete(f"invitations/{revoked['invitation_id']}").status == 204
    page = visit(used["link"])
    page.start()
    page.click("Stop")
    page.run("localStorage.clear()")  # It is now like another browser.
    eventually(lambda: mesh.invitations()[0]["status"] == "expired", "the expiry")
    for link, message in [
        (expired["link"], "This invitation expired on"),
        (revoked["link"], "This invitation was revoked"),
        (used["link"], "This invitation is used up"),
        (used["link"][:-1], "This link is cut off. Copy all of it again"),
        (used["link"].split("#")[0], "This link is cut off"),
        (used["link"][:-1] + "x", "This link is damaged"),
    ]:
        page.open(link)
        page.sees(message)
        assert "Start" not in page.text()


def test_a_name_that_is_taken_can_be_changed(mesh: Mesh, tab: JoinPage, visit: Visit) -> None:
    page = visit(mesh.link())
    page.sees("Start")
    page.set("name", "tab")
    page.click("Start")
    page.sees("already has a node named tab. Choose another name")
    assert mesh.joined() == 1
    page.start("other")


def test_an_everyday_name_and_a_link_from_between_brackets_work(mesh: Mesh, visit: Visit) -> None:
    page = visit(mesh.link() + ">.")
    page.sees("Start")
    page.set("name", "local")
    page.click("Start")
    page.sees("local is reserved")
    page.start("Zoë's laptop ")
    assert mesh.node("Zoes-laptop")["status"] == "online"


def test_a_program_that_fails_is_not_listed_as_done(mesh: Mesh, tab: JoinPage) -> None:
    mesh.run(modules.exiting(3))
    tab.sees("program failed")


def test_a_clock_that_is_off_by_a_year_is_named_and_does_no_harm(
    start_daemon: Any, visit: Visit, tmp_path: Path
) -> None:
    """By the browser's clock, the invitation and every lease have long expired."""
    library = tmp_path / "shifted_clock.so"
    source = Path(modules.__file__).with_name("shifted_clock.c")
    succeed("cc", "-shared", "-fPIC", "-o", library, source)
    (tmp_path / "clock").symlink_to(str(-365 * 86_400))
    variables = {
        "LD_PRELOAD": str(library),
        "SHIFTED_CLOCK": str(tmp_path / "clock"),
        "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0",
    }
    mesh = Mesh(start_daemon(env=variables))
    page = visit(mesh.link())
    page.sees("Correct the clock that is wrong")
    page.start()
    assert mesh.output(modules.printing("in time")) == b"in time"


def test_an_unsupported_browser_does_not_use_the_invitation(mesh: Mesh, visit: Visit) -> None:
    """To a browser without SIMD, the core is an invalid module."""
    page = visit(mesh.link())
    page.sees("Start")
    page.run("""const real = window.fetch;
        window.fetch = async (url, options) =>
          String(url).endsWith(".wasm") ? new Response("?") : real(url, options);""")
    page.click("Start")
    page.sees("This browser cannot run tasks: its WebAssembly lacks")
    page.sees("Use a current Chrome, Edge, Firefox or Safari")
    assert mesh.joined() == 0


# --- Policies


def test_the_page_starts_no_other_workers_and_takes_no_markup(tab: JoinPage) -> None:
    for attempt in ['new Worker("web/page.js")', 'document.body.innerHTML = "<b>"']:
        assert tab.run(f"try {{ {attempt} }} catch (error) {{ return error.name }}") == "TypeError"


def test_a_repair_has_the_random_numbers_of_the_first_task(mesh: Mesh, visit: Visit) -> None:
    liar, module = (
        FakeNode(mesh.daemon, "liar"),
        tasks.upload(mesh.admin, modules.clock_and_random()),
    )
    set_id = ok(mesh.admin.post("sets", json={"tasks": 1}), 201)["set_id"]
    believe(liar, mesh.admin, module_id=module, set_id=set_id, requirements={})
    catch(liar)
    visit(mesh.link()).start("tab")
    ok(mesh.admin.post(f"sets/{set_id}/retry", json={"suspect": True}))
    assert ok(mesh.admin.get(f"sets/{set_id}?wait=60", timeout=90))["results_changed"] == 1
    (repair,) = ok(mesh.admin.get(f"sets/{set_id}/tasks"))["items"]
    # The coordinator's own run would have disputed other numbers.
    assert repair["verification_level"] == "rechecked"
    assert [(each["node_id"], each["judgement"]) for each in repair["answers"]] == [
        ("tab", "accepted")
    ]
