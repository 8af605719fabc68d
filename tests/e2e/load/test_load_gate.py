# SPDX-License-Identifier: Apache-2.0
"""vcp-load as a gate: what fails it, whom it trusts, and what it leaves behind."""

import json
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest

from harness import modules, tasks
from harness.authority import with_auto_tls
from harness.expect import ok
from harness.fakes.freezer import Freezer
from harness.fakes.listener import Listener
from harness.identity import Identity
from harness.node import FakeNode
from harness.programs import Daemon, Process, Programs
from harness.wait import eventually
from manual import pages

Start = Callable[..., Daemon]
HEALTHY = b'{"status":"healthy"}'


class Load(Process):
    """A vcp-load that has been started on a test's own server."""

    def __init__(self, daemon: Daemon, words: str, url: str = "") -> None:
        super().__init__(daemon.programs, "vcp-load", Path.cwd())
        self.launch([*words.split(), "--server", url or daemon.url, "--token-file",
                     daemon.token_file(), "--json", "load.json", "--junit", "load.xml"])

    def ends(self, status: int) -> str:
        assert self.wait(120) == status, self.log()
        if status != 2:
            assert report()["passed"] == (status == 0) == (not failed_cases())
        return self.log()


def report() -> Any:
    return json.loads(Path("load.json").read_text())


def outcome() -> tuple[int, dict[str, int]]:
    """Returns the successes and failures of the last kind of request."""
    kind = report()["requests"][-1]
    return kind["count"], kind["failures"]


def outages(kind: int = -1) -> Any:
    return report()["requests"][kind]["outages"]


def failed_cases() -> set[str]:
    cases = ElementTree.parse("load.xml").findall(".//testcase[failure]")
    return {case.attrib["name"] for case in cases}


def save_task(daemon: Daemon, source: str, **members: object) -> None:
    task = {"module_id": tasks.upload(daemon.admin, source), **members}
    Path("task.json").write_text(json.dumps(task, indent=2))


def url_of(listener: Listener) -> str:
    return f"http://127.0.0.1:{listener.port}"


def answering(body: bytes, stall: float = 0) -> Listener:
    """Returns a server that answers every GET with 200, after a stall."""
    def serve(client: socket.socket) -> None:
        client.recv(1, socket.MSG_PEEK)
        time.sleep(stall)
        while client.recv(65536):
            client.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

    return Listener(serve)


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def mesh(start_daemon: Start) -> Daemon:
    daemon = start_daemon(args=["--local-slots", "4"])
    eventually(lambda: ok(daemon.admin.get("cluster/stats"))["healthy_nodes"], "the local node")
    return daemon


def run_the_guides_job(daemon: Daemon, source: str, **variables: str) -> int:
    [job] = [block.text for block in pages.blocks("docs/operating/load-tests.md")
             if block.argument == "load-test.sh"]
    save_task(daemon, source)
    Path("expected.txt").write_text("right")
    token_file = daemon.token_file(daemon.token("submitter"))
    env = daemon.programs.environment({
        "VCP_SERVER": daemon.url, "VCP_TOKEN_FILE": str(token_file),
        "PATH": str(daemon.programs.bin_dir), **variables})
    return subprocess.run(["/bin/sh", "-c", job], env=env, timeout=120, check=False).returncode


def test_failing_tasks_fail_the_guides_job(mesh: Daemon) -> None:
    assert run_the_guides_job(mesh, modules.trapping()) == 3
    assert outcome() == (0, {"task failed: trap": 40})
    assert {"name": "max-p99", "request": "end to end", "limit": 20e6, "value": None,
            "unit": "us", "passed": False} in report()["thresholds"]
    assert "end to end: max-failures" in failed_cases()
    assert mesh.admin.items("tasks") == []


@pytest.mark.clock
def test_a_frozen_server_fails_the_guides_job(mesh: Daemon) -> None:
    with Freezer(mesh.port, response_bytes=4000) as frozen:
        status = run_the_guides_job(mesh, modules.printing("right"), VCP_SERVER=url_of(frozen),
                                    VCP_TIMEOUT="1")
    count, failures = outcome()
    assert status == 3
    assert failures["timed out"] and count + sum(failures.values()) == 40
    assert "the tasks have the tag vcp-load=" in report()["errors"][-1]


@pytest.mark.parametrize("scenario", ["batch", "steady --connections 2"])
def test_a_silent_server_ends_the_run(server: Daemon, scenario: str) -> None:
    Path("task.json").write_text("{}")
    with Freezer(server.port, response_bytes=0) as frozen:
        load = Load(server, f"{scenario} --count 500 --task task.json --timeout 1", url_of(frozen))
        assert "stopped answering" in load.ends(1)
    assert sum(outcome()[1].values()) == 500
    [outage] = outages()
    assert outage["seconds"] >= 1 and not outage["ended"]


