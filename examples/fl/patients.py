#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Trains a logistic regression at four hospitals, with differential privacy for each record.

    pip install "./clients/python[privacy]" scikit-learn
    examples/fl/patients.py --runs 20

Each run deals scikit-learn's breast cancer data anew, and measures the accuracy on the quarter of
the records that no hospital has. It starts with fresh ledgers, which real hospitals must never do.
"""

import argparse
import statistics
import tempfile
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path
from secrets import token_hex
from typing import Any

import numpy
from sklearn.datasets import load_breast_cancer

from ambient_vcp import Mesh, fl, privacy, secure

SITES = {"north": 0.4, "east": 0.2, "south": 0.1, "west": 0.05}  # their shares of the patients
HELD_BACK = 0.25
DELTA = 1e-5
# Round limits for the 30 measurements, which stand for public knowledge. Means and deviations of
# the hospitals' own data would leak.
UPPER_BOUNDS = numpy.array([
    [30, 40, 200, 3000, 0.2, 0.4, 0.5, 0.3, 0.4, 0.1],
    [3, 5, 30, 600, 0.04, 0.2, 0.4, 0.06, 0.08, 0.03],
    [40, 50, 300, 5000, 0.3, 2, 2, 0.3, 0.7, 0.3],
]).ravel()  # fmt: skip


def standardise(measurements: fl.Array) -> fl.Array:
    """Maps each value to [-2, 2]. The root spreads sizes, most of which are far below the bound."""
    return 4 * numpy.sqrt(numpy.clip(measurements / UPPER_BOUNDS, 0, 1)) - 2


def gradient(weights: Mapping[str, fl.Array], features: fl.Array, label: int) -> dict[str, Any]:
    error = 1 / (1 + numpy.exp(-(features @ weights["w"] + weights["b"]))) - label
    return {"w": error * features, "b": error}


def run(mesh: Mesh, folder: Path, epsilon: float, is_secure: bool) -> tuple[float, float]:
    """Runs one job. Returns its accuracy, and the ε that its sites claim."""
    measurements, labels = load_breast_cancer(return_X_y=True)
    features = standardise(measurements)
    # This data has no ids, so the measurements stand in for them. Row numbers would not do.
    *parts, test = privacy.split(measurements, [*SITES.values(), HELD_BACK], salt=token_hex())
    keys = {name: secure.Site(folder / name / "key") for name in SITES} if is_secure else {}
    terms: dict[str, Any] = {
        "record_privacy": {"epsilon": epsilon, "delta": DELTA, "steps": 2, "batch_size": 100}
    }
    if keys:
        terms["secure"] = {"clients": {name: site.public_key for name, site in keys.items()}}
    first = {"w": numpy.zeros(len(UPPER_BOUNDS)), "b": 0.0}
    job = fl.Job.create(mesh, first, rounds=8, clients=len(SITES), **terms)

    def run_site(name: str, rows: list[int]) -> None:
        def train(_: fl.Weights) -> tuple[dict[str, fl.Array], int]:
            return privacy.descend(gradient, features[rows], labels[rows], rate=2), 1

        ledger = privacy.Ledger.create(folder / name / "ledger", epsilon=epsilon, delta=DELTA)
        # Real sites compare the fingerprint with each other, not through the coordinator.
        charter = job.charter().fingerprint if keys else None
        with Mesh(token=job.token(name)) as own:
            fl.Job(own, job.id).join(train, ledger=ledger, site=keys.get(name), charter=charter)

    with ThreadPoolExecutor(len(SITES)) as pool:
        try:
            sites = [pool.submit(run_site, *each) for each in zip(SITES, parts, strict=True)]
            for site in as_completed(sites):
                site.result()
        finally:
            job.stop()  # After an error or Ctrl-C, this ends the other sites.
    model = job.model()
    correct = (features[test] @ model["w"] + model["b"] > 0) == labels[test]
    return float(correct.mean()), job.info()["record_epsilon_claimed"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--runs", type=int, default=1, help="how many jobs to average")
    parser.add_argument("--epsilon", type=float, default=1, help="the budget of each record")
    parser.add_argument("--secure", action="store_true", help="also use secure aggregation")
    arguments = parser.parse_args()
    if arguments.runs < 1:
        parser.error("--runs must be at least 1")
    accuracies = []
    with Mesh() as mesh:
        for _ in range(arguments.runs):
            with tempfile.TemporaryDirectory() as folder:
                accuracy, spent = run(mesh, Path(folder), arguments.epsilon, arguments.secure)
            print(f"{accuracy:.1%} correct at epsilon {spent:.3f}", flush=True)
            accuracies.append(accuracy)
    print(f"mean: {statistics.mean(accuracies):.1%}")


if __name__ == "__main__":
    main()
