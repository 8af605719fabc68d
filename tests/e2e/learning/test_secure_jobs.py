# SPDX-License-Identifier: Apache-2.0
"""Secure jobs on a real coordinator: results, drop-outs, restarts, privacy and refusals."""

import base64
import json
import warnings

import pytest

from ambient_vcp import ApiError, Mesh, MeshError, MeshWarning, ReceiptError
from ambient_vcp.net import transport
from harness import models
from harness.consortium import SAMPLES, SECONDS, STEPS, Consortium, Gone, Restart, crashing, shift
from harness.expect import invalid, ok, problem
from harness.wait import eventually

KEYS = {name: base64.b64encode(name.encode() * 32).decode() for name in SAMPLES}
PRIVACY = {"mechanism": "gaussian", "clip": 1, "delta": 1e-5}


@pytest.fixture
def create(load, mesh, tmp_path):
    return lambda *model, **terms: Consortium(load, mesh, tmp_path, *model, **terms)


def leaving(names, at):
    def send(name, step, deliver):
        if name in names and step in STEPS[STEPS.index(at):]:
            raise Gone
        return deliver()
    return send


@pytest.mark.parametrize("rule", ["fedavg", "fedavgm", "fedadam"])
def test_the_model_is_that_of_a_plain_job(create, fl, mesh, np, background, rule):
    first = {"z": np.linspace(-3, 3, 70_001, dtype="f4"), "é": np.float64(2), "count": np.array(7),
             "empty": np.zeros((0, 2), "f4"), "bn.running_var": np.array([1, 5e4], "f4"),
             "base[0]": np.ones(3, "f2"), "wave": np.array([1 + 2j], "c8")}
    terms = {"rounds": 2, "clients": 4, "strategy": {"name": rule},
             "tensors": {"frozen": ["b*[0]"]}}

    def train(name, weights):
        update, samples = shift(name, weights)
        return update | {"bn.running_var": weights["bn.running_var"] * samples / 100}, samples

    plain = fl.Job.create(mesh, first, **terms)
    clients = [background(plain.join, lambda w, name=name: train(name, w), name)
               for name in SAMPLES]
    model = create(first, **terms).run(train=train)
    for client in clients:
        client.result(SECONDS)
    for name, expected in plain.model().items():
        np.testing.assert_allclose(model[name], expected, rtol=3e-6, atol=3e-6, strict=True)
    assert model["bn.running_var"] == pytest.approx([0.09, 4500], rel=1e-5)


def test_only_means_of_metrics_are_shown_up_to_the_last_model(create, server):
    sites = create(rounds=2, secure={"metrics": ["loss", "auc"]})
    sites.run(train=lambda name, weights: (*shift(name, weights), {"loss": -SAMPLES[name]}),
              evaluate=lambda name, weights: (5, {"auc": weights["w"][0] + SAMPLES[name]}))
    for number in (1, 2):
        shown = ok(server.admin.get(f"fl/jobs/{sites.job.id}/rounds/{number}"))
        assert "clients" not in shown
        assert shown["secure"] == {"num_samples": 100, "clipped_values": 0}
        assert shown["metrics"] == {"loss": -30}
        assert shown["evaluation"] == {"client_count": 4, "clients": [],
                                       "metric_clients": {"auc": 4},
                                       "metrics": {"auc": pytest.approx(25 + 3 * number)}}
    assert sites.job.metrics_csv(clients=True) == sites.job.metrics_csv()
    assert "2,evaluation,,auc," in sites.job.metrics_csv()


def test_sites_leave_if_too_few_evaluate_the_last_model(create):
    def evaluate(name, weights):
        if name in "ab":
            raise Gone
        return 1, {"loss": 1}

    sites = create(round_timeout_sec=2)
    sites.run(evaluate=evaluate)
    assert "the last model was not evaluated" in sites.job.info()["reason"]


def test_clipped_values_are_reported_and_do_not_wrap(create):
    sites = create({"w": [0.0] * 3}, secure={"range": 2})
    with pytest.warns(MeshWarning, match="clipped.*2 of 'w'"):
        model = sites.run(train=lambda name, weights: ({"w": [1e30, -3, 2]}, 40))
    assert model["w"] == pytest.approx([2, -2, 2])
    assert sites.job.round_info(1)["secure"]["clipped_values"] == 8
    assert sites.job.round_info(1)["clipped"]
    assert "1,coverage,,clipped_values,8" in sites.job.metrics_csv()


