# SPDX-License-Identifier: Apache-2.0
"""Flower's quickstarts, run from the checkout in VCP_FLOWER with only their data sets replaced.

This is part of the step `learning` of `scripts/test`.
"""

import os
import pkgutil
import sys
import tomllib
from pathlib import Path
from types import SimpleNamespace

import datasets
import pytest
import torch
from flwr.app import ArrayRecord
from PIL import Image
from sklearn.datasets import load_digits, load_iris

from ambient_vcp import fl, flower

SITES = 2


def iris():
    measures, species = load_iris(return_X_y=True)
    columns = ["sepal_length", "sepal_width", "petal_length", "petal_width"]
    return {**dict(zip(columns, measures.T, strict=True)), "species": species}


def digits_like_cifar():
    digits = load_digits()
    pictures = [Image.fromarray(each) for each in (digits.images * 15).astype("uint8")]
    return {"img": [each.resize((32, 32)).convert("RGB") for each in pictures],
            "label": digits.target}


@pytest.fixture
def quickstart(monkeypatch):
    """Imports a quickstart, whose downloads return `columns`. Returns its app, task and config."""
    def load(name, columns):
        rows = datasets.Dataset.from_dict(columns).shuffle(seed=0)
        source = SimpleNamespace(load_partition=lambda site, split=None: rows.shard(SITES, site))
        library = SimpleNamespace(FederatedDataset=lambda **_: source, IidPartitioner=dict)
        for module in ("flwr_datasets", "flwr_datasets.partitioner"):
            monkeypatch.setitem(sys.modules, module, library)
        folder = Path(os.environ["VCP_FLOWER"], "examples", f"quickstart-{name}")
        monkeypatch.syspath_prepend(folder)
        project = tomllib.loads((folder / "pyproject.toml").read_text())["tool"]["flwr"]["app"]
        app = project["components"]["clientapp"]
        task = app.partition(".")[0] + ".task"
        return pkgutil.resolve_name(app), pkgutil.resolve_name(task), project["config"]
    return load


@pytest.fixture
def federate(mesh, background):
    """Runs a job to its end. Returns the last model and its metrics."""
    def run(app, model, config):
        rounds = config["num-server-rounds"]
        job = fl.Job.create(mesh, model, rounds=rounds, clients=SITES, config=config)

        def take_part(site):
            own = {"partition-id": site, "num-partitions": SITES}
            job.join(flower.train(app, node_config=own), f"site-{site}")

        for client in [background(take_part, site) for site in range(SITES)]:
            client.result(600)
        evaluation = job.round_info(rounds)["evaluation"]
        assert evaluation["client_count"] == SITES
        print(evaluation["metrics"])
        return job.model(), evaluation["metrics"]
    return run


def test_numpy(quickstart, federate):
    app, task, config = quickstart("numpy", {"unused": [0]})
    model, metrics = federate(app, ArrayRecord(task.get_dummy_model()), config)
    assert 1 < model["0"].item() < 4  # Each of three rounds adds less than 1.
    assert sorted(metrics) == [f"random_metric.{position}" for position in range(3)]


def test_scikit_learn(quickstart, federate, monkeypatch):
    app, task, config = quickstart("sklearn", iris())
    # scikit-learn 1.10 has lost this parameter, and the quickstart only passes its default.
    assert config["penalty"] == "l2"
    regression = task.LogisticRegression
    monkeypatch.setattr(task, "LogisticRegression", lambda penalty, **more: regression(**more))
    first = task.get_model_params(task.create_log_reg_and_instantiate_parameters(config["penalty"]))
    _, metrics = federate(app, flower.model(first), config)
    assert metrics["test_logloss"] < 0.7  # Guessing gives 1.1.


def test_pytorch(quickstart, federate):
    app, task, config = quickstart("pytorch", digits_like_cifar())
    torch.manual_seed(0)
    # There are far fewer digits than pictures in CIFAR-10, so they need more and smaller steps.
    _, metrics = federate(app, task.Net().state_dict(), config | {"lr": 0.02, "local-epochs": 3})
    assert metrics["eval_acc"] > 0.7
