# SPDX-License-Identifier: Apache-2.0
"""The release that a node names in User-Agent."""

import pytest

from harness.expect import ok, status
from harness.node import FakeNode
from harness.wait import eventually


def beat_as(node, agent):
    ok(node.client.put(f"nodes/{node.node_id}/heartbeat", json={"telemetry": {}},
                       headers={"User-Agent": agent}))
    return ok(node.daemon.admin.get(f"nodes/{node.node_id}")).get("release")


def test_real_nodes_show_their_release(start_daemon, start_node):
    daemon = start_daemon(args=["--local-slots", 1])
    start_node(daemon)
    version = ok(daemon.admin.get("health"))["version"]
    eventually(lambda: [node.get("release") for node in daemon.admin.items("nodes")]
               == [version, version], "both releases")


@pytest.mark.parametrize(("agent", "release"), [
    ("ambient-vcp/1.2.3-rc.1 proxy/2", "1.2.3-rc.1"), ("ambient-vcp", None), ("curl/8.0", None),
    ("ambient-vcp/", None), ("ambient-vcp/<b>", None), ("ambient-vcp/" + 33 * "1", None)])
def test_each_heartbeat_replaces_the_release(node, agent, release):
    assert beat_as(node, "ambient-vcp/0.6.0") == "0.6.0"
    assert beat_as(node, agent) == release


def test_a_successor_of_the_same_name_does_not_inherit_it(server):
    beat_as(FakeNode(server, "reused"), "ambient-vcp/0.6.0")
    status(server.admin.delete("nodes/reused"), 204)
    FakeNode(server, "reused")
    assert "release" not in ok(server.admin.get("nodes/reused"))


def test_piped_columns_stay(vcp, node):
    beat_as(node, "ambient-vcp/9.8.7")
    listed = vcp("nodes").stdout
    assert listed.splitlines()[0].split()[-3:] == [b"SEEN", b"SHARE", b"PROBATION"]
    assert b"9.8.7" not in listed + vcp("top").stdout
    assert b"9.8.7" in vcp("nodes", "show", node.node_id).stdout