def test_only_the_owner_is_warned_of_the_first_clipped_round(create, fl, server, vcp, tmp_path):
    sites = create({"w": [0.0]}, rounds=4, secure={"range": 2})
    sites.run(train=lambda name, weights: ({"w": [1e9 * (weights.round in (2, 3))]}, 40))
    [warning] = sites.job.info()["warnings"]
    assert "secure.range, first in round 2," in warning
    with pytest.warns(MeshWarning, match="first in round 2,"):
        sites.job.model()
    saved = vcp("fl", "model", sites.job.id, "-o", str(tmp_path / "model"))
    assert saved.returncode == 0 and warning in saved.stderr.decode()
    with warnings.catch_warnings(action="error", category=MeshWarning):
        sites.job.model(2)
        with Mesh(server.url, sites.job.token("a")) as mesh:
            seen = fl.Job(mesh, sites.job.id)
            seen.model()
            assert seen.info()["warnings"] == []


@pytest.mark.parametrize("step", STEPS[1:])
def test_a_site_drops_out(create, step):
    has_uploaded = step in ("confirm", "reveal")
    sites = create() if has_uploaded else create(round_timeout_sec=2)
    assert sites.run(send=leaving("b", step))["w"] == pytest.approx(3 if has_uploaded else 3.25)


@pytest.mark.parametrize("lost", ["shares", "upload", "confirm"])
def test_a_round_that_loses_too_many_is_repeated_without_training_again(create, lost):
    advertised, trained = [], []

    def send(name, step, deliver):
        if name in "ab" and step == lost and advertised.count(name) < 2:
            raise ApiError({"status": 409, "error": "conflict", "detail": "withheld by the test"})
        deliver()
        advertised.extend([name] * (step == "keys"))

    model = create(clients=4, round_timeout_sec=2).run(
        send=send, train=lambda name, weights: trained.append(name) or shift(name, weights))
    assert model["w"] == pytest.approx(3)
    assert sorted(trained) == list("abcd")


def test_an_absent_site_delays_a_round_only_by_the_grace_period(create):
    assert create(secure={"grace_sec": 1}).run("acd")["w"] == pytest.approx(3.25)


def test_a_round_waits_for_its_sites_once_shares_were_requested(create):
    sites = create(clients=4, round_timeout_sec=2)
    sites.run(send=leaving("abcd", "reveal"))
    eventually(lambda: sites.job.info()["state"] == "paused", "the pause", SECONDS)
    assert "cannot be repeated" in sites.job.info()["reason"]
    assert sites.job.info()["waiting_for"] == list("abcd")
    assert sites.run("abd", train=None)["w"] == pytest.approx(3)


def test_sites_restart_before_and_after_each_message(create):
    lost = set()

    def send(name, step, deliver):
        if (name, step) in lost:
            deliver()
        lost.add((name, step))
        raise Restart

    assert create().run(send=send)["w"] == pytest.approx(3)


def test_the_coordinator_is_killed_within_and_after_each_step(
        load, start_daemon, tmp_path, monkeypatch):
    monkeypatch.setattr(transport, "SOON", (0.2,) * 5 * SECONDS)
    daemon, accepted = start_daemon(), []
    send = crashing(daemon, accepted,
                    lambda step, count: count in (1, 3 if step in ("confirm", "reveal") else 4))
    with Mesh(daemon.url, daemon.admin_token) as mesh:
        sites = Consortium(load, mesh, tmp_path, rounds=2)
        assert sites.run(send=send)["w"] == pytest.approx(6)
        assert accepted.count("keys") == 8


def test_an_update_from_a_pause_is_sent_afterwards(create):
    sites, trained = create(), []

    def train(name, weights):
        trained.append(name)
        sites.job.pause()
        return shift(name, weights)

    assert sites.run(train=train)["w"] == pytest.approx(3)
    assert sorted(trained) == list("abcd")


def test_wrong_shares_pause_the_job_and_leave_the_model(create, load, background, monkeypatch):
    primitives = load("ambient_vcp.fl.secure.primitives")
    split = primitives.split
    monkeypatch.setattr(primitives, "split", lambda secret, *rest: split(bytes(32), *rest))
    sites = create()
    for name in SAMPLES:
        background(sites.join, name)
    assert "do not open the secret" in eventually(lambda: sites.job.info()["reason"], "it", SECONDS)
    assert sites.job.model().round == 1


def test_sites_clip_and_add_the_noise(create, np):
    first = {"w": np.zeros(40_000), "bn.running_var": np.zeros(100)}
    sites = create(first, privacy=PRIVACY | {"noise_multiplier": 0.01})
    model = sites.run(train=lambda name, w: ({**w, "w": w["w"] + 5}, 1, {"loss": 1}))
    noise = 0.01 / (2 * 4) ** 0.5  # Any two of the four sites add enough.
    assert model["w"].mean() == pytest.approx(1 / 200, rel=0.03)
    assert model["w"].std() == pytest.approx(noise, rel=0.03)
    assert model["bn.running_var"].min() == pytest.approx(noise)
    assert not sites.job.round_info(1).keys() & {"clients", "metrics", "secure"}