@pytest.mark.clock
@pytest.mark.parametrize(("threshold", "status"), [("--max-failures 0", 3), ("--min-rate 0.1", 0)])
def test_what_an_outage_held_back_fails_only_under_max_failures(
        start_daemon: Start, threshold: str, status: int) -> None:
    daemon = start_daemon()
    load = Load(daemon, f"steady --rate 1 --count 4 --connections 2 {threshold}")
    eventually(lambda: daemon.admin.items("tasks"), "the first task")
    daemon.terminate()  # Unlike a crash, this lets the first response out.
    time.sleep(2.2)
    daemon.start()

    assert "submit: an outage from" in load.ends(status)
    [outage] = outages()
    assert outcome() == (4, {}) and outage["ended"] and outage["held_back"] >= 2
    assert "cannot connect" in outage["reason"]
    assert "an outage from" in Path("load.xml").read_text()


@pytest.mark.clock
@pytest.mark.parametrize("scenario", ["submit", "mixed", "latency"])
def test_a_closed_loop_counts_the_time_that_it_lost(mesh: Daemon, scenario: str) -> None:
    load = Load(mesh, f"{scenario} --seconds 4 --connections 2 --max-failures 10%")
    eventually(lambda: ok(mesh.admin.get("cluster/stats"))["total_tasks"], "the first task")
    mesh.kill()
    time.sleep(1)
    mesh.start()
    load.ends(3)
    assert all(kind["outages"][-1]["held_back"] > 2 for kind in report()["requests"])


def test_an_outage_is_reported_if_the_server_never_returns(start_daemon: Start) -> None:
    daemon = start_daemon()
    load = Load(daemon, "steady --rate 50 --count 999 --connections 2 --timeout 2 --max-failures 0")
    eventually(lambda: daemon.admin.items("tasks"), "the first task")
    daemon.kill()
    assert "to the end" in load.ends(3)
    count, failures = outcome()
    assert count + sum(failures.values()) == 999
    assert [(outage["ended"], outage["held_back"]) for outage in outages()] == [(False, 0)]


def test_a_batch_that_breaks_off_has_an_outage(server: Daemon) -> None:
    Path("task.json").write_text("{}")
    with Listener(lambda client: (client.recv(1), client.close())) as dying:
        Load(server, "batch --count 9 --task task.json --max-failures 0", url_of(dying)).ends(3)
    assert outcome() == (0, {"no answer": 9})
    assert "the connection was lost" in outages()[0]["reason"]


@pytest.mark.parametrize(("threshold", "status"), [("--max-failures 0", 3), ("", 0)])
def test_an_outage_while_tasks_run_is_reported(start_daemon: Start, threshold: str,
                                               status: int) -> None:
    daemon = start_daemon()
    FakeNode(daemon, "idle")
    load = Load(daemon, f"e2e --count 3 {threshold}")
    eventually(lambda: len(daemon.admin.items("tasks")) == 3, "the tasks")
    daemon.args += ["--local-slots", "1"]
    daemon.terminate()  # Unlike a crash, this lets the batch's response out.
    time.sleep(1)
    daemon.start()
    assert "end to end: an outage from" in load.ends(status)
    assert outcome() == (3, {}) and outages(0) == [] and outages()[0]["ended"]


def test_an_idle_connection_that_the_server_closes_is_no_outage(start_daemon: Start) -> None:
    daemon = start_daemon(args=["--local-slots", "1", "--idle-timeout-ms", "300"])
    eventually(lambda: ok(daemon.admin.get("cluster/stats"))["healthy_nodes"], "the local node")
    Load(daemon, "steady --rate 1 --count 3 --connections 2 --check-results "
                 "--max-failures 0").ends(0)
    assert outages(0) == outages(1) == []


def test_a_stall_counts_for_the_requests_that_it_kept_from_being_sent(server: Daemon) -> None:
    with answering(HEALTHY, stall=1) as slow:
        Load(server, "health --rate 100 --count 50 --connections 1 --max-p50 500ms",
             url_of(slow)).ends(3)
        assert outcome() == (50, {}) and failed_cases() == {"health: max-p50"}
        assert "nothing was answered for" in Load(server, "health --count 1", url_of(slow)).ends(0)


def test_the_rate_is_never_above_the_offered_one(server: Daemon) -> None:
    Load(server, "health --rate 1 --count 1 --min-rate 2").ends(3)


