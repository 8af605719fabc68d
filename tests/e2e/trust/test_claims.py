# SPDX-License-Identifier: Apache-2.0
"""A node's claims are checked against the real sandbox, as the submitter requested."""

import pytest

from harness import modules, tasks, zk
from harness.expect import invalid, ok, output_of
from harness.wait import eventually

RECHECK = {"mode": "recheck"}
REFEREED = {"mode": "quorum", "referee": True}
RETRIED = {"timeout", "node_error", "handed_back", "cancelled"}
TRUTH = b'"truth"'


@pytest.fixture
def team(make_node, names):
    """Fake nodes that receive only this test's tasks."""
    label = names("team")
    return [make_node(labels={"team": label}) for _ in range(4)]


def wanted(team):
    return tasks.requirements(labels=team[0].body["labels"])


def submit(client, team, verification, source=None, **changes):
    module = tasks.upload(client, source or modules.echo())
    return tasks.submit(client, module, requirements=wanted(team), verification=verification,
                        inputs="truth", **changes)["task_id"]


def answer(node, output=b"", status="ok", **changes):
    ok(node.result(node.lease_one(), output, status, **changes))


def ended(client, task):
    return ok(client.get(f"tasks/{task}?wait=60", timeout=90))


def judged(client, task, count):
    """Waits until `count` answers have been judged, and returns the judgements."""
    def look():
        answers = ok(client.get(f"tasks/{task}"))["answers"]
        found = [each["judgement"] for each in answers if each["judgement"] != "open"]
        return found if len(found) == count else None

    return eventually(look, "the answers are judged")


def record(server, node):
    info = ok(server.admin.get(f"nodes/{node.node_id}"))
    return info["confirmed_in_a_row"], info["disputed"]


def reportable_statuses(client):
    """Returns every status with which a node can end a task, according to /openapi.json."""
    document = ok(client.get("/openapi.json"))
    body = document["paths"]["/api/v1/tasks/{id}/result"]["post"]["requestBody"]
    name = body["content"]["application/json"]["schema"]["$ref"].rpartition("/")[2]
    statuses = set(document["components"]["schemas"][name]["properties"]["status"]["enum"])
    assert {"ok", "trap", "stack_overflow"} <= statuses
    return sorted(statuses - RETRIED - {"paused"})


@pytest.mark.parametrize("verification", [RECHECK, REFEREED, {"mode": "auto", "max_wrong": 1e-9}])
def test_no_false_claim_ends_a_task_or_earns_trust(server, client, team, verification):
    liar, honest, *_ = team
    for status in reportable_statuses(client):
        task = submit(client, team, verification)
        answer(liar, b"lie", status, exit_code=int(status == "exit_code"))
        answer(honest, TRUTH)
        info = ended(client, task)
        assert (info["status"], output_of(info)) == ("completed", TRUTH), status
        blame = "inconclusive" if status == "stack_overflow" else "disputed"
        assert [each["judgement"] for each in info["answers"]] == [blame, "accepted"], status
    assert record(server, liar)[0] == 0
    assert record(server, honest)[1] == 0


def test_an_overflow_that_the_recheck_has_too_fails_the_task(server, client, team):
    task = submit(client, team, RECHECK, modules.recursing())
    answer(team[0], status="stack_overflow")
    assert ended(client, task)["failure"]["reason"] == "stack_overflow"
    assert record(server, team[0]) == (0, 0)


def test_nobody_is_blamed_when_only_the_coordinator_overflows(server, client, team):
    task = submit(client, team, RECHECK, modules.recursing())
    for node in team:
        answer(node, b"from a larger stack")
    failure = ended(client, task)["failure"]
    assert failure["reason"] == "no_agreement" and "stack_overflow" in failure["detail"]
    assert {record(server, node) for node in team} == {(0, 0)}


def test_a_false_count_of_gas_does_not_reach_the_receipt(server, client, make_node):
    node = make_node(engine="another engine")
    task = submit(client, [node], RECHECK)
    answer(node, TRUTH, gas_used=10**9)
    assert 0 < ended(client, task)["result"]["gas_used"] < 10**6
    receipt = ok(client.get(f"tasks/{task}/receipt"))["receipt"]
    assert receipt["gas_used"] < 10**6 and receipt["engine"] != "another engine"
    assert record(server, node) == (0, 0)


def test_a_referee_overrules_a_majority(client, team):
    task = submit(client, team, {**REFEREED, "agree": 3})
    for node, output in zip(team, (b"lie", b"lie", TRUTH), strict=False):
        answer(node, output)
    assert output_of(ended(client, task)) == TRUTH
    assert ok(client.get(f"tasks/{task}/receipt"))["receipt"]["verification"] == {
        "mode": "quorum", "agree": 3, "max_replicas": 5, "adaptive": False,
        "accepted_adaptively": False, "referee": True, "rechecked": True}


def test_a_referee_settles_a_gang(client, team):
    wanted_twice = {**wanted(team), "min_nodes": 2}
    task = tasks.submit(client, requirements=wanted_twice, verification=REFEREED, inputs="truth")
    leases = {}

    def all_leased():
        leases.update((node, lease) for node in team for lease in node.lease())
        return len(leases) == len(team)

    eventually(all_leased, "the gang starts")
    for node, lease in leases.items():
        ok(node.result(lease, b"lie" if node is team[0] else TRUTH, rank=lease["rank"]))
    assert output_of(ended(client, task["task_id"])) == TRUTH * 2
    receipt = ok(client.get(f"tasks/{task['task_id']}/receipt"))["receipt"]
    assert receipt["verification"]["rechecked"]
    assert [each["judgement"] for each in receipt["answers"]].count("disputed") == 1


def test_votes_do_not_count_once_the_referee_has_run(client, team):
    task = submit(client, team, {**REFEREED, "max_replicas": 4})
    answer(team[0], b"lie")
    answer(team[1], b"another lie")
    assert judged(client, task, 2) == ["disputed"] * 2
    answer(team[2], b"lie")
    answer(team[3], b"lie")
    assert ended(client, task)["failure"]["reason"] == "no_agreement"


@pytest.mark.parametrize("member, value", [("adaptive", True), ("agree", 1)])
def test_a_referee_needs_two_answers_to_compare(client, member, value):
    module = tasks.upload(client, modules.echo())
    body = tasks.body(module, verification={**REFEREED, member: value})
    invalid(client.post("tasks", json=body), f"/verification/{member}")


def submit_proof(client, team, inputs):
    body = {"task_type": "zk_proof", "circuit_id": zk.provable(client), "inputs": inputs,
            "requirements": wanted(team)}
    return ok(client.post("tasks", json=body), 201)["task_id"]


def test_one_node_cannot_end_a_proof_that_can_be_made(client, team):
    task = submit_proof(client, team, {"a": 3, "b": 11})
    answer(team[0], status="trap")
    assert judged(client, task, 1) == ["disputed"]
    ok(team[1].result(team[1].lease_one(), **zk.product_proof()))
    assert ended(client, task)["status"] == "completed"


def test_a_proof_that_cannot_be_made_fails(server, client, team):
    task = submit_proof(client, team, {"a": 3})
    answer(team[0], status="trap")
    assert ended(client, task)["failure"]["reason"] == "trap"
    assert record(server, team[0])[1] == 0


def test_a_valid_proof_does_not_carry_another_exit_code(client, team):
    task = submit_proof(client, team, {"a": 3, "b": 11})
    ok(team[0].result(team[0].lease_one(), exit_code=9, **zk.product_proof()))
    assert judged(client, task, 1) == ["disputed"]
