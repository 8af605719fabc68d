# SPDX-License-Identifier: Apache-2.0
"""`reuse` never gives a task a result that it would have rejected from its own run."""

import time

import pytest

from harness import modules, tasks
from harness.expect import ok
from harness.wait import eventually

TRUTH = b'"truth"'


@pytest.fixture
def join(make_node, names):
    """Registers a node that can run the tasks from `submit`."""
    team = names("team")

    def make(**labels):
        return make_node(labels={"team": team, **labels}, features=["seed"])

    make.labels = {"team": team}
    return make


@pytest.fixture
def submit(client, join):
    module = tasks.upload(client, modules.echo())

    def make(labels=None, **changes):
        wanted = tasks.requirements(labels={**join.labels, **(labels or {})})
        members = {"requirements": wanted, "inputs": "truth", "reuse": True, **changes}
        return tasks.submit(client, module, **members)

    return make


@pytest.fixture
def is_reused(client, submit):
    def ask(**changes):
        task = submit(**changes)
        if "reused_from" not in task:
            ok(client.post(f"tasks/{task['task_id']}/cancel"))
        return "reused_from" in task

    return ask


def answer(node, output):
    ok(node.result(node.lease_one(), output))


def wait_for(client, task):
    return ok(client.get(f"tasks/{task['task_id']}?wait=60", timeout=90))


def catch(server, client, submit, liar):
    """Gets the node refuted on another task."""
    task = submit(inputs="other", verification={"mode": "recheck"}, max_retries=0)
    answer(liar, b"lie")
    assert wait_for(client, task)["failure"]["reason"] == "refuted"
    assert ok(server.admin.get(f"nodes/{liar.node_id}"))["disputed"] == 1


def test_only_a_result_of_a_node_that_the_task_allows_is_reused(join, submit, is_reused):
    stranger = join(site="elsewhere")
    submit()
    answer(stranger, b"made up")
    assert is_reused(labels={"site": "elsewhere"})
    assert not is_reused(labels={"site": "laboratory"})
    laboratory = join(site="laboratory")
    submit(labels={"site": "laboratory"})
    answer(laboratory, TRUTH)
    assert is_reused(labels={"site": "laboratory"}) and is_reused()


def test_a_label_does_not_cover_results_from_before_it(join, submit, is_reused):
    node = join()
    submit()
    answer(node, TRUTH)
    time.sleep(0.002)  # The server's clock counts milliseconds.
    ok(node.register(labels={**node.body["labels"], "audited": "yes"}))
    assert not is_reused(labels={"audited": "yes"})
    assert is_reused() and is_reused()  # The second task reuses the first, which did not run.


def test_unchecked_results_of_a_liar_are_not_reused(server, client, join, submit, is_reused):
    liar = join()
    submit()
    answer(liar, b"made up")
    assert is_reused()
    catch(server, client, submit, liar)
    assert not is_reused()


def test_checked_results_of_a_liar_are_reused(server, client, join, submit, is_reused):
    liar = join()
    task = submit(verification={"mode": "recheck"})
    answer(liar, TRUTH)
    wait_for(client, task)
    catch(server, client, submit, liar)
    assert is_reused(verification={"mode": "recheck"})


def test_a_liar_cannot_clear_its_results_by_leaving(server, join, submit, is_reused):
    liar = join()
    submit()
    answer(liar, b"made up")
    assert server.admin.delete(f"nodes/{liar.node_id}").status < 300
    assert not is_reused()


@pytest.mark.parametrize("reuse", [True, False])
@pytest.mark.parametrize("said", [TRUTH, b"made up"])
def test_a_result_that_the_coordinator_has_refuted_is_not_reused(client, join, submit, is_reused,
                                                                 reuse, said):
    uncaught, other = join(), join()
    submit()
    answer(uncaught, b"made up")
    checked = submit(verification={"mode": "recheck"}, reuse=reuse)
    answer(other, said)
    eventually(lambda: ok(client.get(f"tasks/{checked['task_id']}"))["status"] != "verifying",
               "the coordinator has run it")
    client.post(f"tasks/{checked['task_id']}/cancel")
    assert not is_reused()
    submit()
    answer(join(), TRUTH)
    assert is_reused()


def test_a_refuted_result_stays_unused_when_the_refuting_task_is_deleted(client, join, submit,
                                                                         is_reused):
    uncaught, other = join(), join()
    submit()
    answer(uncaught, b"made up")
    checked = submit(verification={"mode": "recheck"})
    answer(other, TRUTH)
    assert wait_for(client, checked)["status"] == "completed"
    assert client.delete(f"tasks/{checked['task_id']}").status == 204
    assert not is_reused()


def test_a_result_is_reused_as_long_as_its_task_is_kept(client, join, submit, is_reused):
    node = join()
    original = submit()
    answer(node, TRUTH)
    copy = submit()
    assert client.delete(f"tasks/{copy['task_id']}").status == 204
    assert submit()["reused_from"] == original["task_id"]
    assert ok(client.post("tasks/delete?all=true"))["deleted"] == 2
    assert not is_reused()


def test_a_refereed_quorum_gets_no_result_that_votes_decided(join, submit, is_reused):
    voting = {"mode": "quorum", "adaptive": False}
    refereed = {"mode": "quorum", "referee": True}
    nodes = join(), join()
    for verification in (voting, refereed):
        assert not is_reused(verification=refereed)
        submit(verification=verification)
        for node in nodes:
            answer(node, TRUTH)
        assert is_reused(verification=verification)
    assert is_reused(verification=voting)
