# SPDX-License-Identifier: Apache-2.0
"""Named metrics, evaluation, their export, and what a client sees of the others."""

import csv

import pytest

from harness.expect import invalid, ok, problem, status
from harness.models import Job, model


def update(**metrics):
    return model({name: str(value) for name, value in metrics.items()}, w=[1.0])


def test_any_number_in_the_metadata_is_a_metric(client):
    job = Job(client, update())
    first = update(auc=0.5, huge=1e308, format="pt", num_samples=1)
    job.train(1, a=first, b=update(auc=1, huge=1e308))
    assert job.round(1)["metrics"] == {"auc": 0.75, "huge": 1e308}


@pytest.mark.parametrize("value", ["nan", "-inf", "1e999", "None"])
def test_an_update_counts_without_its_unusable_metric(client, value):
    job = Job(client, update())
    assert ok(job.update(1, "a", update(loss=value, auc=1)), 202)["ignored_metrics"] == ["loss"]
    job.train(1, b=update(loss=2))
    assert job.round(1)["metrics"] == {"loss": 2, "auc": 1}


def test_excess_metrics_are_named_and_do_not_displace_the_loss(client):
    job = Job(client, update())
    many = update(loss=1, **{f"class{number:03}": 0 for number in range(257)})
    assert ok(job.update(1, "a", many), 202)["ignored_metrics"] == ["class256"]


def test_the_last_model_is_evaluated_by_evaluation_samples(start_daemon):
    daemon = start_daemon()
    job = Job(daemon.admin, update(), rounds=1)
    problem(job.evaluate(1, "a", 1, {}), 409)
    assert job.train(1, a=update(accuracy=1), b=update(accuracy=0))["state"] == "completed"
    assert "evaluation" not in job.round(1)
    status(job.evaluate(1, "a", 5, {"replaced": 1}), 204)
    status(job.evaluate(1, "a", 10, {"accuracy": 1, "auc": None}), 204)
    daemon.crash()
    assert [job.announce(name)["evaluate"] for name in "ac"] == [None, 1]
    status(job.evaluate(1, "c", 90, {"accuracy": 0, "auc": 0.5}), 204)
    assert job.round(1)["evaluation"]["metrics"] == {"accuracy": 0.1, "auc": 0.5}
    assert job.round(1)["metrics"] == {"accuracy": 0.5}


def test_a_bad_evaluation_is_refused(client):
    job = Job(client, update(), max_samples_per_client=5)
    answer = job.evaluate(1, "a", 6, {"auc": "high", "a\n": 1})
    invalid(answer, "/num_samples", "/metrics/auc", "/metrics/a\n")
    invalid(job.evaluate(1, "a", 0, [1]), "/num_samples", "/metrics")


def test_metrics_are_exported_as_csv(client):
    job = Job(client, update())
    job.train(1, a=update(loss=1), b=update(loss=2))
    status(job.evaluate(1, "a", 1, {'=f("é",1)': -0.5}), 204)
    text = status(client.get(f"{job.path}/metrics?clients=true"), 200).body.decode()
    assert list(csv.reader(text.splitlines())) == [
        ["round", "phase", "client_id", "metric", "value"],
        ["1", "training", "", "loss", "1.5"],
        ["1", "training", "a", "loss", "1"],
        ["1", "training", "b", "loss", "2"],
        ["1", "evaluation", "", '\'=f("é",1)', "-0.5"],
        ["1", "evaluation", "a", '\'=f("é",1)', "-0.5"],
        ["1", "coverage", "", 'evaluation.=f("é",1).clients', "1"],
        ["1", "coverage", "", "training.loss.clients", "2"],
    ]


def test_a_private_job_takes_and_shows_no_metrics(client):
    job = Job(client, update(), privacy={"mechanism": "laplace", "clip": 1, "epsilon": 8})
    job.train(1, a=update(auc=1), b=update(auc=1))
    assert job.announce("a")["evaluate"] is None
    problem(job.evaluate(1, "a", 1, {"auc": 1}), 409)
    problem(client.get(f"{job.path}/metrics"), 409)
    assert "auc" not in str(job.round(1))


def test_a_client_sees_nothing_of_any_single_other_client(server, client):
    job = Job(client, update(), min_clients=3)
    own = job.as_client(server, "me")
    ok(job.update(1, "other1", update(loss=1, auc=1)), 202)
    ok(job.update(1, "other2", update(loss=2)), 202)
    assert (own.round(1)["clients"], own.round(1)["metrics"]) == ([], {})
    job.train(1, me=update(loss=6, auc=0, dice=1))
    status(job.evaluate(1, "other1", 1, {"loss": 9}), 204)
    status(own.evaluate(1, "me", 1, {"loss": 5}), 204)
    problem(own.evaluate(1, "other1", 1, {}), 403)

    seen = own.round(1)
    assert seen["metrics"] == {"loss": 3, "dice": 1}
    assert seen["metric_clients"] == {"loss": 3, "dice": 1}
    assert job.round(1)["metric_clients"] == {"loss": 3, "auc": 2, "dice": 1}
    assert seen["evaluation"]["metrics"] == {"loss": 5}
    clients = own.client.items(f"{job.path}/clients")
    assert [each["rounds_counted"] for each in clients] == [1]
    assert "other" not in str([seen, clients, own.status(), own.announce("me")])
