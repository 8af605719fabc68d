# SPDX-License-Identifier: Apache-2.0
"""A node that holds a lease breaks each rule of the protocol once. vcpd must reject the request,
change nothing, and still accept the correct result for that lease."""

import json

import pytest

from harness import tasks
from harness.expect import b64, ok, output_of, problem
from harness.node import FakeNode

NDJSON = "application/x-ndjson"
NOBODY = "00000000-0000-7000-8000-000000000000"


class Liar:
    """Sends arbitrary requests as a node that holds `lease`."""

    def __init__(self, node, other, lease):
        self.node, self.other, self.lease = node, other, lease
        self.result_path = f"tasks/{lease['task_id']}/result"
        self.path = f"nodes/{node.node_id}"

    def send(self, method, path, **options):
        return self.node.client.request(method, path, **options)

    def result(self, task_id=None, **changes):
        path = f"tasks/{task_id}/result" if task_id else self.result_path
        body = {**self.node.result_body(self.lease, b"a lie"), **changes}
        return self.send("POST", path, json=body)

    def raw_result(self, body):
        return self.send("POST", self.result_path, body=body,
                         headers={"Content-Type": "application/json"})

    def beat(self, leases=(), **telemetry):
        return self.send("PUT", f"{self.path}/heartbeat",
                         json={"telemetry": telemetry, "leases": list(leases)})

    def named(self, **changes):
        return {"task_id": self.lease["task_id"], "epoch": self.lease["epoch"], **changes}

    def registration(self, **changes):
        return self.send("POST", "nodes", json={**self.node.body, **changes})


# Each violation, and the expected status.
RULES = {
    # Results
    "a result of an epoch to come": (lambda n: n.result(epoch=n.lease["epoch"] + 1), 409),
    "a result of another rank": (lambda n: n.result(rank=1), 409),
    "a result of a rank beyond all": (lambda n: n.result(rank=2**40), 422),
    "a result of no task": (lambda n: n.result(task_id=NOBODY), 404),
    "a result in another's name": (lambda n: n.result(node_id=n.other.node_id), 403),
    "more output than the task may have": (lambda n: n.result(output=b64(bytes(1001))), 422),
    "gas that no task can use": (lambda n: n.result(gas_used=2**63), 422),
    "time that went backwards": (lambda n: n.result(execution_time_ms=-1), 422),
    "an exit code beyond an i32": (lambda n: n.result(exit_code=2**40), 422),
    "a success that can never run here": (lambda n: n.result(unfit=True), 422),
    "a status of its own": (lambda n: n.result(status="cancelled by me"), 422),
    "an output that is no base64": (lambda n: n.result(output="a lie"), 422),
    "a result cut short": (lambda n: n.raw_result(b'{"node_id":'), 400),
    "a result that is no UTF-8": (lambda n: n.raw_result(b'{"node_id":"\xff"}'), 400),
    "a result nested without end": (lambda n: n.raw_result(b"[" * 100_000), 400),
    # Heartbeats
    "another's heartbeat": (lambda n: n.send(
        "PUT", f"nodes/{n.other.node_id}/heartbeat", json={"telemetry": {}, "leases": []}), 403),
    "progress beyond the end": (lambda n: n.beat([n.named(progress=2)]), 422),
    "more leases than there are slots": (lambda n: n.beat([n.named()] * 5000), 422),
    "a load of a thousand percent": (lambda n: n.beat(cpu_usage_percent=1000), 422),
    "a reason without end for a pause": (lambda n: n.beat(paused="x" * 300), 422),
    # Lease requests
    "leases of another": (lambda n: n.send("POST", f"nodes/{n.other.node_id}/leases"), 403),
    "more leases than anybody gets": (lambda n: n.send("POST", f"{n.path}/leases?max=5000"), 422),
    "a wait for a day": (lambda n: n.send("POST", f"{n.path}/leases?max=1&wait=86400"), 422),
    # Registration
    "another's registration": (lambda n: n.registration(node_id=n.other.node_id), 403),
    "no slots": (lambda n: n.registration(slots=0), 422),
    "more threads than slots": (lambda n: n.registration(slots=1, threads=2), 422),
    "labels without end": (lambda n: n.registration(labels={str(i): "" for i in range(65)}), 422),
    # Routes and content that a node may not access
    "content that no lease of its needs": (
        lambda n: n.send("GET", f"modules/sha256:{'1' * 64}/content"), 404),
    "another's removal": (lambda n: n.send("DELETE", f"nodes/{n.other.node_id}"), 403),
    "a task of its own": (lambda n: n.send("POST", "tasks", json={}), 403),
    "a look at the task that it runs": (
        lambda n: n.send("GET", f"tasks/{n.lease['task_id']}"), 403),
}


@pytest.mark.parametrize("rule", RULES)
def test_a_broken_rule_changes_nothing(client, node, make_node, rule):
    lease = node.leased(client, limits={"output_bytes": 1000})
    breaks, expected = RULES[rule]
    problem(breaks(Liar(node, make_node(), lease)), expected)
    ok(node.result(lease, b"the truth"))
    task = ok(client.get(f"tasks/{lease['task_id']}?wait=10"))
    assert task["status"] == "completed" and output_of(task) == b"the truth"


def test_lines_that_break_rules_harm_no_other(client, node):
    """The rules also apply to each result in a batch."""
    lease = node.leased(client)
    wrong = [{}, {"task_id": NOBODY}, {"task_id": lease["task_id"], "epoch": -1}, [], 0, None]
    good = {"task_id": lease["task_id"], **node.result_body(lease, b"the truth")}
    body = "\n".join(json.dumps(line) for line in [*wrong, good])
    outcomes = node.client.send("POST", f"nodes/{node.node_id}/results", NDJSON, body).ndjson()
    assert [("problem" in outcome) for outcome in outcomes] == [True] * len(wrong) + [False]


def test_a_second_result_does_not_replace_the_first(client, node):
    lease = node.leased(client)
    ok(node.result(lease, b"the truth"))
    problem(node.result(lease, b"a lie"), 409)
    assert output_of(ok(client.get(f"tasks/{lease['task_id']}"))) == b"the truth"


@pytest.mark.clock
def test_a_node_that_takes_work_and_is_never_heard_again_costs_its_lease_only(start_daemon):
    daemon = start_daemon(args=["--lease-ttl-ms", "1000"])
    client = daemon.submitter("ann")
    task = tasks.submit(client)
    FakeNode(daemon, "silent").lease_one()
    honest = FakeNode(daemon, "honest")
    ok(honest.result(honest.lease_one(wait=20), b"the truth"))
    assert ok(client.get(f"tasks/{task['task_id']}?wait=10"))["status"] == "completed"