def test_another_service_is_not_healthy(server: Daemon) -> None:
    with answering(b"Welcome") as other:
        Load(server, "health --count 3", url_of(other)).ends(1)
    assert outcome() == (0, {'an answer without "healthy"': 3})


@pytest.mark.parametrize("scenario", ["e2e", "latency", "submit", "batch", "mixed"])
def test_outputs_are_compared(mesh: Daemon, scenario: str) -> None:
    save_task(mesh, modules.echo())
    Path("expected").write_bytes(b"something else")
    Load(mesh, f"{scenario} --count 1 --task task.json --expect-output expected").ends(1)
    assert outcome() == (0, {"wrong output": 1})


def test_each_of_many_tasks_is_numbered_verified_and_checked(mesh: Daemon) -> None:
    save_task(mesh, modules.echo(), inputs="{{number}}", verification={"mode": "recheck"})
    Path("expected").write_text('"0000000205"')
    Load(mesh, "e2e --count 210 --connections 2 --task task.json --expect-output expected "
               "--max-failures 209").ends(1)
    assert outcome() == (1, {"wrong output": 209})
    assert {task["verification_level"] for task in mesh.admin.items("tasks")} == {"rechecked"}


def test_every_end_of_its_own_tasks_is_told_apart(start_daemon: Start) -> None:
    daemon = start_daemon()
    node = FakeNode(daemon, "played")
    load = Load(daemon, "e2e --count 5")
    lease = node.lease_one(60)
    ok(node.result(lease))
    assert daemon.admin.delete(f"tasks/{lease['task_id']}").status == 204
    ok(node.result(node.lease_one(), output=b'<"&\x1b\xef\xbf\xbf'))
    ok(node.result(node.lease_one(), status="trap"))
    ok(daemon.admin.post(f"tasks/{node.lease_one()['task_id']}/cancel"))
    last = node.lease_one()
    time.sleep(0.3)
    ok(node.result(last))

    assert "\x1b" not in load.ends(1)
    assert outcome() == (1, {"task lost or deleted": 1, "wrong output": 1, "task failed: trap": 1,
                             "task cancelled": 1})
    assert report()["requests"][-1]["latency_us"]["min"] >= 299_000


@pytest.mark.clock
def test_the_tasks_of_others_do_not_count(mesh: Daemon) -> None:
    module = tasks.upload(mesh.admin, modules.echo())
    Path("task.json").write_text(json.dumps(tasks.parked(module)))
    load = Load(mesh, "e2e --count 2 --task task.json --timeout 2")
    eventually(lambda: mesh.admin.items("tasks"), "the load's tasks")
    for _ in range(3):
        tasks.completed(mesh.admin, modules.echo())
    load.ends(1)
    assert outcome() == (0, {"task still pending": 2})


def test_refused_tasks_are_explained(mesh: Daemon) -> None:
    save_task(mesh, modules.echo(), task_id=1)
    assert "/task_id: unknown member" in Load(mesh, "e2e --count 3 --task task.json").ends(1)
    assert outcome() == (0, {"not accepted": 3})
    save_task(mesh, modules.echo(), reuse=True)
    assert 'cannot use "reuse"' in Load(mesh, "e2e --task task.json").ends(1)


def test_post_expects_a_status_and_a_text(server: Daemon) -> None:
    save_task(server, modules.echo())
    post = "post --count 2 --target /api/v1/tasks --body task.json"
    Load(server, post).ends(1)
    Load(server, f"{post} --expect-status 201 --expect-text pending").ends(0)
    Load(server, f"{post} --expect-status 201 --expect-text completed").ends(1)


@pytest.mark.parametrize("words", [
    "health --task t", "register --check-results", "e2e --expect-status 200", "post --cleanup",
    "submit --expect-text x", "health --max-p99 50", "health --max-p99=", "e2e --expect-output=",
    "e2e --task load.json", "latency --timeout 1"])
def test_a_check_that_would_be_ignored_is_refused(server: Daemon, words: str) -> None:
    assert words.split()[1].rstrip("=") in Load(server, words).ends(2)


def test_cleanup_removes_only_what_the_run_made_even_after_a_signal(start_daemon: Start) -> None:
    daemon = start_daemon()

    def contents() -> list[object]:
        return [(item[f"{kind}_id"], kind == "task" and item["status"])
                for kind in ("task", "node", "module") for item in daemon.admin.items(f"{kind}s")]

    Load(daemon, "mixed --count 20").ends(0)
    save_task(daemon, modules.echo(), tags={"team": "a"})
    node = FakeNode(daemon, "idle")
    before = contents()
    for words in ("mixed --count 20", "batch --count 450 --task task.json"):
        Load(daemon, f"{words} --cleanup").ends(0)
        assert contents() == before
    for words in ("steady --rate 50 --seconds 100", "e2e --count 5"):
        node.heartbeat()
        load = Load(daemon, f"{words} --cleanup")
        eventually(lambda: len(daemon.admin.items("tasks")) > 2, "the load's tasks")
        load.signal(signal.SIGTERM)
        load.ends(-signal.SIGTERM)
        assert report()["errors"] == ["interrupted"] and contents() == before


