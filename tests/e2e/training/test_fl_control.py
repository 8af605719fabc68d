# SPDX-License-Identifier: Apache-2.0
"""Stopping a job early, giving it more rounds, and waiting for its end."""

import threading
import time

from harness.expect import invalid, ok, problem
from harness.models import Job, model

FIRST = model(w=[0.0])
UPDATE = model({"loss": "0.5"}, w=[1.0])
LAPLACE = {"mechanism": "laplace", "clip": 1, "epsilon": 3}


def extend(job, rounds):
    return job.post("extend", json={"rounds": rounds})


def test_a_stopped_job_keeps_its_model_and_can_continue(start_daemon):
    daemon = start_daemon()
    job = Job(daemon.admin, FIRST)
    job.train(1, a=UPDATE, b=UPDATE)
    ok(job.update(2, "a", FIRST), 202)
    stopped = ok(job.post("stop"))
    assert (stopped["state"], stopped["reason"]) == ("completed", "stopped on request")
    daemon.crash()
    assert ok(job.post("stop")) == stopped
    assert job.values() == {"w": [1.0]}
    problem(job.update(2, "b", UPDATE), 409)
    assert ok(extend(job, 3))["state"] == "running"
    job.train(2, b=UPDATE)
    assert job.values() == {"w": [0.5]}


def test_an_extended_job_ends_like_one_that_was_planned_longer(client):
    short, long = (Job(client, FIRST, rounds=n, strategy={"name": "fedadam"}) for n in (1, 2))
    for job in (short, long):
        job.train(1, a=UPDATE, b=UPDATE)
        ok(extend(job, 2))
        job.train(2, a=UPDATE, b=UPDATE)
        assert ok(extend(job, 2))["state"] == "completed"
    assert short.get().body == long.get().body


def test_rounds_cannot_be_taken_away(client):
    invalid(extend(Job(client, FIRST), 2), "/rounds")


def test_a_job_without_a_model_cannot_be_stopped(client):
    problem(Job(client).post("stop"), 409)


def test_more_rounds_must_fit_the_privacy_budget(client):
    spent = Job(client, FIRST, rounds=1, privacy=LAPLACE)
    assert "budget" in problem(extend(spent, 2), 409)["detail"]
    job = Job(client, FIRST, rounds=1, privacy={**LAPLACE, "noise_multiplier": 0.8})
    before = job.train(1, a=UPDATE, b=UPDATE)
    problem(extend(job, 3), 409)
    after = ok(extend(job, 2))
    assert (after["epsilon_spent"], after["affordable_rounds"]) == (before["epsilon_spent"], 2)


def test_a_job_that_spent_its_budget_stays_completed(client):
    job = Job(client, FIRST, privacy={**LAPLACE, "noise_multiplier": 0.5})
    assert job.train(1, a=UPDATE, b=UPDATE)["state"] == "completed"
    problem(extend(job, 3), 409)


def test_a_request_waits_until_the_job_is_at_rest(server, client):
    job = Job(client, FIRST)
    begun = time.monotonic()
    assert ok(client.get(f"{job.path}?wait=0.2"))["state"] == "running"
    assert time.monotonic() - begun >= 0.19
    stopper = threading.Timer(0.2, job.seen_by(server.client(server.admin_token)).post, ["stop"])
    stopper.start()
    for _ in range(2):
        assert ok(client.get(f"{job.path}?wait=3600"))["state"] == "completed"
    stopper.join()
    invalid(client.get(f"{job.path}?wait=long"), "?wait")
