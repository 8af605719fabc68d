# SPDX-License-Identifier: Apache-2.0
"""A long poll or a stream gives up its connection when its client has gone."""

import json
import re
import socket

import pytest

from harness import modules, tasks
from harness.expect import ok
from harness.rest import authorized
from harness.wait import eventually


def open_connections(server):
    """Returns the number of connections besides the one that asks."""
    metrics = server.admin.get("/metrics").body.decode()
    return int(re.search(r"^vcp_\w*connections (\d+)$", metrics, re.MULTILINE)[1]) - 1


def request(server, path, body=None):
    if body is None:
        return authorized(server, target=f"/api/v1/{path}")
    text = json.dumps(body).encode()
    return authorized(server, "Content-Type: application/json", f"Content-Length: {len(text)}",
                      method="POST", target=f"/api/v1/{path}") + text


@pytest.mark.parametrize("kind", ["task", "submission", "set", "leases", "logs", "events",
                                  "events of a task"])
def test_the_connection_of_a_client_that_has_gone_is_closed(server, node, kind):
    task = tasks.park(server.admin)["task_id"]
    of = ok(server.admin.post("sets", json={"tasks": 1}), 201)["set_id"]
    parked = tasks.parked(tasks.upload(server.admin, modules.echo()))
    path, body = {"task": (f"tasks/{task}?wait=3600", None),
                  "submission": ("tasks?wait=3600", parked),
                  "set": (f"sets/{of}?wait=3600", None),
                  "leases": (f"nodes/{node.node_id}/leases?wait=60", {}),
                  "logs": (f"nodes/{node.node_id}/logs?wait=60", {"parts": []}),
                  "events": ("events", None),
                  "events of a task": (f"tasks/{task}/events", None)}[kind]
    with server.raw(timeout=1) as connection:
        connection.send(request(server, path, body))
        with pytest.raises(TimeoutError):
            connection.response()
    eventually(lambda: open_connections(server) == 0, "the connection is closed", 30)


def test_a_client_that_has_only_finished_sending_still_gets_its_answer(server, node):
    task = node.submit(server.admin)["task_id"]
    with server.raw() as connection:
        connection.send(request(server, f"tasks/{task}?wait=3600"))
        connection.socket.shutdown(socket.SHUT_WR)
        connection.buffer = connection.read()  # The server has noticed, and sends a first byte.
        ok(node.result(node.lease_one()))
        assert ok(connection.response())["status"] == "completed"