@pytest.mark.clock
def test_signals_within_a_second_count_as_one(start_daemon: Start) -> None:
    daemon = start_daemon()
    load = Load(daemon, "steady --rate 50 --seconds 100 --cleanup")
    eventually(lambda: daemon.admin.items("tasks"), "the first task")
    daemon.signal(signal.SIGSTOP)  # The run must still be under way when the others arrive.
    for number in (signal.SIGTERM, signal.SIGTERM, signal.SIGHUP):
        load.signal(number)
        eventually(lambda: "stopping" in load.log(), "the notice")
    daemon.signal(signal.SIGCONT)
    load.ends(-signal.SIGTERM)
    assert report()["errors"] == ["interrupted"] and daemon.admin.items("tasks") == []


def test_a_first_signal_lets_a_cleanup_finish(server: Daemon) -> None:
    removals: list[bytes] = []
    is_signalled = threading.Event()

    def serve(client: socket.socket) -> None:
        while request := client.recv(65536):
            if request.startswith(b"DELETE"):
                removals.append(request)
                is_signalled.wait()
                client.sendall(b"HTTP/1.1 204 No Content\r\n\r\n")
            else:
                client.sendall(b'HTTP/1.1 201 Created\r\nContent-Length: 9\r\n\r\n"node_id"')

    with Listener(serve) as slow:
        load = Load(server, "register --count 3 --connections 1 --cleanup", url_of(slow))
        eventually(lambda: removals, "the cleanup")
        load.signal(signal.SIGTERM)
        eventually(lambda: "stopping" in load.log(), "the notice")
        is_signalled.set()
        load.ends(-signal.SIGTERM)
    assert report()["errors"] == ["interrupted"] and len(removals) == 3


def test_a_later_signal_ends_the_run_and_says_what_is_left(start_daemon: Start) -> None:
    daemon = start_daemon()
    with Freezer(daemon.port) as relay:
        load = Load(daemon, "mixed --rate 50 --seconds 99 --connections 2 --cleanup", url_of(relay))
        [task, *_] = eventually(lambda: daemon.admin.items("tasks"), "the first task")
        relay.freeze()
        load.signal(signal.SIGTERM)
        eventually(lambda: "stopping" in load.log(), "the notice")
        time.sleep(1.1)
        load.signal(signal.SIGTERM)
        assert load.wait() == -signal.SIGTERM
    run_id = task["tags"]["vcp-load"]
    assert load.stderr().decode().endswith(
        f"without writing the reports; the tasks have the tag vcp-load={run_id}; "
        f"the module is {task['module_id']}; the nodes' names contain {run_id}\n")


def test_the_meshs_own_authority_and_the_login(make_daemon: Start, programs: Programs) -> None:
    daemon = with_auto_tls(make_daemon).start()
    Load(daemon, "batch --count 600 --cleanup").ends(0)
    wrong = Load(daemon, f"health --ca-fingerprint sha256:{'0' * 64}")
    assert "is not from the authority" in wrong.ends(1)

    env = {"VCP_LOGIN_FILE": "login.json"}
    submit = ["vcp-load", "submit", "--count", "3", "--connections", "2", "--server", daemon.url]
    assert b"no login" in programs.run(*submit, "--login", env=env).stderr
    programs.run("vcp", "login", daemon.url, stdin=daemon.admin_token.encode(), env=env)
    assert programs.run(*submit, "--ca-file", daemon.ca_file, env=env).returncode == 1
    assert programs.run(*submit, "--login", env=env).returncode == 0
    assert len(daemon.admin.items("tasks")) == 3


def test_a_certificate_needs_a_known_authority_and_the_hosts_name(start_daemon: Start) -> None:
    identity = Identity(Path.cwd() / "tls")
    daemon = start_daemon(ca_file=identity.certificate, args=[
        "--tls-certificate", identity.certificate, "--tls-key", identity.key])
    trusting = "health --count 9 --connections 2 --ca-file tls/certificate.pem"
    Load(daemon, trusting).ends(0)
    assert "unknown authority" in Load(daemon, "health").ends(1)
    assert "not issued for" in Load(daemon, trusting, f"https://localhost:{daemon.port}").ends(1)
