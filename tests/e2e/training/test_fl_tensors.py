# SPDX-License-Identifier: Apache-2.0
"""Statistics of batch normalisation, frozen tensors, and files that are not models."""

import gzip
import math
import pickle

import pytest

from harness.expect import ok, problem
from harness.models import Job, model

NOISY = {"mechanism": "gaussian", "clip": 1, "noise_multiplier": 2, "delta": 1e-5}
OVERSHOOT = {"name": "fedavgm", "eta": 2}


@pytest.mark.parametrize("rule", ["fedavgm", "fedadam", "fedyogi", "fedadagrad", "fedbuff"])
def test_statistics_are_combined_without_the_optimizers_step(client, rule):
    names = ["bn.running_mean", "bn.running_var", "bn/moving_variance:0", "batch_stats/bn/var"]

    def filled(value):
        return model(**{name: [value] for name in [*names, "w"]})

    job = Job(client, filled(1.0), strategy={"name": rule, "eta": 2})
    for number in (1, 2):
        job.train(number, a=filled(0.125), b=filled(0.375))
        assert {name for name, value in job.values().items() if value == [0.25]} == set(names)


def test_statistics_are_recognised_in_a_list_of_pytorch_tensors(client):
    def layer(value):
        return model(**{str(place): [value] for place in range(7, 11)}, **{"11": 0})

    job = Job(client, layer(1.0), strategy=OVERSHOOT, min_clients=1)
    job.train(1, a=layer(0.25))
    assert job.values() == {"7": [-0.5], "8": [-0.5], "9": [0.25], "10": [0.25], "11": 0}


def test_a_job_names_the_roles_of_its_tensors(client):
    expected = {"ema[0].x": [-1.0], "spread": [1.0], "running_var": [-3.0], "ema0.x": [-3.0]}
    tensors = {"statistics": ["ema[*]*x"], "variances": ["spread"], "trained": ["*"]}
    first = model(**{name: [1.0] for name in expected})
    job = Job(client, first, strategy=OVERSHOOT, min_clients=1, tensors=tensors)
    job.train(1, a=model(**{name: [-1.0] for name in expected}))
    assert job.values() == expected


def test_a_stale_update_cannot_make_a_variance_negative(client):
    job = Job(client, model(running_var=[1.0]), strategy={"name": "fedbuff"}, min_clients=1)
    job.train(1, a=model(running_var=[0.125]))
    ok(job.update(1, "b", model(running_var=[0.125])), 202)
    job.reach(3)
    assert job.values() == {"running_var": [0.125]}


def test_a_private_job_noises_statistics_and_gives_variances_a_floor(client):
    first = model(running_mean=[0.0] * 500, running_var=[0.5] * 500, base=[7.0])
    job = Job(client, first, privacy=NOISY, tensors={"frozen": ["base"]})
    job.train(1, a=first, b=first)
    result = job.values()
    assert min(result["running_var"]) == 1 < max(result["running_var"])
    assert min(result["running_mean"]) < 0
    assert result["base"] == [7.0]


def test_frozen_tensors_never_change_and_may_be_left_out(client):
    frozen = {"a_base": [1.0, 2.0], "z_base": [-math.inf]}
    job = Job(client, model(w=[0.0], **frozen), strategy=OVERSHOOT, tensors={"frozen": ["*base"]})
    changed = model(w=[1.0], a_base=[9.0, 9.0], z_base=[-math.inf])
    for number in (1, 2):
        job.train(number, a=model(w=[1.0]), b=changed)
    assert job.values() == {"w": [pytest.approx(1.8)], **frozen}
    assert [each["norm"] for each in job.round(1)["clients"]] == [1, 1]


@pytest.mark.parametrize(("pattern", "message"), [("bakbone.*", "bakbone.*"), ("*", "to train")])
def test_a_model_that_does_not_suit_the_frozen_names_is_refused(client, pattern, message):
    job = Job(client, tensors={"frozen": [pattern]})
    assert message in problem(job.put(model(w=[1.0])), 422)["detail"]


def test_an_update_may_send_a_scalar_as_a_vector_of_one(client):
    first = model(w=[1.0], count=3)
    job = Job(client, first, min_clients=1)
    job.train(1, a=first.replace(b'"shape": []', b'"shape":[1]'))
    assert b'"shape":[]' in job.get().body


@pytest.mark.parametrize(
    ("content", "name"),
    [
        (b"PK\x03\x04\0\0\x08\x08\0\0", "torch.save"),
        (pickle.dumps({"w": 1}, 2), "torch.save"),
        (pickle.dumps({"w": 1}, 5), "pickle"),
        (b"version https://git-lfs.github.com/spec/v1\n", "Git LFS"),
        (b"<!DOCTYPE html>", "HTML"),
        (b"\xef\xbb\xbf\r\n<html>", "HTML"),
        (b'{"weight_map": {}}', "JSON"),
        (b"Entry not found", "text"),
        (gzip.compress(b"model", mtime=1), "gzip"),
        (b"\x08\x07\x12\x07pytorch", "another format"),
    ],
)
def test_a_file_of_another_kind_is_named(client, content, name):
    job = Job(client)
    assert name in problem(job.put(content), 422)["detail"]
    ok(job.put(model(w=[1.0])), 201)
    assert name in problem(job.update(1, "a", content), 422)["detail"]
