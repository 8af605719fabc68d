#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Trains a PyTorch network with batch normalisation twice: plainly, and with secure aggregation.

    pip install "./clients/python[fl]" scikit-learn torch
    examples/fl/hospitals.py

Each of ten sites has mostly two of the ten digits. Three sites are slow, and two drop out in the
middle of a round. The accuracy is measured on digits that no site has.
"""

import argparse
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import suppress
from pathlib import Path
from typing import Any

import torch
from sklearn.datasets import load_digits
from torch import nn

from ambient_vcp import Mesh, fl, secure

SITES = [f"site-{number}" for number in range(10)]
SLOW = SITES[:3]
DROPS_OUT_IN = {"site-8": 7, "site-9": 8}
ROUNDS = 8
TEST_DIGITS = 500

Digits = tuple[torch.Tensor, torch.Tensor]  # pixels and labels


class DroppedOut(Exception):
    """Stands for a power cut at a site."""


def network(weights: fl.Weights | None = None) -> nn.Module:
    net = nn.Sequential(nn.Linear(64, 64), nn.BatchNorm1d(64), nn.ReLU(), nn.Linear(64, 10))
    if weights:
        net.load_state_dict(weights.to_torch())
    return net


def deal_digits() -> tuple[dict[str, Digits], Digits]:
    """Returns the digits of each site, and those for the test."""
    digits = load_digits()
    pixels, labels = torch.tensor(digits.data / 16).float(), torch.tensor(digits.target)
    usual_site = (labels + torch.randint_like(labels, 2)) % len(SITES)
    any_site = torch.randint_like(labels, len(SITES))
    owner = torch.where(torch.rand(len(labels)) < 0.7, usual_site, any_site)
    test = torch.randperm(len(labels))[:TEST_DIGITS]
    owner[test] = -1
    parts = {name: (pixels[owner == n], labels[owner == n]) for n, name in enumerate(SITES)}
    return parts, (pixels[test], labels[test])


def run_site(job: fl.Job, name: str, digits: Digits, **security: Any) -> None:
    pixels, labels = digits
    random = torch.Generator().manual_seed(0)

    def train(weights: fl.Weights) -> tuple[dict[str, torch.Tensor], int]:
        if weights.round == DROPS_OUT_IN.get(name):
            raise DroppedOut
        if name in SLOW:
            time.sleep(1)
        net = network(weights)
        optimizer = torch.optim.SGD(net.parameters(), lr=weights.config["lr"])
        for rows in torch.randperm(len(labels), generator=random).tensor_split(8):
            optimizer.zero_grad()
            nn.functional.cross_entropy(net(pixels[rows]), labels[rows]).backward()
            optimizer.step()
        return net.state_dict(), len(labels)

    with Mesh(token=job.token(name)) as own, suppress(DroppedOut):
        fl.Job(own, job.id).join(train, **security)


def run_job(mesh: Mesh, timeout: float, keys: dict[str, secure.Site]) -> str:
    """Runs a job, which is secure if the sites have keys, and describes its result."""
    torch.manual_seed(0)
    parts, (pixels, labels) = deal_digits()
    terms: dict[str, Any] = {"target_clients": len(SITES), "round_timeout_sec": timeout}
    if keys:
        public_keys = {name: site.public_key for name, site in keys.items()}
        terms["secure"] = {"clients": public_keys, "grace_sec": timeout / 2}
        terms["max_samples_per_client"] = 200
    first = network().state_dict()
    job = fl.Job.create(mesh, first, rounds=ROUNDS, clients=8, config={"lr": 0.3}, **terms)

    def start_site(name: str) -> None:
        # Real sites compare the fingerprint with each other, not through the coordinator.
        security = {"site": keys[name], "charter": job.charter().fingerprint} if keys else {}
        run_site(job, name, parts[name], **security)

    with ThreadPoolExecutor(len(SITES)) as pool:
        try:
            for site in as_completed(pool.submit(start_site, name) for name in SITES):
                site.result()
        finally:
            job.stop()  # After an error or Ctrl-C, this ends the other sites.
    correct = network(job.model()).eval()(pixels).argmax(1) == labels
    counts = [job.round_info(number + 1)["client_count"] for number in range(ROUNDS)]
    return f"{correct.float().mean():.1%} correct; sites in each round: {counts}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--timeout", type=float, default=20, help="seconds to wait for a site")
    timeout = parser.parse_args().timeout
    torch.set_num_threads(1)  # The sites are threads already.
    with Mesh() as mesh, tempfile.TemporaryDirectory() as folder:
        print("plain: ", run_job(mesh, timeout, {}), flush=True)
        keys = {name: secure.Site(Path(folder, name)) for name in SITES}
        print("secure:", run_job(mesh, timeout, keys))


if __name__ == "__main__":
    main()
