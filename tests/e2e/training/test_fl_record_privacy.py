# SPDX-License-Identifier: Apache-2.0
"""What the coordinator does in a job with privacy for each record."""

import json

import pytest

from harness.expect import invalid, invalid_parameter, ok, problem, status
from harness.models import Job, job_body, model

FIRST = model(w=[0.0])
UPDATE = model({"loss": "0.5"}, w=[1.0])
ASKED = {"epsilon": 1, "delta": 1e-5, "batch_size": 50}
SETTLED = ASKED | {"clip": 1, "sampling_rate": 1, "steps": 1}


def send(job, number, client, claim, samples=1):
    query = f"client_id={client}&num_samples={samples}&record_epsilon={claim}"
    return job.send(number, query, UPDATE)


@pytest.mark.parametrize("changes, pointer", [
    ({"client": {"module_id": "sha256:" + "0" * 64}}, "/record_privacy"),
    ({"privacy": {"mechanism": "laplace", "clip": 1, "epsilon": 3}}, "/record_privacy"),
    ({"max_samples_per_client": 100}, "/max_samples_per_client"),
    ({"keep_best": {"metric": "loss", "goal": "min"}}, "/keep_best"),
    ({"record_privacy": ASKED | {"sampling_rate": 0}}, "/record_privacy/sampling_rate"),
    ({"record_privacy": ASKED | {"noise_multiplier": 1}}, "/record_privacy/noise_multiplier"),
    ({"record_privacy": {"epsilon": 1, "delta": 1e-5}}, "/record_privacy/batch_size"),
])
def test_settings_that_it_cannot_follow_are_refused(server, changes, pointer):
    body = job_body(**{"record_privacy": ASKED} | changes)
    invalid(server.admin.post("fl/jobs", json=body), pointer)


def test_a_client_that_does_not_declare_it_gets_no_chance_to_train(server):
    job = Job(server.admin, FIRST, record_privacy=ASKED)
    site = job.as_client(server, "a")
    invalid_parameter(site.post("announce"), "record_privacy")
    invalid_parameter(job.post("announce?client_id=b"), "record_privacy")
    invalid_parameter(site.get(1), "record_privacy")
    invalid_parameter(site.update(1, "a", UPDATE), "record_epsilon")
    for claim in ("nan", "-1", "inf", "1x", ""):
        invalid_parameter(send(site, 1, "a", claim), "record_epsilon")
    invalid_parameter(send(site, 1, "a", 0.1, samples=225), "num_samples")
    assert job.status()["cohort"]["accepted"] == 0

    assert ok(site.post("announce?record_privacy=true"))["train"]
    status(site.client.get(f"{job.path}/model?record_privacy=true"), 200)
    ok(job.post("stop"))
    assert site.values() == {"w": [0.0]}


def test_other_jobs_take_and_show_no_claim(server):
    job = Job(server.admin, FIRST)
    invalid_parameter(send(job, 1, "a", 0.1), "record_epsilon")
    job.train(1, a=UPDATE, b=UPDATE)
    receipt = ok(server.admin.get(f"{job.path}/rounds/1/receipt"))["receipt"]
    assert [name for name in (*job.status(), *job.round(1), *receipt) if "record_" in name] == []


def test_the_highest_claim_is_shown_and_no_metrics(start_daemon, programs):
    daemon = start_daemon()
    job = Job(daemon.admin, FIRST, rounds=2, record_privacy=ASKED, keep_updates=True)
    assert job.status()["record_privacy"] == SETTLED
    ok(send(job, 1, "a", 0.5), 202)
    daemon.crash()
    assert job.status()["record_epsilon_claimed"] == 0.5  # It is spent before it counts.
    ok(send(job, 1, "b", 0.25), 202)
    job.reach(2)
    for client in "ab":
        ok(send(job, 2, client, 0.75), 202)
    assert job.reach(3)["record_epsilon_claimed"] == 0.75
    assert (job.round(1)["record_epsilon_claimed"], job.round(1)["metrics"]) == (0.5, {})
    receipt = ok(daemon.admin.get(f"{job.path}/rounds/1/receipt"))["receipt"]
    assert json.loads(receipt["record_privacy"]) == SETTLED | {"epsilon_claimed": 0.5}
    problem(job.evaluate(1, "a", 1, {"loss": 1}), 409)
    problem(daemon.admin.get(f"{job.path}/metrics"), 409)
    assert "record_privacy" in problem(job.post("extend", json={"rounds": 3}), 409)["detail"]

    def vcp(verb):
        done = programs.run("vcp", "--server", daemon.url, "--token-file", daemon.token_file(),
                            "fl", verb, job.id)
        assert done.returncode == 0, done
        return done.stdout.decode()

    assert "as the sites claim, 0.75" in vcp("watch")
    audit = vcp("audit")
    assert audit.count("recomputed to the bit") == 2
    assert '"epsilon_claimed":0.75' in audit
