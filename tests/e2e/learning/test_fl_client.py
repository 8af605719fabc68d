# SPDX-License-Identifier: Apache-2.0
"""The Python client of federated learning: cohorts, metrics, stalls and tensors."""

import csv
import math
import threading
import zipfile
from collections import Counter

import pytest

from ambient_vcp import ApiError, Mesh, MeshWarning, Unreachable
from ambient_vcp.net import transport
from harness.authority import with_auto_tls
from harness.wait import eventually

SECONDS = 120


def add_one(weights):
    return {name: array + 1 for name, array in weights.items()}, 10


@pytest.fixture
def create(fl, mesh):
    def make(model=None, **terms):
        return fl.Job.create(mesh, model or {"w": [0.0]}, **{"rounds": 1, "clients": 1} | terms)
    return make


def announced(job):
    return [client["client_id"] for client in job.clients() if client["announced"]]


def test_no_client_trains_in_vain(create, background):
    job, trained = create(rounds=6, clients=2), Counter()

    def take_part(name):
        job.join(lambda weights: trained.update([name]) or add_one(weights), name)

    job.pause()
    clients = [background(take_part, name) for name in "abcd"]
    eventually(lambda: len(announced(job)) == 4, "all clients are announced")
    job.resume()
    for client in clients:
        client.result(SECONDS)
    assert trained.total() == 12
    assert trained == Counter({each["client_id"]: each["rounds_counted"] for each in job.clients()})


def test_a_client_that_fails_gives_up_its_place(create):
    job = create()
    with pytest.raises(ZeroDivisionError):
        job.join(lambda weights: 1 / 0, "a")
    eventually(lambda: not announced(job), "the client has left")
    job.join(add_one, "b")
    assert job.model()["w"] == 1


def test_a_client_renews_its_announcement_while_it_trains(create, fl, mesh, monkeypatch):
    job, training, renewed, request = create(), threading.Event(), threading.Event(), mesh.request

    def watch(method, path, **options):
        if training.is_set() and path.endswith("/announce"):
            renewed.set()
        return request(method, path, **options)

    def train(weights):
        training.set()
        assert renewed.wait(SECONDS)
        return add_one(weights)

    monkeypatch.setattr(fl.presence, "VALID_SECONDS", 1)
    monkeypatch.setattr(mesh, "request", watch)
    job.join(train, "a")


def test_evaluation_is_weighted_by_test_samples_and_includes_the_last_model(create, background):
    job = create(rounds=2, clients=2)

    def take_part(name, samples, auc):
        job.join(add_one, name, evaluate=lambda model: (samples, {"auc": auc, "w": model["w"]}))

    for client in [background(take_part, "a", 10, 1), background(take_part, "b", 90, 0)]:
        client.result(SECONDS)
    rows = [row for row in csv.DictReader(job.metrics_csv().splitlines())
            if row["phase"] == "evaluation"]
    assert {(row["round"], row["metric"]): float(row["value"]) for row in rows} == pytest.approx(
        {("1", "auc"): 0.1, ("1", "w"): 1, ("2", "auc"): 0.1, ("2", "w"): 2})


def test_evaluation_cannot_change_the_model_that_is_trained(create):
    def evaluate(weights):
        weights["w"] += 100
        return 0, {}

    job = create(rounds=2)
    job.join(add_one, "a", evaluate=evaluate)
    assert job.model()["w"] == 2


@pytest.mark.parametrize("name, value", [("loss", math.nan), ("site", "Bern"), ("kind", 1),
                                         pytest.param("x" * 200, 1, id="long")])
def test_a_bad_metric_is_left_out_with_a_warning(create, np, name, value):
    job = create()
    with pytest.warns(MeshWarning, match="left out"):
        job.join(lambda weights: (weights, 1, {name: value, "dice": np.array([0.5, 1])}), "a")
    assert job.round_info(1)["metrics"] == {"dice.0": 0.5, "dice.1": 1}


def test_a_refused_evaluation_does_not_end_the_client(create):
    job = create(rounds=2)
    with pytest.warns(MeshWarning, match="evaluation was refused"):
        job.join(add_one, "a", evaluate=lambda weights: (1, {"": 1}))
    assert job.model()["w"] == 2


def test_each_round_has_its_settings(create):
    job = create(rounds=2, config={"lr": 1.0, "n": 5},
                 config_schedule=[{"from_round": 2, "config": {"lr": 0.5}}])
    trained, evaluated = [], []
    job.join(lambda weights: trained.append(weights.config) or add_one(weights), "a",
             evaluate=lambda weights: evaluated.append(weights.config) or (0, {}))
    assert trained == evaluated == [{"lr": 1, "n": 5}, {"lr": 0.5, "n": 5}]
    assert trained == [job.round_info(number)["config"] for number in (1, 2)]
    assert isinstance(trained[0]["lr"], float)


def test_settings_can_be_numbers_of_numpy(create, np):
    job = create(rounds=np.int64(2), config={"lr": np.float32(0.5)})
    assert (job.info()["rounds"], job.info()["config"]) == (2, {"lr": 0.5})


def test_a_site_without_samples_is_told_so(create):
    with pytest.warns(MeshWarning, match="0 samples"), pytest.raises(ApiError, match="num_samples"):
        create().join(lambda weights: (weights, 0), "a")


