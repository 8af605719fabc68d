# SPDX-License-Identifier: Apache-2.0
"""What one owner may have beside others: pending and running tasks, its share, and its bytes."""

import os

import pytest

from harness import events, modules, tasks, zk
from harness.expect import b64, ok, problem, status
from harness.models import Job, job_body, model
from harness.node import FakeNode


def test_a_task_beyond_the_pending_quota_is_429_with_the_numbers(start_daemon):
    daemon = start_daemon(args=["--max-pending-per-owner", "2"])
    client = daemon.submitter("ann")
    module = tasks.upload(client, modules.echo())
    for _ in range(2):
        tasks.park(client, module)
    told = problem(client.post("tasks", json=tasks.parked(module)), 429)
    assert "2 pending tasks" in told["detail"]
    other = daemon.submitter("bob")
    tasks.park(other)


def test_a_batch_line_beyond_the_quota_harms_no_other(start_daemon):
    daemon = start_daemon(args=["--max-pending-per-owner", "1"])
    client = daemon.submitter("ann")
    module = tasks.upload(client, modules.echo())
    answers = tasks.batch(client, tasks.lines(tasks.parked(module), tasks.parked(module)))
    assert "task_id" in answers[0]
    assert answers[1]["problem"]["status"] == 429


def test_the_running_quota_of_an_owner_is_kept_and_explained(start_daemon):
    daemon = start_daemon(args=["--owners", "ann:max_running=1"])
    node = FakeNode(daemon, "n", slots=8)
    client = daemon.submitter("ann")
    module = tasks.upload(client, modules.echo())
    waiting = [tasks.submit(client, module) for _ in range(2)][1]
    leases = node.lease(8)
    assert len(leases) == 1
    told = ok(client.get(f"tasks/{waiting['task_id']}/explain"))
    assert told["waiting_for"] == "quota"
    ok(node.result(leases[0]))
    assert [lease["task_id"] for lease in node.lease(8)] == [waiting["task_id"]]


def test_shares_are_in_proportion_to_the_weights(start_daemon):
    daemon = start_daemon(args=["--owners", "ann:weight=3"])
    node = FakeNode(daemon, "n", slots=64)
    mine = {}
    for name in ("ann", "bob"):
        client = daemon.submitter(name)
        module = tasks.upload(client, modules.echo())
        mine[name] = {tasks.submit(client, module)["task_id"] for _ in range(12)}
    given = {lease["task_id"] for lease in node.lease(12)}
    assert len(given & mine["ann"]) == 9
    assert len(given & mine["bob"]) == 3


def test_a_priority_above_the_cap_counts_as_the_cap_and_is_explained(start_daemon):
    daemon = start_daemon(args=["--max-priority-per-owner", 4, "--owners", "ann:max_priority=9"])
    node = FakeNode(daemon, "n", slots=2)
    ann, bob = daemon.submitter("ann"), daemon.submitter("bob")
    capped = tasks.submit(bob, priority=9)["task_id"]
    usual = tasks.submit(ann)["task_id"]
    assert "its priority counts as 4" in ok(bob.get(f"tasks/{capped}/explain"))["explanation"]
    assert ok(bob.get("usage"))["items"][0]["max_priority"] == 4
    assert "max_priority" not in ok(ann.get("usage"))["items"][0]
    leases = [(lease["task_id"], lease["priority"]) for lease in node.lease(2)]
    assert leases == [(usual, 5), (capped, 4)]


def test_a_reservation_is_explained_to_its_task_and_to_those_behind(start_daemon):
    daemon = start_daemon(args=["--gang-patience-ms", 0])
    machine = {"bandwidth_mbps": 100, "cpu_cores": 4, "memory_gb": 1, "gpu_available": False}
    node = FakeNode(daemon, "n", slots=4, capabilities=machine)
    client = daemon.submitter("ann")
    submitted = [tasks.submit(client, limits={"memory_mb": size}) for size in (500, 900, 300)]
    assert len(node.lease(4)) == 1
    large, small = (ok(client.get(f"tasks/{task['task_id']}/explain")) for task in submitted[1:])
    assert (large["waiting_for"], large["nodes_reserved"]) == ("reservation", 1)
    assert "900 MiB on n," in large["explanation"]
    assert (small["waiting_for"], small["nodes_reserved"]) == ("reservation", 0)


def test_a_wrong_policy_is_named(programs):
    for text in ("ann", "ann:weight=0", "ann:max_running=1.5", "ann:max_objects=-1",
                 "ann:max_priority=10", "ann:max_priority=", "ann:colour=red"):
        ended = programs.run("vcpd", "--check-config", "--owners", text)
        assert ended.returncode == 2, ended
        assert b"owners" in ended.stderr, ended


# --- what is in memory of each thing that is named ------------------------------------------------

