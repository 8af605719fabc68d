# SPDX-License-Identifier: Apache-2.0
"""Federated learning on nodes of the mesh: a module trains where the data is."""

import random
import signal
from pathlib import Path

import pytest

from harness import models, modules, tasks
from harness.expect import invalid, ok, problem, status
from harness.models import Job, model
from harness.node import FakeNode
from harness.wait import eventually

PIXELS, HIDDEN, CLASSES = 64, 32, 10


@pytest.fixture(scope="module")
def digits(request):
    """The example client, as the build made it."""
    path = Path(request.config.getoption("--bin-dir")).parent / "examples" / "digits.wasm"
    assert path.exists(), "the examples are not built"
    return path.read_bytes()


def write_digits(directory, seed, count=60):
    """Digits that a small network tells apart: each lights up six pixels of its own."""
    draw = random.Random(seed)
    directory.mkdir(parents=True, exist_ok=True)
    with (directory / "digits.csv").open("w") as file:
        for _ in range(count):
            digit = draw.randrange(CLASSES)
            pixels = [draw.randrange(4) + (12 if pixel // 6 == digit else 0)
                      for pixel in range(PIXELS)]
            print(digit, *pixels, sep=",", file=file)
    return directory


def first_model(seed=1):
    draw = random.Random(seed)

    def weights(rows, columns):
        return [[draw.gauss(0, 0.1) for _ in range(columns)] for _ in range(rows)]

    return model(**{"hidden.weight": weights(PIXELS, HIDDEN), "hidden.bias": [0] * HIDDEN,
                    "out.weight": weights(HIDDEN, CLASSES), "out.bias": [0] * CLASSES})


def trainer(client, binary, **changes):
    return {"module_id": tasks.upload(client, binary), **changes}


def team(client, make_node, names, size, **changes):
    """Played nodes that only this test's job asks, and that job."""
    label = names("team")
    nodes = [make_node(labels={"team": label}) for _ in range(size)]
    wish = trainer(client, modules.echo(), labels={"team": label})
    return nodes, Job(client, model(w=[0, 0]), client=wish, **changes)


def send(node, lease, content, query="num_samples=1"):
    path = f"fl/jobs/{lease['fl']['job_id']}/rounds/{lease['fl']['round']}/updates?{query}"
    return node.client.send("POST", path, models.SAFETENSORS, content)


# --- with real nodes ----------------------------------------------------------------------------

def test_nodes_train_on_data_that_never_leaves_them(start_daemon, start_node, tmp_path, digits):
    daemon = start_daemon()
    for number in range(3):
        data = write_digits(tmp_path / f"data-{number}", seed=number)
        start_node(daemon, node_id=f"n{number}", args=["--fl-data", f"digits={data}"])
    client = daemon.submitter()
    wish = trainer(client, digits, config={"epochs": 5, "rate": 0.2},
                   labels={"data.digits": True})
    job = Job(client, first_model(), rounds=6, min_clients=3, client=wish)
    done = eventually(lambda: (info := job.status())["state"] != "running" and info,
                      "the end of the job", 90)
    assert done["state"] == "completed", done["reason"]
    first, last = job.round(1), job.round(6)
    assert [member["client_id"] for member in last["clients"]] == ["n0", "n1", "n2"]
    assert all(member["num_samples"] == 60 for member in last["clients"])
    assert last["metrics"]["accuracy"] > 0.9 > first["metrics"]["accuracy"]
    trainings = ok(client.get("tasks?task_type=federated_learning"))["items"]
    assert [task["status"] for task in trainings] == ["completed"] * 6


def test_a_node_shows_its_data_only_to_modules_of_whom_it_allows(start_daemon, start_node, tmp_path,
                                                                 digits):
    daemon = start_daemon()
    data = write_digits(tmp_path / "data", seed=1)
    start_node(daemon, args=["--fl-data", f"digits={data}", "--fl-owner", "ann"])
    bob, ann = daemon.submitter("bob"), daemon.submitter("ann")
    refused = Job(bob, first_model(), rounds=1, min_clients=1, client=trainer(bob, digits))
    told = eventually(lambda: next((task["failure"] or task for task in
                                    ok(bob.get("tasks"))["items"] if task["attempts"]), None),
                      "a refusal", 30)
    allowed = Job(ann, first_model(), rounds=1, min_clients=1, client=trainer(ann, digits))
    eventually(lambda: allowed.status()["state"] == "completed", "ann's job", 30)
    assert refused.status()["cohort"]["accepted"] == 0, told


def test_an_update_outlives_a_coordinator_that_is_away_and_a_node_that_stops(start_daemon,
                                                                             start_node):
    daemon = start_daemon()
    node = start_node(daemon)
    client = daemon.submitter("ann")
    job = Job(client, model({"num_samples": "1"}, w=[7]), rounds=1, min_clients=1,
              client=trainer(client, modules.late_echo()))
    compiled = node.data_dir / "compiled"  # the key of their MACs, and what is about to run
    eventually(lambda: len(list(compiled.iterdir())) > 1, "the training", 30)
    daemon.kill()
    eventually(lambda: "cannot send an update" in node.log(), "the end of the training", 30)
    node.signal(signal.SIGTERM)
    daemon.start()
    job = job.seen_by(daemon.submitter("ann"))
    job.reach(2)
    assert job.values() == {"w": [7]}
    assert node.wait() == 0


def test_a_node_refuses_data_that_is_not_there(programs, server, tmp_path):
    ended = programs.run("vcp-node", "--coordinator", server.url, "--data-dir", tmp_path / "n",
                         "--fl-data", f"x={tmp_path}/none")
    assert ended.returncode != 0 and b"--fl-data" in ended.stderr


# --- the contract, with played nodes ------------------------------------------------------------

def test_a_lease_carries_job_and_round_and_the_update_ends_it(client, make_node, names):
    nodes, job = team(client, make_node, names, 2, rounds=1, min_clients=2)
    leases = [node.lease_one() for node in nodes]
    for node, lease in zip(nodes, leases):
        assert lease["task_type"] == "federated_learning"
        assert lease["fl"] == {"job_id": job.id, "round": 1, "owner": job.info["owner"]}
        got = node.client.get(f"fl/jobs/{job.id}/model?round=1")
        assert models.values(got.body) == {"w": [0, 0]}
        assert node.client.get(f"blobs/{lease['input_blob']}/content").body == got.body
    ok(send(nodes[0], leases[0], model(w=[1, 1])), 202)
    ok(send(nodes[0], leases[0], model(w=[1, 1])), 200)
    ok(nodes[0].result(leases[0]))  # says again what the update has said
    assert job.status()["round"] == 1
    ok(send(nodes[1], leases[1], model({"num_samples": "3"}, w=[5, 5]), ""), 202)
    job.reach(2)
    assert job.values() == {"w": [4, 4]}
    assert [member["client_id"] for member in job.round(1)["clients"]] == sorted(
        node.node_id for node in nodes)


def test_the_timeline_of_a_private_training_names_no_node(client, make_node, names):
    privacy = {"mechanism": "gaussian", "clip": 1, "epsilon": 8, "delta": 1e-5}
    nodes, _ = team(client, make_node, names, 2, rounds=1, min_clients=2, privacy=privacy)
    leases = [node.lease_one() for node in nodes]
    ok(nodes[0].result(leases[0], status="trap", log="a patient's name"))
    shown = ok(client.get(f"tasks/{leases[0]['task_id']}/timeline"))
    assert (shown["anonymous"], shown["attempts"], shown["attempts_omitted"]) == (True, [], 0)


def test_the_settings_of_a_long_training_fit_their_schema(server, client, make_node, names):
    nodes, _ = team(client, make_node, names, 1, rounds=1, min_clients=1, round_timeout_sec=7200)
    settings = ok(client.get(f"tasks/{nodes[0].lease_one()['task_id']}/settings"))
    assert settings["requirements"]["max_execution_time_sec"] == 7200
    schemas = ok(server.anonymous.get("/openapi.json"))["components"]["schemas"]
    parts = schemas["TaskSettings"]["properties"]
    assert "maximum" not in parts["requirements"]["properties"]["max_execution_time_sec"]
    assert "maximum" not in parts["limits"]["properties"]["output_bytes"]


def test_a_node_that_sends_no_update_has_not_trained(client, make_node, names):
    nodes, job = team(client, make_node, names, 1, rounds=1, min_clients=1)
    lease = nodes[0].lease_one()
    problem(nodes[0].result(lease), 409)
    assert job.status()["cohort"]["accepted"] == 0
    ok(send(nodes[0], lease, model(w=[1, 1])), 202)


def test_who_fails_is_replaced(client, make_node, names):
    nodes, job = team(client, make_node, names, 2, rounds=1, min_clients=1)
    by_name = {node.node_id: node for node in nodes}

    def take():
        return next(((node, lease) for node in nodes for lease in node.lease()), None)

    node, lease = eventually(take, "a lease")
    ok(node.result(lease, status="trap", detail="no data"))
    other, lease = eventually(take, "a lease for the other node")
    assert other is not node and other.node_id in by_name
    ok(send(other, lease, model(w=[1, 1])), 202)
    job.reach(2)


def test_only_a_node_that_takes_part_may_read_and_send(client, make_node, names):
    nodes, job = team(client, make_node, names, 1, rounds=1, min_clients=1)
    stranger = make_node()
    problem(stranger.client.get(f"fl/jobs/{job.id}/model"), 404)
    fake = {"fl": {"job_id": job.id, "round": 1}}
    problem(send(stranger, fake, model(w=[1, 1])), 404)
    lease = nodes[0].lease_one()
    problem(send(nodes[0], lease, model(w=[1, 1]), "num_samples=1&client_id=another"), 403)


def test_a_lease_is_good_for_one_update_of_its_round(client, make_node, names):
    nodes, job = team(client, make_node, names, 1, rounds=9,
                      strategy={"name": "fedbuff", "buffer_size": 3})
    lease = nodes[0].lease_one()
    ok(send(nodes[0], lease, model(w=[1, 1])), 202)
    for value in range(2):
        job.update(1, f"c{value}", model(w=[1, 1]))
    job.reach(2)
    again = {"fl": {**lease["fl"], "round": 2}}
    assert "no active training lease" in problem(send(nodes[0], again, model(w=[9, 9])), 409)["detail"]


def test_a_training_ends_with_the_model_that_it_began_with(start_daemon):
    daemon = start_daemon(args=["--fl-keep-models", "1"])
    client = daemon.submitter("ann")
    slow = FakeNode(daemon, "slow")
    job = Job(client, model(w=[0]), rounds=9, min_clients=1,
              strategy={"name": "fedbuff", "buffer_size": 1},
              client=trainer(client, modules.echo()))
    first = slow.lease_one()
    job.update(1, "c", model(w=[1]))
    job.reach(2)
    task = ok(client.get(f"tasks/{first['task_id']}"))
    assert task["status"] == "cancelled"
    assert task["failure"]["detail"] == "the job needs no more updates from this task"
    assert slow.lease_one()["fl"]["round"] == 2


def test_a_node_and_a_client_of_one_name_are_two(client, make_node, names):
    nodes, job = team(client, make_node, names, 1, rounds=1, min_clients=2)
    name = nodes[0].node_id
    job.update(1, name, model(w=[2, 2]))
    accepted = ok(send(nodes[0], nodes[0].lease_one(), model(w=[4, 4])), 202)
    assert (accepted["client_id"], accepted["node"]) == (name, True)
    job.reach(2)
    assert job.values() == {"w": [3, 3]}
    members = job.round(1)["clients"]
    assert [member["client_id"] for member in members] == [name, name]
    assert sorted("node" in member for member in members) == [False, True]


def test_a_pause_calls_nodes_back_and_a_resume_asks_for_what_is_missing(client, make_node, names):
    nodes, job = team(client, make_node, names, 2, rounds=1, min_clients=2)
    leases = [node.lease_one() for node in nodes]
    ok(send(nodes[0], leases[0], model(w=[1, 1])), 202)
    ok(client.post(f"{job.path}/pause"))
    problem(send(nodes[1], leases[1], model(w=[1, 1])), 404, 409)
    ok(client.post(f"{job.path}/resume"))
    assert nodes[0].lease() == []
    lease = nodes[1].lease_one()
    ok(send(nodes[1], lease, model(w=[3, 3])), 202)
    job.reach(2)
    assert job.values() == {"w": [2, 2]}


def test_nobody_is_told_who_takes_part_in_a_private_job(client, make_node, names):
    privacy = {"mechanism": "gaussian", "clip": 1, "noise_multiplier": 1, "delta": 1e-5}
    nodes, job = team(client, make_node, names, 1, rounds=1, min_clients=1, privacy=privacy)
    lease = nodes[0].lease_one()
    task = ok(client.get(f"tasks/{lease['task_id']}"))
    assert task["assigned_nodes"] == [] and task["answers"] == []
    ok(send(nodes[0], lease, model(w=[1, 1])), 202)
    job.reach(2)
    info = ok(client.get(f"tasks/{lease['task_id']}?wait=10", timeout=30))
    assert nodes[0].node_id not in str(info)
    assert nodes[0].node_id not in str(ok(client.get(f"tasks/{lease['task_id']}/receipt")))


def test_training_goes_on_after_kill_9(start_daemon):
    daemon = start_daemon()
    nodes = [FakeNode(daemon, f"n{number}") for number in range(2)]
    client = daemon.submitter("ann")
    job = Job(client, model(w=[0]), rounds=2, min_clients=2, client=trainer(client, modules.echo()))
    leases = [node.lease_one() for node in nodes]
    ok(send(nodes[0], leases[0], model(w=[2])), 202)
    daemon.crash()
    job = job.seen_by(daemon.submitter("ann"))
    ok(send(nodes[0], leases[0], model(w=[2])), 200)
    ok(send(nodes[1], leases[1], model(w=[4])), 202)
    job.reach(2)
    assert job.values() == {"w": [3]}
    assert all(node.lease_one()["fl"]["round"] == 2 for node in nodes)


def test_a_module_that_nodes_cannot_train_with_is_refused(client):
    def refused(pointer, **client_member):
        invalid(client.post("fl/jobs", json=models.job_body(client=client_member)), pointer)

    refused("/client/module_id")
    refused("/client/module_id", module_id="sha256:" + "0" * 64)
    scalar = '(module (func (export "f") (result i32) (i32.const 1)))'
    refused("/client/module_id", module_id=tasks.upload(client, scalar))
    refused("/client/datas", module_id=tasks.upload(client, modules.echo()), datas=1)
    refused("/client/limits/scratch_bytes", module_id=tasks.upload(client, modules.echo()),
            limits={"scratch_bytes": 2 << 30})


def test_a_module_stays_while_a_job_needs_it(client):
    module = tasks.upload(client, modules.echo())
    job = Job(client, client=trainer(client, modules.echo()))
    problem(client.delete(f"modules/{module}"), 409)
    status(client.delete(job.path), 204)
    status(client.delete(f"modules/{module}"), 204)
