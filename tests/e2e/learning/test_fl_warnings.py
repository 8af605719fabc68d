# SPDX-License-Identifier: Apache-2.0
"""A client says why it waits, and when a job discards what it has learned."""

import pytest

from ambient_vcp import ApiError, Mesh, MeshWarning
from harness.wait import eventually

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")

SECONDS = 120
PRIVACY = {"mechanism": "gaussian", "clip": 1, "epsilon": 8, "delta": 1e-5}


def step(weights):
    return {name: array + 0.5 for name, array in weights.items()}, 1


@pytest.fixture
def create(fl, mesh):
    return lambda model, **terms: fl.Job.create(mesh, model, **{"rounds": 1, "clients": 1} | terms)


def count(weights):
    return {name: array + 1 for name, array in weights.items()}, 1


@pytest.mark.parametrize("train", [step, count])
def test_the_owner_and_the_site_are_warned_of_an_integer_tensor(create, train):
    with pytest.warns(MeshWarning, match='"w" is not trained'):
        job = create({"w": [0, 0], "b": 0.0})
    assert len(job.info()["warnings"]) == 1
    with pytest.warns(MeshWarning, match="'w' is not trained"):
        job.join(train, "a")


def test_a_site_is_told_that_it_lacks_the_metric_of_keep_best(create, fl, server):
    job = create({"w": 0.0}, keep_best={"metric": "error", "goal": "min"})
    site = fl.Job(Mesh(server.url, token=job.token("a")), job.id)
    with pytest.warns(MeshWarning, match=r"metric 'error', and evaluate returned \['err'\]"):
        site.join(step, evaluate=lambda _: (1, {"err": 0.5}))


def test_the_best_model_comes_with_the_name_of_a_site_that_froze_the_choice(fl, mesh):
    job = fl.Job.create(mesh, {"w": 0.0}, rounds=4, clients=1,
                        keep_best={"metric": "error", "goal": "min"})
    job.join(step, "north", evaluate=lambda weights: (int(weights.round == 2), {"error": 1}))
    with pytest.warns(MeshWarning, match="no longer evaluate: north"):
        assert job.best_model()["w"] == 0.5


def test_the_best_model_warns_of_a_round_that_was_not_compared(fl, mesh):
    job = fl.Job.create(mesh, {"w": 0.0}, rounds=3, clients=1,
                        keep_best={"metric": "error", "goal": "min"})
    job.join(step, "north", evaluate=lambda weights: (int(weights.round != 3), {"error": 1}))
    with pytest.warns(MeshWarning, match="could not compare 1 later round"):
        job.best_model()


def test_counters_masks_and_frozen_integers_are_silent(create):
    create({"w": 0.0, "bn.num_batches_tracked": 0, "ids": [1, 2], "mask": [True]},
           tensors={"frozen": ["ids"]}).join(
               lambda weights: (count(weights)[0] | {"mask": weights["mask"]}, 1), "a")
    create({"0": [0.0, 0.0], "1": [1.0, 1.0], "2": 0}).join(count, "a")


def test_adapters_inside_a_frozen_pattern_warn_and_stay_frozen(create):
    model = {"encoder.w": 0.0, "encoder.lora_A": 0.0, "encoder.lora_B": 0.0, "head": 0.0}
    with pytest.warns(MeshWarning, match='lora_A" and 1 more are not trained in spite of'):
        job = create(model, tensors={"frozen": ["encoder.*"], "trained": ["*lora*"]})
    with pytest.warns(MeshWarning, match="'encoder.lora_.' is not trained"):
        job.join(step, "a")
    assert (job.model()["encoder.lora_A"], job.model()["head"]) == (0, 0.5)


def test_a_pattern_without_effect_warns_and_one_without_a_match_is_refused(create):
    model = {"w": 0.0, "bn.num_batches_tracked": 0}
    with pytest.warns(MeshWarning, match="under tensors.statistics has no effect"):
        create(model, tensors={"statistics": ["bn.*"]})
    for role in ("frozen", "trained", "statistics", "variances"):
        with pytest.raises(ApiError, match="no tensor of the model matches"):
            create(model, tensors={role: ["decoder.*"]})


def test_an_update_that_the_models_type_rounds_away_warns(create, np):
    def nudge(by):
        return lambda weights: ({"w": weights["w"].astype("f4") + by}, 1)

    create({"w": np.ones(3, "f2")}).join(nudge(0.01), "a")
    with pytest.warns(MeshWarning, match="update of 'w' is rounded away.*F16"):
        create({"w": np.ones(3, "f2")}).join(nudge(1e-4), "a")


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
