# SPDX-License-Identifier: Apache-2.0
"""The demand in the API and in /metrics."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import modules, tasks
from harness.expect import invalid_parameter, ok, problem
from harness.node import FakeNode
from harness.programs import Daemon
from harness.wait import eventually


def demand(daemon, query=""):
    """Returns the threads, the waiting threads and the fewest nodes."""
    found = ok(daemon.admin.get(f"cluster/demand?{query}"))
    return found["threads"], found["waiting_threads"], found["min_nodes"]


def series(daemon):
    lines = daemon.admin.get("/metrics").body.decode().splitlines()
    return [line.removeprefix("vcp_demand_threads") for line in lines
            if line.startswith("vcp_demand_threads")]


@pytest.fixture
def mesh(start_daemon):
    return start_daemon(args=["--owners", "small:max_running=2", "--audit-percent", 0])


def test_a_task_counts_until_it_ends_and_its_successor_from_then_on(mesh):
    assert series(mesh) == ['{labels="",constraints="",memory_mb="256"} 0']
    first = tasks.submit(mesh.admin)["task_id"]
    for _ in range(3):
        tasks.submit(mesh.admin, after=[first])
    assert demand(mesh) == (1, 1, 1)
    node = FakeNode(mesh, "one")
    lease = node.lease_one()
    assert demand(mesh) == (1, 0, 0)
    mesh.restart()
    assert demand(mesh) == (1, 0, 0)
    ok(node.result(lease))
    eventually(lambda: demand(mesh) == (3, 3, 1), "the successors count")
    assert series(mesh) == ['{labels="",constraints="",memory_mb="256"} 3']


@pytest.mark.parametrize(("needs", "too_little", "enough"), [
    ({"labels": {"site": "a b"}}, "label=site=a", "label=site=a%20b&label=other=1"),
    ({"labels": {"ssd": True}}, "", "label=ssd=any"),
    ({"require_gpu": True}, "", "gpu=true"),
    ({"regions": ["eu", "us"]}, "", "region=us"),
    ({"node_type": "storage"}, "", "node_type=storage"),
    ({"min_bandwidth_mbps": 500}, "", "bandwidth_mbps=500"),
    ({"min_memory_gb": 8}, "memory_mb=8191", "memory_mb=8192"),
    ({}, "memory_mb=255", "memory_mb=256"),
    ({"min_nodes": 3}, "max_nodes=2", "max_nodes=3")])
def test_a_task_counts_only_for_a_pool_that_could_run_it(server, needs, too_little, enough):
    task = tasks.submit(server.admin, requirements=tasks.requirements(**needs), seed=1)
    try:
        assert demand(server, too_little) == (0, 0, 0)
        assert demand(server, enough) == (needs.get("min_nodes", 1),) * 3
    finally:
        server.admin.post(f"tasks/{task['task_id']}/cancel")


def test_a_quorum_calls_for_different_nodes_and_owners(mesh):
    tasks.submit(mesh.admin, verification={"mode": "quorum", "agree": 2, "adaptive": False,
                                           "distinct_owners": True})
    assert demand(mesh) == (2, 2, 2)
    FakeNode(mesh, "one").lease_one()
    assert demand(mesh) == (1, 0, 0)
    assert demand(mesh, "owner=other&label=node=one") == (2, 1, 2)
    assert demand(mesh, "owner=other&label=node=two") == (2, 1, 1)


def test_an_owners_quota_limits_its_demand(mesh):
    for _ in range(5):
        tasks.submit(mesh.submitter("small"))
    assert demand(mesh) == (2, 2, 1)
    FakeNode(mesh, "one").lease_one()
    assert demand(mesh) == (2, 1, 1)


def test_the_groups_are_escaped_and_bounded(mesh):
    module = tasks.upload(mesh.admin, modules.echo())
    odd = tasks.requirements(labels={"a": 'x"\\', "b": True}, require_gpu=True)
    many = [tasks.requirements(labels={"n": str(number)}) for number in range(300)]
    tasks.batch(mesh.admin, tasks.lines(*(tasks.body(module, requirements=each)
                                          for each in [odd] * 100 + many)))
    assert r'{labels="a=x\"\\,b",constraints="require_gpu",memory_mb="256"} 100' in series(mesh)
    assert '{labels="",constraints="unlisted",memory_mb="0"} 101' in series(mesh)
    assert sum(int(line.split()[-1]) for line in series(mesh)) == 400
    groups = ok(mesh.admin.get("cluster/demand"))["groups"]
    assert len(groups) == 200
    assert groups[0] == {"labels": odd["labels"], "constraints": "require_gpu", "memory_mb": 256,
                         "fits_pool": False, "threads": 100}
    assert demand(mesh, "label=n=99") == (1, 1, 1)


def test_the_demand_is_for_readers_with_a_valid_pool(server):
    ok(server.role("reader").get("cluster/demand"))
    problem(server.role("join").get("cluster/demand"), 403)
    invalid_parameter(server.admin.get("cluster/demand?label=site"), "label")
    invalid_parameter(server.admin.get("cluster/demand?memory_mb=0"), "memory_mb")


def test_gangs_and_quorums_hold_their_nodes_until_they_end(mesh: Daemon) -> None:
    def held(query: str = "") -> int:
        return int(ok(mesh.admin.get(f"cluster/demand?{query}"))["held_nodes"])

    FakeNode(mesh, "alone", slots=1).leased(mesh.admin)
    gang = tasks.submit(mesh.admin, requirements=tasks.requirements(min_nodes=2))
    assert held() == 0
    with ThreadPoolExecutor(2) as pool:
        list(pool.map(FakeNode.lease_one, [FakeNode(mesh, name, slots=1) for name in ("a", "b")]))
    assert (held(), held("label=node=a"), demand(mesh)[2]) == (2, 1, 0)
    tasks.submit(mesh.admin, verification={"mode": "quorum", "agree": 2, "adaptive": False})
    voters = [FakeNode(mesh, name, slots=1) for name in ("c", "d")]
    with ThreadPoolExecutor(2) as pool:
        leases = list(pool.map(FakeNode.lease_one, voters))
    ok(voters[0].result(leases[0]))
    assert held() == 4
    ok(voters[1].result(leases[1]))
    ok(mesh.admin.post(f"tasks/{gang['task_id']}/cancel"))
    assert held() == 0
