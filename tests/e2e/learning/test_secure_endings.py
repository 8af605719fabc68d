# SPDX-License-Identifier: Apache-2.0
"""What a secure job's figures cover, who sees them, and how the job stops and continues."""

import dataclasses
import math

import pytest

from ambient_vcp import ApiError, Mesh
from harness.consortium import SAMPLES, Consortium, shift


@pytest.fixture
def create(load, mesh, tmp_path):
    return lambda **terms: Consortium(load, mesh, tmp_path, **terms)


def distance_from_three(name, weights):
    return 10, {"loss": abs(weights["w"][0] - 3)}


def stopping(sites, step, occurrence):
    """Returns a `send` that stops the job just before one of its messages in a step."""
    seen = []

    def send(name, sent_step, deliver):
        if sent_step == step and name == "a":
            seen.append(name)
            if len(seen) == occurrence:
                sites.job.stop()
        return deliver()
    return send


@pytest.mark.filterwarnings("ignore:the metric 'rare'")
@pytest.mark.parametrize("are_old", [False, True])
def test_means_say_what_they_cover_and_a_site_sees_none_of_one_other(
        create, load, fl, server, monkeypatch, are_old):
    def metrics(name):
        return {"loss": 1, "rare": 0.40625 if name == "d" else math.nan}

    if are_old:
        prompt = load("ambient_vcp.fl.secure.messages").Prompt
        read = prompt.read
        monkeypatch.setattr(prompt, "read",
                            lambda data: dataclasses.replace(read(data), counts_clients=False))
    sites = create(secure={"metrics": ["loss", "rare"]})
    sites.run(train=lambda name, weights: (*shift(name, weights), metrics(name)),
              evaluate=lambda name, weights: (5, metrics(name)))
    shown = sites.job.round_info(1)
    assert shown["metrics"] == shown["evaluation"]["metrics"] == {"loss": 1, "rare": 0.40625}
    assert shown["metric_clients"] == ({"loss": 4} if are_old else {"loss": 4, "rare": 1})
    row = "evaluation.rare.clients_at_most,4" if are_old else "evaluation.rare.clients,1"
    assert f"1,coverage,,{row}" in sites.job.metrics_csv()
    with Mesh(server.url, sites.job.token("a")) as mesh:
        seen = fl.Job(mesh, sites.job.id).round_info(1)
    assert (seen["metrics"], seen["evaluation"]["metrics"]) == ({"loss": 1}, {})
    assert not seen.keys() & {"secure", "clipped", "clients"}


@pytest.mark.parametrize("step", ["keys", "upload", "reveal"])
def test_a_stopped_job_evaluates_its_model_in_the_only_sum_of_that_round(create, step):
    sites, opened = create(rounds=5, clients=4, secure={"threshold": 4}), []
    stop = stopping(sites, step, 2)

    def send(name, sent_step, deliver):
        stop(name, sent_step, deliver)
        opened.extend([name] * (sent_step == "reveal"))

    assert sites.run(evaluate=distance_from_three, send=send)["w"] == pytest.approx(3)
    evaluation = sites.job.round_info(1)["evaluation"]
    assert evaluation["metrics"]["loss"] == pytest.approx(0, abs=1e-4)
    assert (evaluation["client_count"], sorted(opened)) == (4, sorted([*SAMPLES] * 2))
    assert sites.job.info()["reason"] == "stopped on request"
    with pytest.raises(ApiError, match="a second sum"):
        sites.job.extend(rounds=5)


@pytest.mark.parametrize("step", ["upload", "reveal"])
def test_a_stopped_job_without_evaluations_continues_at_once(create, step):
    sites = create(clients=4, secure={"threshold": 4})
    assert sites.run(send=stopping(sites, step, 1))["w"] == 0
    sites.job.extend(rounds=1)
    assert sites.run()["w"] == pytest.approx(3)


def test_the_best_model_is_kept_and_the_last_one_still_evaluated(create):
    sites = create(rounds=9, keep_best={"metric": "loss", "goal": "min", "patience": 1})
    assert sites.run(evaluate=distance_from_three)["w"] == pytest.approx(9)
    best = sites.job.info()["best"]
    assert (best["round"], best["client_count"], best["rounds_no_better"]) == (1, 4, 2)
    assert sites.job.best_model()["w"] == pytest.approx(3)
    with pytest.raises(ApiError, match="secure.metrics"):
        create(keep_best={"metric": "auc", "goal": "max"})


@pytest.mark.parametrize("evaluate", [None, distance_from_three])
def test_a_site_that_restarts_after_its_last_upload_checks_the_receipt(create, evaluate):
    sites = create()
    sites.run(evaluate=evaluate)
    sites.job.join(shift, site=sites.sites["a"], charter=sites.charter)
    assert sites.job.checked_receipt == sites.job.info()["receipt_id"]


def test_a_client_of_a_plain_job_does_so_too(fl, mesh):
    job = fl.Job.create(mesh, {"w": [0.0]}, rounds=1, clients=1)
    for _ in range(2):
        job.join(lambda weights: shift("a", weights), "a")
        assert job.checked_receipt == job.info()["receipt_id"]
