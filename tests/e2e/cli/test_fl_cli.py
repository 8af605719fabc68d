# SPDX-License-Identifier: Apache-2.0
"""The subcommands of `vcp fl`."""

import json
import math

import pytest

from harness.expect import ok, problem
from harness.models import SAFETENSORS, Job, job_body, model


@pytest.fixture
def run(programs, server):
    """Runs the command line as the administrator."""
    def run(*args, code=0, stdin=None):
        done = programs.run("vcp", "--server", server.url, "--token-file", server.token_file(),
                            *args, stdin=stdin)
        assert done.returncode == code, done
        return done
    return run


@pytest.fixture
def vcp(run):
    """The same, for what it prints."""
    return lambda *args, **options: run(*args, **options).stdout


def test_a_job_is_created_and_started_from_files(vcp, tmp_path):
    first = tmp_path / "first.safetensors"
    first.write_bytes(model(w=[1.0]))
    body = tmp_path / "job.json"
    body.write_text(json.dumps(job_body(name="from a file")))
    job_id = vcp("fl", "create", body, "--model", first).decode().strip()
    shown = json.loads(vcp("fl", "status", job_id, "--json"))
    assert (shown["name"], shown["state"], shown["round"]) == ("from a file", "running", 1)
    assert b"from a file" in vcp("fl", "status", job_id)
    assert job_id in vcp("fl", "list", "--state", "running").decode()
    assert vcp("fl", "model", job_id) == model(w=[1.0])


def test_a_job_whose_first_model_is_refused_is_not_left_behind(run, vcp, tmp_path):
    (tmp_path / "job.json").write_text(json.dumps(job_body(name="never started")))
    (tmp_path / "bad").write_bytes(model(w=[math.nan]))
    refused = run("fl", "create", tmp_path / "job.json", "--model", tmp_path / "bad", code=1)
    assert b"NaN" in refused.stderr
    assert b"never started" not in vcp("fl", "list")


def test_a_job_may_be_saved_as_windows_does(vcp, tmp_path):
    for encoding in ("utf-8-sig", "utf-16"):
        (tmp_path / "job.json").write_text(json.dumps(job_body()), encoding=encoding)
        assert vcp("fl", "create", tmp_path / "job.json")


def test_a_tensor_that_will_never_train_is_told(run, tmp_path):
    body = job_body(tensors={"frozen": ["base.*"], "trained": ["base.adapter"]})
    (tmp_path / "job.json").write_text(json.dumps(body))
    (tmp_path / "first").write_bytes(model(**{"w": [0.0], "base.adapter": [0.0]}))
    created = run("fl", "create", tmp_path / "job.json", "--model", tmp_path / "first")
    assert b'warning: the tensor "base.adapter" is not trained' in created.stderr


def test_a_budget_that_does_not_last_is_told_and_is_no_success(run, server, tmp_path):
    privacy = {"mechanism": "gaussian", "clip": 1, "noise_multiplier": 1, "epsilon": 5,
               "delta": 1e-5}
    body = job_body(rounds=50, min_clients=1, privacy=privacy)
    (tmp_path / "job.json").write_text(json.dumps(body))
    (tmp_path / "first").write_bytes(model(w=[0.0]))
    created = run("fl", "create", tmp_path / "job.json", "--model", tmp_path / "first")
    assert b"after 1 of 50 rounds" in created.stderr
    job_id = created.stdout.decode().strip()
    ok(server.admin.send("POST", f"fl/jobs/{job_id}/rounds/1/updates?client_id=a&num_samples=1",
                         SAFETENSORS, model(w=[1.0])), 202)
    watched = run("fl", "watch", job_id, code=1)
    assert b"1 of 50 rounds done" in watched.stdout and b"budget" in watched.stdout


