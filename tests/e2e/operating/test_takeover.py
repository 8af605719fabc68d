# SPDX-License-Identifier: Apache-2.0
"""Two coordinators share a database: one leads, and the other takes over when it fails."""

import signal
import threading
import time

import pytest

import ambient_vcp
from harness import modules, tasks
from harness.expect import ok, problem
from harness.postgresql.shared import Database, Pair, ready, stands_by, stands_by_for, status_of
from harness.programs import Daemon, NodeAgent
from harness.wait import eventually

LONGEST_S = 10


@pytest.fixture(scope="module")
def cluster():
    found = Database()
    yield found
    found.end()


@pytest.fixture
def database(cluster):
    """An empty database, without the tables and objects of earlier tests."""
    cluster.query("drop owned by vcp cascade")
    cluster.query("drop schema if exists public cascade; create schema public")
    return cluster


@pytest.fixture
def pair(programs, database, tmp_path):
    made = Pair(programs, tmp_path, database)
    yield made
    for daemon in (made.leader, made.other):
        programs.end(daemon)


def submit(daemon, key, module_id):
    """Submits a task, retrying even across a takeover, and returns its id."""
    body = {"task_type": "wasm_execution", "module_id": module_id,
            "requirements": {"min_nodes": 1, "max_execution_time_sec": 60}}
    while True:
        try:
            answer = daemon.client(daemon.token_of_all).post(
                "tasks", json=body, headers={"Idempotency-Key": key})
            if answer.status != 503:
                return ok(answer, 201)["task_id"]
        except OSError:
            pass
        time.sleep(0.05)


def test_who_stands_by_says_so_and_where_the_leader_is(pair):
    other = pair.other.anonymous
    assert other.get("/healthz").status == 200
    assert "vcp_leads 0" in other.get("/metrics").body.decode()
    assert pair.leader.url in problem(other.get("/readyz"), 503)["detail"]
    refused = other.get("tasks")
    assert pair.leader.url in problem(refused, 503)["detail"]
    assert refused.header("Retry-After")
    assert "vcp_leads 1" in pair.leader.admin.get("/metrics").body.decode()


@pytest.mark.clock
def test_everything_acknowledged_is_there_within_ten_seconds_of_a_kill(pair):
    pair.token_of_all = pair.leader.admin_token
    module_id = tasks.upload(pair.leader.admin, modules.echo())
    acknowledged = {}
    stopping = threading.Event()

    def load(name):
        for number in range(10**6):
            if stopping.is_set():
                return
            key = f"{name}-{number}"
            acknowledged[key] = submit(pair, key, module_id)

    threads = [threading.Thread(target=load, args=(name,), daemon=True) for name in "abcd"]
    for thread in threads:
        thread.start()
    eventually(lambda: len(acknowledged) > 50, "some tasks are acknowledged")
    pair.crash()
    assert pair.without_service[0] < LONGEST_S
    before = len(acknowledged)
    eventually(lambda: len(acknowledged) > before + 20, "the next leader takes tasks")
    stopping.set()
    for thread in threads:
        thread.join(30)
    client = pair.client(pair.token_of_all)
    listed = [task["task_id"] for task in client.items("tasks")]
    assert sorted(listed) == sorted(acknowledged.values())
    key = next(iter(acknowledged))
    assert submit(pair, key, module_id) == acknowledged[key]
    assert client.get(f"modules/{module_id}/content").body.startswith(b"\0asm")
    assert client.get(f"modules/{module_id}").status == 200


def test_who_was_stopped_past_its_term_answers_nothing_from_old_state(pair):
    old, admin = pair.leader, pair.leader.admin_token
    old.signal(signal.SIGSTOP)
    pair.taken_over()
    module_id = tasks.upload(pair.client(admin), modules.echo())
    old.signal(signal.SIGCONT)
    answer = eventually(lambda: status_of(old, f"modules/{module_id}"), "the old leader answers")
    assert answer == 503
    eventually(lambda: stands_by_for(old, pair.leader), "the old leader stands by")


@pytest.mark.clock
def test_a_leader_that_is_told_to_stop_is_followed_at_once(pair):
    assert pair.leader.terminate() == 0
    pair.taken_over()
    assert pair.without_service[0] < LONGEST_S / 2


