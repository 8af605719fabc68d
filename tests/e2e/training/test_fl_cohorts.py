# SPDX-License-Identifier: Apache-2.0
"""Announcements, drawn cohorts, awaited clients, and the settings of each round."""

from collections import Counter

import pytest

from harness.expect import invalid, ok, problem
from harness.models import Job, job_body, model
from harness.wait import eventually

FIRST = model(w=[1.0])
PRIVACY = {"mechanism": "gaussian", "clip": 1, "epsilon": 8, "delta": 1e-5}


def asked(job, names):
    """Announces the clients in order, and returns those that are told to train."""
    return [name for name in names if job.announce(name)["train"]]


def counts(job):
    clients = job.client.items(f"{job.path}/clients")
    return {each["client_id"]: each["rounds_counted"] for each in clients}


def test_clients_count_even_if_they_always_ask_last(client):
    job = Job(client, FIRST, sampling="random", rounds=20, min_clients=3)
    trained = Counter()
    for number in range(1, 21):
        cohort = asked(job, "abcd")
        assert len(cohort) == 3
        assert job.status()["waiting_for"] == cohort
        trained.update(cohort)
        job.train(number, **dict.fromkeys(cohort, FIRST))
    assert set(trained) == set("abcd")  # By chance, this fails once in 4^19 runs.
    assert counts(job) == trained
    assert asked(job, "abcd") == []


@pytest.mark.parametrize("terms", [{}, {"sampling": "random", "strategy": {"name": "fedbuff"}}])
def test_without_a_draw_everyone_is_asked_once(client, terms):
    job = Job(client, FIRST, **terms)
    assert asked(job, "abc") == ["a", "b", "c"]
    ok(job.update(1, "c", FIRST), 202)
    assert asked(job, "abc") == job.status()["waiting_for"] == ["a", "b"]


def test_the_draw_binds_only_clients_that_announce_themselves(client):
    job = Job(client, FIRST, sampling="random")
    assert asked(job, "abc") == ["a", "b"]
    assert "not drawn" in problem(job.update(1, "c", FIRST), 409)["detail"]
    job.train(1, a=FIRST, old=FIRST)
    assert counts(job) == {"a": 1, "b": 0, "c": 0, "old": 1}


def test_clients_that_come_before_the_model_are_drawn_with_it(client):
    job = Job(client, sampling="random")
    assert asked(job, "abc") == []
    assert len(ok(job.put(FIRST), 201)["waiting_for"]) == 2


@pytest.mark.parametrize("valid_sec", [0, 1], ids=["leaves", "goes silent"])
def test_a_drawn_client_is_replaced_but_may_still_deliver(client, valid_sec):
    job = Job(client, FIRST, sampling="random")
    assert asked(job, "abc") == ["a", "b"]
    job.announce("a", valid_sec)
    eventually(lambda: job.status()["waiting_for"] == ["b", "c"], "the replacement")
    job.train(1, a=FIRST, c=FIRST)


def test_a_client_is_asked_again_after_a_pause(client):
    job = Job(client, FIRST, sampling="random")
    assert asked(job, "abc") == ["a", "b"]
    ok(job.update(1, "a", FIRST), 202)
    assert ok(job.post("pause"))["waiting_for"] == ["b"]
    assert asked(job, "abc") == []
    ok(job.post("resume"))
    assert asked(job, "abc") == ["b"]


def test_everyone_is_asked_before_a_job_pauses(client):
    job = Job(client, sampling="random", round_timeout_sec=1)
    asked(job, "abc")
    ok(job.put(FIRST), 201)
    eventually(lambda: job.status()["waiting_for"] == ["a", "b", "c"], "the extension")


def test_draws_and_counts_survive_a_crash(start_daemon):
    daemon = start_daemon()
    job = Job(daemon.admin, FIRST, sampling="random")
    job.train(1, **dict.fromkeys(asked(job, "abcdef"), FIRST))
    done, missing = asked(job, "abcdef")
    ok(job.update(2, done, FIRST), 202)
    before = counts(job)
    daemon.crash()
    assert job.status()["waiting_for"] == asked(job, "abcdef") == [missing]
    assert counts(job) == before


def test_a_job_knows_silent_clients_from_tokens_and_earlier_rounds(server, client):
    job = Job(client, FIRST)
    job.as_client(server, "absent")
    job.train(1, a=FIRST, b=FIRST)
    ok(job.update(2, "a", FIRST), 202)
    assert job.status()["waiting_for"] == ["absent", "b"]
    page = ok(client.get(f"{job.path}/clients?limit=2"))
    rest = ok(client.get(f"{job.path}/clients?cursor={page['next_cursor']}"))
    assert [each["client_id"] for each in page["items"] + rest["items"]] == ["a", "absent", "b"]


def test_a_private_job_draws_cohorts_at_full_cost_and_names_nobody(client):
    job = Job(client, FIRST, sampling="random", privacy=PRIVACY, rounds=1)
    assert asked(job, "abcd") == ["a", "b"]
    assert job.status()["waiting_for"] == []
    problem(client.get(f"{job.path}/clients"), 409)
    assert job.train(1, a=FIRST, b=FIRST)["epsilon_spent"] == pytest.approx(8, abs=1e-3)


def test_each_round_has_its_settings(client):
    schedule = [{"from_round": 2, "config": {"lr": 0.5}}, {"from_round": 3, "config": {"x": "y"}}]
    job = Job(client, FIRST, config={"lr": 1.0, "epochs": 2}, config_schedule=schedule)
    assert isinstance(job.announce("a")["config"]["lr"], float)
    for number, expected in enumerate([{"lr": 1}, {"lr": 0.5}, {"lr": 0.5, "x": "y"}], 1):
        told = job.announce("a")["config"]
        job.train(number, a=FIRST, b=FIRST)
        assert told == job.round(number)["config"] == {"epochs": 2, **expected}


def test_bad_settings_are_refused(client):
    schedule = [{"from_round": 2, "config": 1}, {"from_round": 2, "config": {}}]
    answer = client.post("fl/jobs", json=job_body(config=[], config_schedule=schedule))
    invalid(answer, "/config", "/config_schedule/0/config", "/config_schedule/1/from_round")