def test_watch_tells_of_each_round_and_ends_with_the_job(vcp, server):
    job = Job(server.admin, model(w=[0.0]), rounds=2, min_clients=1)
    for number in (1, 2):
        content = model({"accuracy": f"0.{number}"}, w=[float(number)])
        ok(job.update(number, "a", content), 202)
        job.reach(number + 1)
    lines = vcp("fl", "watch", job.id).decode().splitlines()
    assert lines[0] == "round 1: 1 clients  accuracy 0.1"
    assert lines[1] == "round 2: 1 clients  accuracy 0.2"
    assert "completed, 2 of 2 rounds done" in lines[2]


def test_watch_of_a_paused_job_says_why_and_fails(vcp, server):
    job = Job(server.admin, model(w=[0.0]))
    ok(server.admin.post(f"{job.path}/pause"))
    assert b"paused on request" in vcp("fl", "watch", job.id, code=1)


def test_a_model_of_a_round_goes_to_a_file(vcp, server, tmp_path):
    job = Job(server.admin, model(w=[0.0]), min_clients=1)
    ok(job.update(1, "a", model(w=[7.0])), 202)
    job.reach(2)
    vcp("fl", "model", job.id, "--round", "1", "-o", tmp_path / "model")
    assert (tmp_path / "model").read_bytes() == model(w=[0.0])
    vcp("fl", "model", job.id, "--round", "9", code=1)


def test_a_token_for_one_client_of_a_job(vcp, server):
    job = Job(server.admin, model(w=[0.0]))
    token = vcp("tokens", "create", "--role", "fl_client", "--job", job.id, "--client", "a")
    own = job.seen_by(server.client(token.decode().strip()))
    ok(own.update(1, "a", model(w=[1.0])), 202)
    problem(own.update(1, "b", model(w=[1.0])), 403)
    vcp("tokens", "create", "--role", "fl_client", "--job", job.id, code=2)


def test_a_job_is_paused_resumed_stopped_and_extended(vcp, server):
    job = Job(server.admin, model(w=[0.0]))
    job.announce("north")
    job.announce("south")
    assert b"test: paused" in vcp("fl", "pause", job.id)
    assert b"waiting for north, south" in vcp("fl", "watch", job.id, code=1)
    assert b"south" in vcp("fl", "status", job.id)
    assert b"test: running" in vcp("fl", "resume", job.id)
    assert json.loads(vcp("fl", "stop", job.id, "--json"))["state"] == "completed"
    vcp("fl", "resume", job.id, code=1)
    assert b"running, 0 of 7 rounds" in vcp("fl", "extend", job.id, "--rounds", "7")


def test_evaluations_and_clients_are_shown(vcp, server):
    job = Job(server.admin, model(w=[0.0]), rounds=1, min_clients=1)
    job.train(1, a=model(w=[1.0]))
    job.evaluate(1, "a", 5, {"auc": 0.75})
    assert b"evaluation of round 1: 1 clients  auc 0.75" in vcp("fl", "watch", job.id)
    assert vcp("fl", "metrics", job.id).splitlines()[1:] == [
        b"1,evaluation,,auc,0.75", b"1,coverage,,evaluation.auc.clients,1"]
    assert b"1,evaluation,a,auc,0.75" in vcp("fl", "metrics", job.id, "--clients")
    assert vcp("fl", "clients", job.id).split()[-3:] == [b"0", b"1", b"1"]


def test_watch_says_what_a_figure_covers_and_a_plateau_is_a_success(vcp, server):
    job = Job(server.admin, model(w=[0.0]), keep_best={"metric": "auc", "goal": "max",
                                                       "patience": 1})
    for number in (1, 2):
        job.train(number, a=model({"loss": "1"}, w=[float(number)]), b=model(w=[float(number)]))
        job.evaluate(number, "a", 5, {"auc": 1 / number})
    shown = vcp("fl", "watch", job.id)
    assert b"round 1: 2 clients  loss 1 (1 clients)" in shown
    assert b"best model: round 1: 1 clients  auc 1" in shown
    assert vcp("fl", "model", job.id, "--best") == job.get(2).body
