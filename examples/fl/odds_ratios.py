#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Fits a logistic regression over four hospitals, and prints odds ratios with 95% intervals.

    pip install "./clients/python[fl]"
    examples/fl/odds_ratios.py [--secure]

Each round is one step of Newton's method on the sums of the sites' gradients and Hessians, so the
result is that of the pooled records. The patients are made up.

Gradients and Hessians bypass `fl.Policy` and its `min_cell`, and have no noise. They hold exact
counts: if one patient has a rare condition, they reveal that patient's other values and outcome.
Without --secure, the coordinator sees them for each site. With it, only their sum is visible, but
every site sees that sum too. So each site must agree to the columns beforehand.
"""

import argparse
import tempfile
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path
from typing import Any

import numpy

from ambient_vcp import Mesh, fl, secure

PATIENTS = {"north": 900, "east": 450, "south": 240, "west": 120}
TERMS = ["intercept", "age, per 10 years", "smoker", "treated"]
ROUNDS = 9
TOLERANCE = 1e-7  # The fit has converged once no coefficient would move further.
NORMAL_QUANTILE = 1.959964  # for intervals of 95%

Array = Any
Records = tuple[Array, Array]  # a row of TERMS for each patient, and the outcomes


def make_up_patients() -> dict[str, Records]:
    draw, sites = numpy.random.default_rng(0), {}
    for number, (name, count) in enumerate(PATIENTS.items()):
        # Public constants centre and scale the age. A site's own mean would change the model.
        age = (draw.normal(55 + 4 * number, 12, count) - 60) / 10
        smoker, treated = draw.random(count) < 0.3, draw.random(count) < 0.5
        x = numpy.column_stack([numpy.ones(count), age, smoker, treated])
        sites[name] = x, draw.random(count) < risk(x, numpy.array([-1, 0.4, 0.7, -0.5]))
    return sites


def risk(x: Array, beta: Array) -> Array:
    return (1 + numpy.tanh(x @ beta / 2)) / 2


def newton_step(model: Mapping[str, Array]) -> Array:
    """Returns the step from the model's `beta`, at which its gradient and Hessian were taken."""
    if not model["hessian"].any():  # The first model has no sums yet.
        return numpy.zeros(len(TERMS))
    step = numpy.linalg.solve(-model["hessian"], model["gradient"])
    return step if numpy.abs(step).max() > TOLERANCE else numpy.zeros(len(TERMS))


def run_site(job: fl.Job, name: str, records: Records, **security: Any) -> None:
    x, y = records

    def train(model: fl.Weights) -> tuple[dict[str, Array], int]:
        beta = model["beta"] + newton_step(model)  # Every site takes the same step.
        p = risk(x, beta)
        gradient, hessian = x.T @ (y - p), -(x.T * (p * (1 - p))) @ x
        # Each site has the weight 1, so the round's mean is the sum divided by their number.
        return {"beta": beta, "gradient": gradient, "hessian": hessian}, 1

    with Mesh(token=job.token(name)) as own:
        fl.Job(own, job.id).join(train, **security)


def fit(mesh: Mesh, sites: dict[str, Records], keys: dict[str, secure.Site]) -> tuple[Array, Array]:
    """Returns the coefficients and their standard errors. The job is secure if sites have keys."""
    terms: dict[str, Any] = {"max_samples_per_client": 1}
    if keys:
        # With 32 bits, the Hessian would be clipped or the gradient coarsely rounded.
        terms["secure"] = {"clients": {name: keys[name].public_key for name in sites}, "bits": 64}
    size = len(TERMS)
    shapes = {"beta": (size,), "gradient": (size,), "hessian": (size, size)}
    first = {name: numpy.zeros(shape) for name, shape in shapes.items()}
    # Every round needs all sites, because a step without one would fit other patients.
    job = fl.Job.create(mesh, first, rounds=ROUNDS, clients=len(sites), **terms)

    def start_site(name: str) -> None:
        # Real sites compare the fingerprint with each other, not through the coordinator.
        security = {"site": keys[name], "charter": job.charter().fingerprint} if keys else {}
        run_site(job, name, sites[name], **security)

    with ThreadPoolExecutor(len(sites)) as pool:
        try:
            for site in as_completed(pool.submit(start_site, name) for name in sites):
                site.result()
        finally:
            job.stop()  # After an error or Ctrl-C, this ends the other sites.
    if warnings := job.info()["warnings"]:
        raise SystemExit(f"the fit cannot be trusted: {warnings[0]}")
    model = job.model()
    if newton_step(model).any():
        raise SystemExit("the fit has not converged; a column may predict the outcome perfectly")
    covariance = numpy.linalg.inv(-model["hessian"] * len(sites))
    return model["beta"], numpy.sqrt(numpy.diag(covariance))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--secure", action="store_true", help="hide each site's sums")
    names = PATIENTS if parser.parse_args().secure else {}
    with Mesh() as mesh, tempfile.TemporaryDirectory() as folder:
        keys = {name: secure.Site(Path(folder, name)) for name in names}
        beta, errors = fit(mesh, make_up_patients(), keys)
    for term, value, error in list(zip(TERMS, beta, errors, strict=True))[1:]:
        ratio, low, high = numpy.exp(value + NORMAL_QUANTILE * error * numpy.array([0, -1, 1]))
        print(f"{term}: odds ratio {ratio:.3f} ({low:.3f} to {high:.3f})")


if __name__ == "__main__":
    main()
