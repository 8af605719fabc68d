# SPDX-License-Identifier: Apache-2.0
"""Fixtures for the Python package's federated learning, which needs packages from PyPI."""

import os
import sys
from concurrent.futures import ThreadPoolExecutor
from importlib import import_module

import pytest

from ambient_vcp import Mesh
from harness.tools.packages import CACHE, FOR_THE_PACKAGE, installed

PACKAGES = [*FOR_THE_PACKAGE, "flwr==1.47.0", "prv-accountant==0.2.0", "scipy==1.18.1"]

os.environ.update(FLWR_TELEMETRY_ENABLED="0")


@pytest.fixture(scope="module")
def load():
    """Returns a function that imports a module, with PACKAGES available."""
    place = CACHE / "learning"
    installed(place, PACKAGES, [sys.executable, "-m", "venv", "venv"],
              [place / "venv/bin/pip", "install", "--quiet", "--no-compile", *PACKAGES])
    [folder] = place.glob("venv/lib/*/site-packages")
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(folder)
        yield import_module


@pytest.fixture
def np(load):
    return load("numpy")


@pytest.fixture
def fl(load):
    return load("ambient_vcp.fl")


@pytest.fixture
def seed_noise(monkeypatch):
    """Returns a function that makes a seeded generator, which then also draws the noise."""
    def seed(number):
        draw = import_module("numpy").random.default_rng(number)
        monkeypatch.setattr("ambient_vcp.fl.records.mechanism.discrete_gaussian",
                            lambda sigma, count: draw.normal(0, sigma, count).astype(int))
        return draw
    return seed


@pytest.fixture
def mesh(server, names):
    with Mesh(server.url, server.token("submitter", names("owner"))) as opened:
        yield opened


@pytest.fixture
def background(mesh):
    """Runs a function in a thread and returns its future. Closing the mesh ends stuck clients."""
    with ThreadPoolExecutor(10) as pool:
        yield pool.submit
        mesh.close()