def test_all_goes_on_by_itself_after_the_database_was_away(pair, database):
    admin = pair.leader.admin_token
    module_id = tasks.upload(pair.leader.admin, modules.echo())
    database.crash()
    eventually(lambda: status_of(pair.leader, "/readyz") == 503, "the leader is not ready")
    # A leader that gives up closes its connections, so only the next role answers reliably.
    eventually(lambda: stands_by(pair.leader), "the leader gives up")
    refused = pair.leader.anonymous.get("tasks")
    assert refused.status == 503
    assert refused.header("Retry-After")
    database.start()
    both = (pair.leader, pair.other)
    eventually(lambda: 200 in [status_of(daemon, "/readyz") for daemon in both], "one leads", 30)
    leading = next(daemon for daemon in both if status_of(daemon, "/readyz") == 200)
    assert leading.client(admin).get(f"modules/{module_id}").status == 200


def test_a_coordinator_without_the_key_of_the_log_refuses_to_start(pair, programs, database,
                                                                   tmp_path):
    stranger = Daemon(programs, tmp_path / "stranger", args=["--store", database.url])
    stranger.launch_only()
    assert stranger.wait() == 1
    assert "copy log.key" in stranger.log()
    programs.end(stranger)


def test_a_database_that_cannot_be_used_is_named_at_the_start(programs, tmp_path):
    for number, url in enumerate(["postgresql:///postgres?host=/nowhere", "mysql://db"]):
        done = programs.run("vcpd", "--data-dir", tmp_path / str(number), "--store", url)
        assert done.returncode != 0
        assert url.split("=")[-1] in done.stderr.decode()


def test_nodes_and_clients_that_know_both_find_the_leader(pair, programs, tmp_path):
    both = f"{pair.other.url},{pair.leader.url}"
    token = pair.leader.token_file()
    agent = NodeAgent(programs, tmp_path / "node", pair, url=both).start()
    module = tmp_path / "echo.wat"
    module.write_text(modules.echo())

    def run():
        return programs.run("vcp", "--server", both, "--token-file", token, "submit", module,
                            "--input", "-", "--wait", stdin=b"hello")

    assert run().stdout == b"hello"
    pair.leader.kill()
    after = run()
    assert (after.returncode, after.stdout) == (0, b"hello"), after.stderr
    programs.end(agent)


def test_the_python_package_finds_the_leader(pair):
    both = f"{pair.other.url}, {pair.leader.url}"
    with ambient_vcp.Mesh(both, pair.leader.admin_token, ca_file=pair.ca_file) as mesh:
        assert len(mesh.nodes()) == 0
        pair.leader.kill()
        assert len(mesh.nodes()) == 0


def test_a_mesh_moves_into_the_database_and_out_again(programs, database, tmp_path):
    daemon = Daemon(programs, tmp_path / "moved").start()
    task_id = tasks.park(daemon.admin)["task_id"]
    module_id = tasks.upload(daemon.admin, modules.echo())
    key = daemon.anonymous.get("/log/key").body
    assert daemon.terminate() == 0

    def move(direction):
        done = programs.run("vcpd", "--data-dir", daemon.data_dir, "--store", database.url,
                            direction)
        assert done.returncode == 0, done.stderr
        return done.stdout

    moved_in = move("--move-in")
    assert b"sha256:" in moved_in
    refused = programs.run("vcpd", "--data-dir", daemon.data_dir)
    assert refused.returncode == 1, "the original would continue the log too"
    daemon.args = ["--store", database.url]
    ready(daemon.start())
    assert daemon.admin.get(f"tasks/{task_id}").status == 200
    assert daemon.admin.get(f"modules/{module_id}").status == 200
    assert daemon.anonymous.get("/log/key").body == key
    assert daemon.terminate() == 0
    move("--move-out")
    daemon.args = []
    daemon.start()
    assert daemon.admin.get(f"tasks/{task_id}").status == 200
    programs.end(daemon)


def test_the_receipts_stay_one_log(pair):
    key = pair.leader.anonymous.get("/log/key").body
    pair.crash()
    assert pair.leader.anonymous.get("/log/key").body == key
