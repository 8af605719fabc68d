# SPDX-License-Identifier: Apache-2.0
"""The programs cope with proxies, latency and silence between them and their coordinator."""

import contextlib
import socket
import subprocess

import pytest

from harness import modules, tasks
from harness.expect import b64, ok, output_of
from harness.fakes.relay import Relay
from harness.programs import HEARTBEAT_INTERVAL, LEASE_TTL, NodeAgent
from harness.wait import eventually


def http(status, body, content_type="text/plain", headers=""):
    return (f"HTTP/1.1 {status}\r\nContent-Type: {content_type}\r\nConnection: close\r\n"
            f"{headers}Content-Length: {len(body)}\r\n\r\n{body}").encode()


NOT_THE_COORDINATOR = {
    "no backend": http("404 Not Found", "404 page not found\n"),
    "a gateway": http("502 Bad Gateway", "<html><title>502 Bad Gateway</title></html>",
                      "text/html"),
    "a firewall": http("403 Forbidden", "<html><title>Blocked</title></html>", "text/html"),
    "another API": http("401 Unauthorized", '{"message":"no credentials"}', "application/json"),
    "a login page": http("200 OK", "<html><title>Welcome</title></html>", "text/html"),
    "a way to one": http("302 Found", "", headers="Location: http://login.example.org/\r\n"),
}


@pytest.fixture
def relay_to():
    made = []

    def make(daemon, **options):
        made.append(Relay(daemon.port, **options))
        return made[-1]

    yield make
    for relay in made:
        relay.close()


@pytest.fixture
def start_node_behind(programs, tmp_path):
    """Starts a vcp-node that reaches its coordinator through a relay."""
    made = []

    def start(daemon, relay, **options):
        node = NodeAgent(programs, tmp_path / "behind", daemon, **options)
        made.append(node)
        node.launch(["--coordinator", relay.url, "--token-file", node.token_file,
                     "--node-id", node.node_id, "--data-dir", node.data_dir, *node.args])
        eventually(node.online, f"{node.node_id} online")
        return node

    yield start
    for node in made:
        programs.end(node)


def test_a_node_outlasts_whatever_answers_in_place_of_its_coordinator(
        start_daemon, relay_to, start_node_behind):
    daemon = start_daemon(env={LEASE_TTL: "8000", HEARTBEAT_INTERVAL: "2000"})
    relay = relay_to(daemon)
    node = start_node_behind(daemon, relay, args=["--heartbeat-sec", "1"])
    for answer in NOT_THE_COORDINATOR.values():
        enough = relay.answered + 3
        relay.answer(answer)
        eventually(lambda enough=enough: relay.answered >= enough, "the node asking")
    relay.answer(None)
    # The lease may have gone to a poll that the relay had just cut, and must then expire.
    task = tasks.completed(daemon.submitter(), modules.echo(), wait=60, input=b64(b"still here"))
    assert output_of(task) == b"still here"
    assert node.running()
    assert node.log().count("retrying until the coordinator answers") <= 2 * len(
        NOT_THE_COORDINATOR), "it says so once a silence"


def test_a_result_that_could_not_be_handed_in_is_not_lost(start_daemon, relay_to,
                                                          start_node_behind):
    daemon = start_daemon()
    relay = relay_to(daemon)
    start_node_behind(daemon, relay, args=["--heartbeat-sec", "1"])
    relay.answer_some(b"/result", NOT_THE_COORDINATOR["no backend"])
    client = daemon.submitter()
    task = tasks.submit(client, input=b64(b"kept"))
    eventually(lambda: relay.answered >= 3, "the node trying")
    relay.answer_some(None, None)
    ended = ok(client.get(f"tasks/{task['task_id']}?wait=60", timeout=90))
    assert output_of(ended) == b"kept"
    assert ended["attempts"] == 1


def test_a_node_far_away_runs_tasks(start_daemon, relay_to, start_node_behind):
    daemon = start_daemon()
    start_node_behind(daemon, relay_to(daemon, delay=0.1))
    task = tasks.completed(daemon.submitter(), modules.echo(), input=b64(b"far away"))
    assert output_of(task) == b"far away"


@pytest.mark.address("::1")
def test_a_dead_address_of_a_name_does_not_keep_the_others_from_answering(programs, server):
    """Needs `localhost` to be both ::1 and 127.0.0.1; otherwise it only checks connectivity."""
    with contextlib.ExitStack() as opened:
        dead = opened.enter_context(socket.socket(socket.AF_INET6))
        dead.bind(("::1", server.port))
        dead.listen(0)
        for _ in range(4):  # A full accept queue silently drops further connections.
            waiting = opened.enter_context(socket.socket(socket.AF_INET6))
            waiting.setblocking(False)
            waiting.connect_ex(("::1", server.port))
        run = programs.run("vcp", "--server", f"http://localhost:{server.port}", "--token-file",
                           server.token_file(), "nodes", "list", timeout=30)
        assert run.returncode == 0, run.stderr


def test_vcp_says_what_answered_in_place_of_the_coordinator(programs, server, relay_to):
    relay = relay_to(server)
    relay.answer(NOT_THE_COORDINATOR["a login page"])
    run = programs.run("vcp", "--server", relay.url, "nodes", "list")
    assert run.returncode == 1
    assert b"it is not a coordinator: 200: Welcome" in run.stderr


def test_vcp_outlasts_a_restart_while_it_waits(programs, start_daemon, start_node, tmp_path):
    daemon = start_daemon()
    module = tmp_path / "echo.wat"
    module.write_text(modules.echo())
    settings = {"VCP_SERVER": daemon.url, "VCP_TOKEN": daemon.token("submitter")}
    with subprocess.Popen([programs.path("vcp"), "submit", module],
                          env=programs.environment(settings), stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE) as waiting:
        waiting.stdin.write(b"patience")
        waiting.stdin.close()
        task = eventually(lambda: ok(daemon.submitter().get("tasks"))["items"], "the task")[0]
        daemon.terminate()
        # Stopping ends the long poll, so vcp may first say what the task is waiting for.
        said = next(line for line in waiting.stderr if not line.startswith(b"vcp: pending: "))
        assert f"task {task['task_id']} continues".encode() in said, said
        daemon.start()
        start_node(daemon)
        assert waiting.stdout.read() == b"patience"
        assert waiting.wait(60) == 0
