# SPDX-License-Identifier: Apache-2.0
"""The coordinator's log, which operators read, and the node's log, which its owner reads."""

import json
import re

import pytest

from harness import modules, tasks
from harness.expect import ok, status
from harness.node import FakeNode
from harness.programs import HEARTBEAT_INTERVAL
from harness.wait import eventually


def logged(process, pattern, timeout=20):
    """Waits for a log line that matches the pattern, and returns the match."""
    return eventually(lambda: re.search(pattern, process.log(), re.MULTILINE),
                      f"in the log: {pattern}", timeout)


def token_id(client):
    """Returns the id of the administrator's token, which the log shows in place of the secret."""
    made = [token for token in client.items("tokens") if token["role"] == "admin"]
    assert len(made) == 1
    return made[0]["token_id"]


# --- the coordinator ----------------------------------------------------------------------------

def test_registrations_and_removals_are_logged_with_who_did_it(server, names):
    node = FakeNode(server, names("node"))
    logged(server,
           rf"info node {node.node_id} was registered by=join owner=default token_id=\S{{36}} ")
    logged(server, rf"info node is online: {node.node_id}$")
    status(server.admin.delete(f"nodes/{node.node_id}"), 204)
    who = token_id(server.admin)
    logged(server, rf"info node {node.node_id} was removed by=admin owner=default token_id={who} ")


def test_drains_are_logged(server, node):
    status(server.admin.post(f"nodes/{node.node_id}/drain"), 200)
    logged(server, rf"info node {node.node_id} is draining by=admin ")
    logged(server, rf"info node is draining: {node.node_id}$")


def test_tokens_are_logged_without_their_secrets_and_names(server):
    body = {"role": "submitter", "owner": "alice", "name": "one\n2026-01-01T00:00:00Z error two"}
    made = ok(server.admin.post("tokens", json=body), 201)
    status(server.admin.delete(f"tokens/{made['token_id']}"), 204)
    logged(server, rf"info token {made['token_id']} was created: submitter of alice by=admin ")
    logged(server, rf"info token {made['token_id']} was revoked by=admin ")
    assert made["token"] not in server.log()
    assert "error two" not in server.log()


def test_a_node_that_goes_and_comes_is_logged(start_daemon, names):
    daemon = start_daemon(env={HEARTBEAT_INTERVAL: "1000"})
    node = FakeNode(daemon, names("node"))
    logged(daemon, rf"info node is offline: {node.node_id}$")
    ok(node.heartbeat())
    logged(daemon, rf"info node is online: {node.node_id}$")


@pytest.mark.clock
def test_many_nodes_at_once_take_few_lines(start_daemon, names):
    daemon = start_daemon(env={HEARTBEAT_INTERVAL: "1000"})
    nodes = [FakeNode(daemon, names("node")) for _ in range(40)]
    gone = re.compile(r"info (?:(\d+) nodes are|node is) offline: ")

    def lines():
        found = gone.findall(daemon.log())
        return found if sum(int(count or 1) for count in found) == len(nodes) else None

    assert len(eventually(lines, "all nodes offline", 30)) < len(nodes) / 2


def test_settings_are_logged_at_the_start(start_daemon):
    daemon = start_daemon(env={"VCP_LEASE_TTL_MS": "5000"})
    line = logged(daemon, r"info settings other than the defaults: (.*)$")[1]
    assert "lease_ttl_ms=5000" in line
    assert f"data_dir={daemon.data_dir}" in line
    assert "retain_events" not in line


def test_json_lines_name_who_did_it(start_daemon):
    daemon = start_daemon(env={"VCP_LOG_FORMAT": "json"})
    made = ok(daemon.admin.post("tokens", json={"role": "reader"}), 201)
    logged(daemon, f"token {made['token_id']} was created")
    lines = [json.loads(line) for line in daemon.stderr().splitlines()]
    created = f"token {made['token_id']} was created"
    line = next(line for line in lines if created in line["message"])
    assert line["level"] == "info"
    assert line["token_id"] == token_id(daemon.admin)
    assert line["peer"] == "127.0.0.1"


# --- the node -----------------------------------------------------------------------------------

def node_status(programs, agent, *arguments):
    run = programs.run("vcp-node", "status", "--data-dir", agent.data_dir, *arguments)
    assert run.returncode == 0, run.stderr
    return run.stdout.decode()


def test_an_owner_sees_what_a_node_ran_for_whom_and_at_what_cost(server, real_node, programs,
                                                                 client):
    task = tasks.completed(client, modules.echo())
    logged(real_node, rf"ran task {task['task_id']} for {task['owner']}: ok, \S+ s, \S+ gas$")

    def record():
        known = json.loads(node_status(programs, real_node, "--json"))
        return known if task["owner"] in [item["owner"] for item in known["owners"]] else None

    known = eventually(record, "the task in the record")
    cost = next(item for item in known["owners"] if item["owner"] == task["owner"])
    assert cost["tasks"] == 1
    assert cost["gas"] == task["result"]["gas_used"]
    assert known["latest"][0]["task_id"] == task["task_id"]
    assert known["latest"][0]["status"] == "ok"
    stands = f"Node {real_node.node_id} of {server.url} takes work."
    eventually(lambda: stands in node_status(programs, real_node), "the node's state")
    text = node_status(programs, real_node)
    assert task["owner"] in text and task["task_id"] in text


def test_the_record_of_a_node_outlives_it(server, start_node, programs, client, names):
    agent = start_node(server, node_id=names("agent"), args=["--label", "only=this"])
    wanted = tasks.requirements(labels={"only": "this"})
    first = tasks.completed(client, modules.echo(), requirements=wanted)
    agent.terminate()
    assert "has stopped." in node_status(programs, agent)
    agent.start()
    second = tasks.completed(client, modules.echo(), requirements=wanted)
    agent.terminate()
    known = json.loads(node_status(programs, agent, "--json"))
    assert known["owners"][0]["tasks"] == 2
    assert [run["task_id"] for run in known["latest"]] == [second["task_id"], first["task_id"]]


def test_status_says_where_it_looked(programs, tmp_path):
    run = programs.run("vcp-node", "status", "--data-dir", tmp_path)
    assert run.returncode == 1
    assert str(tmp_path) in run.stderr.decode()