def test_an_owner_has_so_many_modules_blobs_circuits_and_tokens_for_clients(start_daemon):
    daemon = start_daemon(args=["--owners", "ann:max_objects=2"])
    ann, bob = daemon.submitter("ann"), daemon.submitter("bob")
    blob = ok(ann.send("POST", "blobs", "text/plain", b"one"), 201)["blob_id"]
    module = tasks.upload(ann, modules.echo())
    job = Job(ann)
    client = {"role": "fl_client", "fl": {"job_id": job.id, "client_id": "a"}}
    for refused in (ann.send("POST", "blobs", "text/plain", b"two"),
                    ann.send("POST", "modules", "text/wat", modules.trapping().encode()),
                    ann.post("circuits", json=zk.snarkjs("product", "verification_key")),
                    ann.post("tokens", json=client)):
        told = problem(refused, 507)["detail"]
        assert "has 2 modules, blobs, circuits" in told and "the limit is 2" in told
    status(ann.send("POST", "blobs", "text/plain", b"one"), 200)
    tasks.park(ann, module)
    tasks.park(bob)
    daemon.crash()
    problem(ann.post("tokens", json=client), 507)
    status(ann.delete(f"blobs/{blob}"), 204)
    status(ann.post("tokens", json=client), 201)


def test_an_owner_has_so_many_fl_jobs(start_daemon):
    daemon = start_daemon(args=["--max-fl-jobs-per-owner", "1"])
    ann = daemon.submitter("ann")
    job = Job(ann)
    assert "the limit is 1" in problem(ann.post("fl/jobs", json=job_body()), 507)["detail"]
    Job(daemon.submitter("bob"))
    status(ann.delete(job.path), 204)
    Job(ann)


def test_an_owner_takes_half_of_the_connections_for_what_lasts(start_daemon):
    daemon = start_daemon(args=["--max-connections", "8"])
    ann, bob = daemon.submitter("ann"), daemon.submitter("bob")
    streams = [events.Stream(ann) for _ in range(4)]
    told = problem(ann.get("events"), 429)["detail"]
    assert "owner ann has 4 waits, streams and transfers open" in told
    status(ann.get("tasks"), 200)
    with events.Stream(bob):
        pass
    for stream in streams:
        stream.__exit__()


# --- bytes --------------------------------------------------------------------------------------

MIB = 2**20


def stored(client, owner="ann"):
    return {item["owner"]: item["stored_bytes"] for item in client.items("usage")}.get(owner, 0)


@pytest.fixture
def limited(start_daemon):
    """A server where ann may store 2 MiB."""
    return start_daemon(args=["--owners", "ann:max_stored_mb=2"])


def upload(client, size):
    return client.send("POST", "blobs", "application/octet-stream", os.urandom(size))


def test_an_owner_at_its_quota_is_refused_and_others_notice_nothing(limited):
    ann, bob = limited.submitter("ann"), limited.submitter("bob")
    blob = ok(upload(ann, MIB), 201)["blob_id"]
    told = problem(upload(ann, MIB + 1), 507)["detail"]
    assert f"has stored {MIB} bytes" in told and f"the limit is {2 * MIB}" in told
    status(upload(bob, 3 * MIB), 201)
    status(ann.delete(f"blobs/{blob}"), 204)
    status(upload(ann, 2 * MIB), 201)


def test_everything_that_is_stored_counts_until_it_goes(start_daemon):
    daemon = start_daemon()
    ann = daemon.submitter("ann")
    node = FakeNode(daemon, "n")
    sizes = [0]

    def grows(by):
        sizes.append(stored(ann))
        assert sizes[-1] - sizes[-2] == by, sizes

    blob = ok(upload(ann, 100_000), 201)["blob_id"]
    grows(100_000)
    module = ok(ann.send("POST", "modules", "text/wat", modules.echo().encode()), 201)
    grows(module["size"])
    zk.provable(ann)
    circuit, = ann.items("circuits")
    assert stored(ann) - sizes[-1] > sum(circuit[name]["size"] for name in (
        "proving_key", "witness_generator"))
    sizes.append(stored(ann))
    first = model(w=[1.0])
    job = Job(ann, first)
    grows(len(first))
    lease = node.leased(ann, module_id=module["module_id"], input=b64(os.urandom(70_000)))
    grows(70_000)
    status(node.result(lease, os.urandom(80_000)), 200)
    grows(80_000)
    daemon.crash()
    assert stored(ann) == sizes[-1]
    status(ann.delete(job.path), 204)
    status(ann.delete(f"blobs/{blob}"), 204)
    status(ann.delete(f"modules/{module['module_id']}"), 204)
    grows(-len(first) - 100_000 - module["size"])


def test_owners_see_what_they_have_stored_and_administrators_see_all(limited, programs):
    ann, bob = limited.submitter("ann"), limited.submitter("bob")
    status(upload(ann, 1000), 201)
    status(upload(bob, 2000), 201)
    [own] = ann.items("usage")
    assert (own["owner"], own["stored_bytes"], own["max_stored_bytes"]) == ("ann", 1000, 2 * MIB)
    assert {"ann": 1000, "bob": 2000}.items() <= {
        item["owner"]: item["stored_bytes"] for item in limited.admin.items("usage", 1)}.items()
    assert b'vcp_stored_bytes{owner="bob"} 2000' in limited.admin.get("/metrics").body
    assert b'owner="bob"' not in ann.get("/metrics").body
    shown = programs.run("vcp", "--server", limited.url, "--token-file", limited.token_file(),
                         "usage").stdout.decode()
    assert ["ann", "1000", str(2 * MIB)] in [line.split() for line in shown.splitlines()]
