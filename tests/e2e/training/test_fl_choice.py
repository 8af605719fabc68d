# SPDX-License-Identifier: Apache-2.0
"""Jobs that keep their best model, and end when it no longer improves."""

import tarfile

import pytest

from harness.expect import invalid, ok, problem, status
from harness.models import Job, job_body, model, values

LOSS = {"metric": "loss", "goal": "min"}


def create(client, **rule):
    return Job(client, model(w=[0.0]), rounds=20, min_clients=1, keep_best=LOSS | rule)


def report(job, number, **losses):
    for name, loss in losses.items():
        status(job.evaluate(number, name, 10, {"loss": loss}), 204)


def play(job, *rounds):
    """Runs a round for each dict of losses by client. Round n produces the weight n."""
    for number, losses in enumerate(rounds, job.status()["round"]):
        job.train(number, a=model(w=[float(number)]))
        report(job, number, **losses)
    return job.status()


def get_best(job):
    return job.client.get(f"{job.path}/model?best=true")


def best_round(job):
    [weight] = values(status(get_best(job), 200).body)["w"]
    return weight


def test_only_rounds_over_the_same_clients_are_compared(client):
    job = create(client)
    assert "loss" in problem(get_best(job), 404)["detail"]
    shown = play(job, {"a": 0}, {"a": 4, "b": 4}, {"b": 1, "a": 5}, {"a": 1}, {"a": 1, "c": 1},
                 {"a": 3, "b": 3})
    assert shown["best"] == {"round": 3, "value": 3, "client_count": 2, "clipped": False,
                             "rounds_no_better": 1, "rounds_not_compared": 2, "plateau": False}
    assert best_round(job) == 3
    report(job, 4, b=2)
    assert best_round(job) == 4


def test_a_job_ends_when_its_patience_does_and_can_be_extended(client):
    job = create(client, goal="max", patience=2, min_improvement=0.5)
    both = {"a": 1, "b": 1}
    assert play(job, both, {"a": 1.2, "b": 1.2}, {"a": 0}, {})["state"] == "running"
    ended = play(job, both)
    assert (ended["state"], ended["best"]["plateau"], best_round(job)) == ("completed", True, 1)
    assert "no longer improves" in ended["reason"]
    ok(job.post("extend", json={"rounds": 20}))
    assert play(job, both)["state"] == "running"
    assert play(job, both)["state"] == "completed"


def test_the_owner_is_told_which_client_has_frozen_the_choice(server, client):
    job = create(client)
    assert play(job, {"a": 4, "north": 4}, {"a": 3}, {"a": 2})["warnings"] == []
    [warning] = play(job, {"a": 1})["warnings"]
    assert warning.endswith("no longer evaluate: north")
    assert job.as_client(server, "a").status()["warnings"] == []
    assert play(job, {"a": 1, "north": 9})["warnings"] == []


def test_the_owner_is_told_of_metrics_that_are_not_finite(server, client):
    job, first = create(client), {"a": 4, "north": 4, "west": 4}
    [warning] = play(job, first, first | {"north": None})["warnings"]
    assert 'no finite "loss"' in warning and warning.endswith(": north")
    [warning] = play(job, *[{"a": 1, "north": None, "west": None}] * 2)["warnings"]
    assert 'no finite "loss"' in warning
    assert job.as_client(server, "a").status()["warnings"] == []
    assert play(job, first)["warnings"] == []


def test_the_export_marks_evaluations_that_lack_a_client(client):
    job = create(client)
    play(job, {"a": 1}, {"a": 1, "b": 9}, {"a": None, "b": 9})
    rows = status(client.get(f"{job.path}/metrics"), 200).body.decode().splitlines()
    assert [row for row in rows if "partial" in row] == [
        f"{number},partial_evaluation,,loss.missing_clients,1" for number in (1, 3)]


def test_a_report_can_be_repeated_but_not_changed(client):
    job = create(client)
    play(job, {"a": 2, "b": 4})
    report(job, 1, a=2)
    problem(job.evaluate(1, "a", 10, {"loss": 0}), 409)
    assert job.status()["best"]["value"] == job.round(1)["evaluation"]["metrics"]["loss"] == 3


def test_the_best_model_outlasts_pruning_a_crash_and_a_backup(start_daemon, programs, tmp_path):
    daemon = start_daemon(args=["--fl-keep-models", 1])
    job = create(daemon.admin)
    play(job, {"a": 3}, {}, {"a": 2})
    report(job, 2, a=1)
    play(job, *[{"a": 2}] * 3)
    problem(job.get(3), 404)
    daemon.crash()
    saved = programs.run("vcp", "--server", daemon.url, "--token-file", daemon.token_file(),
                         "backup", tmp_path / "all.tar")
    assert saved.returncode == 0, saved
    with tarfile.open(tmp_path / "all.tar") as packed:
        packed.extractall(tmp_path / "restored", filter="tar")
    restored = start_daemon(data_dir=tmp_path / "restored")
    assert [best_round(each) for each in (job, job.seen_by(restored.admin))] == [2, 2]


def test_a_client_learns_the_choice_only_at_the_end(server, client):
    job = create(client)
    own = job.as_client(server, "me")
    play(job, {"a": 0.40625})
    problem(get_best(own), 409)
    ok(job.post("stop"))
    assert best_round(own) == 1
    assert "0.40625" not in str([own.status(), own.round(1)])


@pytest.mark.parametrize("terms, pointer", [
    ({"privacy": {"mechanism": "laplace", "clip": 1, "epsilon": 3}}, "/keep_best"),
    ({"keep_best": {"metric": "loss"}}, "/keep_best/goal"),
    ({"keep_best": LOSS | {"patience": 0}}, "/keep_best/patience")])
def test_a_choice_that_cannot_be_made_is_refused(client, terms, pointer):
    invalid(client.post("fl/jobs", json=job_body(keep_best=LOSS) | terms), pointer)