def test_an_update_from_a_pause_is_sent_afterwards_without_training_again(
        create, background, caplog):
    job = create()
    client = background(job.join, lambda weights: job.pause() or add_one(weights), "a")
    eventually(lambda: "was not accepted" in caplog.text, "the paused job refuses the update")
    job.resume()
    client.result(SECONDS)
    assert job.model()["w"] == 1


def test_a_stopped_job_keeps_its_model_and_can_be_extended(create):
    job = create(rounds=3)
    job.join(add_one, "a", evaluate=lambda weights: job.stop() or (0, {}))
    assert job.model()["w"] == 1
    job.extend(rounds=4)
    job.join(add_one, "a")
    assert job.model()["w"] == 4


@pytest.fixture
def no_retries(fl, monkeypatch):
    """Makes a request give up at once, as it otherwise does after five minutes."""
    monkeypatch.setattr(transport, "SOON", ())
    monkeypatch.setattr(transport, "LATER", ())
    monkeypatch.setattr(fl.presence, "RETRY_SECONDS", 0.05)


def test_a_client_outlasts_its_coordinator(fl, start_daemon, background, no_retries, caplog):
    daemon = start_daemon()

    def train(weights):
        daemon.kill()
        return add_one(weights)

    with Mesh(daemon.url, daemon.admin_token) as mesh:
        job = fl.Job.create(mesh, {"w": [0.0]}, rounds=1, clients=1)
        client = background(job.join, train, "a")
        eventually(lambda: caplog.text.count("still waiting") > 1, "the client reports the outage")
        daemon.start()
        client.result(SECONDS)
        assert job.model()["w"] == 1


def test_a_coordinator_that_never_responded_is_an_error(fl, start_daemon, no_retries):
    daemon = start_daemon()
    daemon.kill()
    with Mesh(daemon.url, daemon.admin_token) as mesh, pytest.raises(Unreachable):
        fl.Job(mesh, "any").join(add_one, "a")


def test_a_client_ends_when_its_job_is_deleted(create, mesh):
    job = create()
    with pytest.raises(ApiError, match="job"):
        job.join(lambda model: mesh.request("DELETE", f"/fl/jobs/{job.id}") and (model, 1), "a")


def test_tensors_keep_their_order_shapes_and_types(create, np):
    first = {"z": np.float16(2.5), "turned": np.arange(6.0).reshape(2, 3).T, "count": np.array(7),
             "empty": np.zeros((0, 2), "f4"), "big": np.ones(3, ">f4"), "on": np.array([True])}
    job = create(first)
    job.join(lambda weights: (weights, np.int64(3)), "a")

    def described(model):
        return [(name, each.shape, each.dtype.name, each.tolist()) for name, each in model.items()]

    assert described(job.model()) == described(first)


def test_a_scalar_fits_a_model_that_has_it_as_one_element(create):
    job = create({"w": [0.0]})
    job.join(lambda weights: ({"w": 2.0}, 1), "a")
    assert job.model()["w"].tolist() == [2]


def test_bfloat16_is_rounded_to_even_and_stays_bfloat16(create, fl, np, tmp_path):
    (tmp_path / "model").write_bytes(fl.tensors.save({"w": np.ones(3)}, {"w": "BF16"}, {}))
    job = create(tmp_path / "model")
    with pytest.raises(ApiError, match="NaN"):
        job.join(lambda weights: ({"w": np.full(3, 0xFFFFFFFF, "u4").view("f4")}, 1), "a")
    job.join(lambda weights: ({"w": weights["w"] + [1 / 256, 3 / 256, -3]}, 1), "a")
    assert job.model()["w"].tolist() == [1, 1 + 4 / 256, -2]
    assert create(job.model()).model().types == {"w": "BF16"}


def test_a_file_from_torch_save_is_named_as_such(create, mesh, tmp_path):
    with zipfile.ZipFile(tmp_path / "model.pt", "w") as archive:
        archive.writestr("model/data.pkl", "x" * 99)
    with pytest.raises(ApiError, match="torch.save"):
        create(tmp_path / "model.pt")
    assert mesh.request("GET", "/fl/jobs").json()["items"] == []


@pytest.mark.parametrize("result, message", [
    ({"w": [1.0]}, "train must return"), (([[1.0]], 1), "dict of tensors"),
    (({"w": ["a"]}, 1), "tensor 'w' has the type str"), (({"w": [1.0]}, 0.5), "whole number"),
    (({"w": [1.0]}, 1, 0.3), "metrics must be a dict")])
def test_a_wrong_result_of_training_is_explained(create, result, message):
    with pytest.raises((TypeError, ValueError), match=message):
        create().join(lambda weights: result, "a")


def test_a_token_for_a_site_needs_no_certificate_file(fl, make_daemon):
    daemon = with_auto_tls(make_daemon).start()
    with Mesh(daemon.url, daemon.admin_token) as mesh:
        token = fl.Job.create(mesh, {"w": 0.0}, rounds=1, clients=1).token("a")
    with Mesh(daemon.url, token) as site:
        assert site.request("GET", "/whoami").json()["role"] == "fl_client"
