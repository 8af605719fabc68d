# SPDX-License-Identifier: Apache-2.0
"""A client says why it waits, and when a job discards what it has learned."""

import pytest

from ambient_vcp import Mesh, MeshWarning
from harness.wait import eventually

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")

SECONDS = 120
PRIVACY = {"mechanism": "gaussian", "clip": 1, "epsilon": 8, "delta": 1e-5}


def step(weights):
    return {name: array + 0.5 for name, array in weights.items()}, 1


@pytest.fixture
def create(fl, mesh):
    return lambda model, **terms: fl.Job.create(mesh, model, **{"rounds": 1, "clients": 1} | terms)


def test_training_an_integer_tensor_warns_but_counting_in_one_does_not(create):
    model = {"w": [0, 0], "b": 0.0}
    create(model).join(lambda weights: ({"w": weights["w"] + 1, "b": 1.0}, 1), "a")
    with pytest.warns(MeshWarning, match="'w' is not trained"):
        create(model).join(step, "a")


def test_heavy_clipping_names_the_tensor_unless_it_is_frozen(create):
    def train(weights):
        weights["w"] += 2
        weights["bn.running_var"] += 1000
        return weights, 1

    model = {"w": [0.0], "bn.running_var": [1.0]}
    create(model, privacy=PRIVACY, tensors={"frozen": ["bn.*"]}).join(train, "a")
    with pytest.warns(MeshWarning, match="running_var' changed most"):
        create(model, privacy=PRIVACY).join(train, "a")


def test_a_private_job_warns_that_it_ignores_evaluations(create):
    with pytest.warns(MeshWarning, match="records no evaluations"):
        create({"w": 0.0}, privacy=PRIVACY).join(step, "a", evaluate=lambda weights: (1, {}))


def test_only_an_early_end_is_reported(create, caplog):
    create({"w": 0.0}, privacy=PRIVACY).join(step, "a")
    assert "completed" not in caplog.text
    create({"w": 0.0}, rounds=50, privacy=PRIVACY | {"noise_multiplier": 1}).join(step, "a")
    assert "completed after 2 rounds: another round would bring epsilon" in caplog.text


@pytest.mark.parametrize("is_secure", [False, True])
def test_a_site_says_why_it_waits(
        load, fl, server, create, background, caplog, monkeypatch, tmp_path, is_secure):
    monkeypatch.setattr(fl.progress, "FIRST_WARNING_SECONDS", 0.01)
    if is_secure:
        sites = {name: load("ambient_vcp.secure").Site(tmp_path / name) for name in "abc"}
        keys = {name: site.public_key for name, site in sites.items()}
        job = create({"w": 0.0}, clients=3, max_samples_per_client=1, secure={"clients": keys})
        options = {"site": sites["a"], "charter": job.charter().fingerprint}
    else:
        job, options = create({"w": 0.0}, clients=3), {}
    with Mesh(server.url, job.token("a")) as own:
        joined = background(fl.Job(own, job.id).join, step, **options)
        eventually(lambda: "of 3 updates, and needs at least 3" in caplog.text, "a warning")
        job.pause()
        eventually(lambda: "paused on request" in caplog.text, "the reason for the pause")
        job.stop()
        joined.result(SECONDS)


def test_rounds_that_are_always_slow_stop_warning(fl, create, caplog, monkeypatch):
    now = 0
    monkeypatch.setattr(fl.progress, "monotonic", lambda: now)
    progress = fl.progress.Progress(create({"w": 0.0}).info)
    for now in range(1000):
        progress.waiting("running", 1 + now // 100)
    assert caplog.text.count("waiting for other clients") == 2