def test_sites_and_coordinator_agree_on_the_budget(create, load):
    sites = create(rounds=2, privacy=PRIVACY | {"epsilon": 3})
    sites.run()
    z = sites.job.charter().privacy["noise_multiplier"]
    assert sites.job.info()["epsilon_spent"] == pytest.approx(3)
    noise = load("ambient_vcp.fl.secure.noise")
    assert noise.epsilon_after(2, z, 1e-5) == pytest.approx(3, rel=1e-12)


@pytest.mark.parametrize("terms", [{}, {"privacy": PRIVACY | {"epsilon": 3}}])
def test_an_audit_unmasks_the_round_again(create, vcp, terms):
    sites = create({"w": [0.0], "bn.running_var": [0.0] * 50}, strategy={"name": "fedadam"},
                   keep_updates=True, round_timeout_sec=2, **terms)
    sites.run(send=leaving("b", "upload"))
    audit = vcp("fl", "audit", sites.job.id)
    assert audit.returncode == 0, audit
    assert sites.charter in audit.stdout.decode()
    assert "recomputed to the bit" in audit.stdout.decode()


@pytest.mark.parametrize("member, value, complaint", [
    ("updates", ["another"] * 4, "accepted, but not counted"), ("charter", "another", "charter"),
    ("unit", 1, "charter"), ("tensors", {"frozen": ["w"]}, "charter")])
def test_a_site_notices_a_wrong_receipt(create, mesh, monkeypatch, member, value, complaint):
    logged = mesh._logged

    def altered(*request):
        evidence = logged(*request)
        receipt, rule = evidence["receipt"], json.loads(evidence["receipt"]["rule"])
        (rule if member in rule else receipt)[member] = value
        receipt["rule"] = json.dumps(rule)
        return evidence

    monkeypatch.setattr(mesh, "_logged", altered)
    with pytest.raises(ReceiptError, match=complaint):
        create().run()


def test_a_flower_client_takes_part_with_the_charters_settings(create, load):
    class Stepper(load("flwr.client").NumPyClient):
        def fit(self, parameters, config):
            return [each + config["step"] for each in parameters], 9, {}

    learners = {name: load("ambient_vcp.flower").train(Stepper()) for name in SAMPLES}
    sites = create({"0": [0.0]}, config={"step": 2})
    assert sites.run(train=lambda name, weights: learners[name](weights))["0"] == pytest.approx(2)


def test_a_site_never_falls_back_to_plain_updates(create, fl, mesh):
    sites, plain = create(), fl.Job.create(mesh, {"w": [0.0]}, rounds=1, clients=1)
    with pytest.raises(ApiError, match="does not use secure aggregation"):
        plain.join(None, site=sites.sites["a"], charter=sites.charter)
    with pytest.raises(TypeError, match="fingerprint"):
        sites.job.join(None, site=sites.sites["a"])
    with pytest.raises(MeshError, match="uses secure aggregation"):
        sites.job.join(None, "a")


def test_the_coordinator_takes_only_signed_messages_in_their_turn(client):
    first = models.model(w=[0.0])
    job = models.Job(client, first, max_samples_per_client=9, secure={"clients": KEYS})

    def send(attempt=1, **changes):
        message = {"client_id": "a", "step": "keys", "body": "A" * 128,
                   "signature": "A" * 86 + "=="}
        return client.put(f"{job.path}/secure/attempts/{attempt}/message", json=message | changes)

    invalid(send(), "/signature")
    invalid(send(body=""), "/body")
    for answer in (send(2), send(step="reveal"), send(client_id="z"), job.update(1, "a", first),
                   client.post(f"{job.path}/extend", json={"rounds": 9})):
        problem(answer, 409)


@pytest.mark.parametrize("changes, pointer", [
    *[({"strategy": {"name": name}}, "/secure")
      for name in ("median", "trimmed_mean", "krum", "multi_krum", "fedbuff")],
    ({"client": {"module_id": "sha256:" + "0" * 64}}, "/secure"),
    ({"sampling": "random"}, "/sampling"),
    ({"min_clients": 5}, "/min_clients"),
    ({"target_clients": 3}, "/target_clients"),
    ({"max_samples_per_client": None}, "/max_samples_per_client"),
    ({"privacy": PRIVACY | {"mechanism": "laplace", "epsilon": 1}}, "/privacy/mechanism"),
    ({"secure": {"clients": KEYS, "threshold": 3, "colluding": 2}}, "/secure/threshold"),
    ({"secure": {"clients": KEYS, "colluding": 3}}, "/secure/clients"),
    ({"secure": {"clients": KEYS | {"d": KEYS["a"]}}}, "/secure/clients/d"),
    ({"secure": {"clients": KEYS | {"d": "AAAA"}}}, "/secure/clients/d")])
def test_terms_that_cannot_be_secure_are_refused(client, changes, pointer):
    body = models.job_body(max_samples_per_client=9, secure={"clients": KEYS}) | changes
    invalid(client.post("fl/jobs", json={key: each for key, each in body.items() if each}), pointer)
