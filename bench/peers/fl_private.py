#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Private training of an MLP and a small CNN by us, by release 0.5.0 and by Opacus, in one run.

    pip install -r tests/e2e/learning/requirements.txt
    OMP_NUM_THREADS=1 bench/peers/fl_private.py [--nets NAME ...] [--list] [--before COMMIT]

Each side takes two rounds of 16 steps, on Poisson samples of about 256 of 4,096 made-up records.
Times are processor times on one thread, without a network. Ours include the checks of the loss and
the ledger. Opacus runs with its defaults, so its noise is floating-point and not secure.
"""

import argparse
import statistics
import subprocess
import sys
import tempfile
import time
import warnings
from collections.abc import Callable
from functools import partial
from importlib import import_module
from pathlib import Path
from typing import Any

import opacus
import torch
from torch import nn

ROOT = Path(__file__).resolve().parents[2]
RECORDS, BATCH_SIZE, ROUNDS = 4096, 256, 2
STEPS = RECORDS // BATCH_SIZE
BUDGET = {"epsilon": 3, "delta": 1e-5}


def mlp(inputs: int, hidden: int) -> Any:
    return nn.Sequential(
        nn.Linear(inputs, hidden), nn.ReLU(), nn.Linear(hidden, 32), nn.ReLU(), nn.Linear(32, 10)
    )


def cnn() -> Any:
    return nn.Sequential(
        nn.Conv2d(1, 16, 8, 2, padding=3), nn.ReLU(), nn.MaxPool2d(2, 1),
        nn.Conv2d(16, 32, 4, 2), nn.ReLU(), nn.MaxPool2d(2, 1),
        nn.Flatten(), nn.Linear(512, 32), nn.ReLU(), nn.Linear(32, 10),
    )  # fmt: skip


NETS: dict[str, tuple[Callable[[], Any], tuple[int, ...]]] = {
    "small-mlp": (partial(mlp, 30, 64), (30,)),
    "mlp": (partial(mlp, 784, 64), (784,)),
    "cnn": (cnn, (1, 28, 28)),
}


def loss(net: Any, batch: Any) -> Any:
    return nn.functional.cross_entropy(net(batch[0]), batch[1], reduction="none")


def make_records(shape: tuple[int, ...]) -> Any:
    """Returns noisy copies of one pattern for each class."""
    torch.manual_seed(0)
    labels = torch.randint(10, (RECORDS,))
    inputs = torch.randn(10, *shape)[labels] + torch.randn(RECORDS, *shape)
    return torch.utils.data.TensorDataset(inputs, labels)


def train_with_package(package: str, net: Any, records: Any) -> None:
    privacy, tensors, plain, private = (
        import_module(f"{package}.{name}")
        for name in ("privacy", "fl.tensors", "fl.learner", "fl.records.learner")
    )
    asked = {"clip": 1, "sampling_rate": 1 / STEPS, "steps": STEPS, "batch_size": BATCH_SIZE}
    terms = {"job_id": "job", "rounds": ROUNDS, "strategy": {}, "record_privacy": BUDGET | asked}
    optimizer = torch.optim.SGD(net.parameters(), lr=0.5)
    learner = plain.Learner(lambda _: (privacy.train_torch(net, loss, records, optimizer), 1), None)
    with tempfile.TemporaryDirectory() as folder:
        ledger = privacy.Ledger.create(Path(folder) / "ledger", **BUDGET)
        site = private.RecordLearner.replacing(learner, ledger, terms, lambda: "site")
        for number in range(1, ROUNDS + 1):
            site.make_update(tensors.save(*tensors.convert(net.state_dict()), {}), number, terms)


def train_with_opacus(net: Any, records: Any) -> None:
    watched, optimizer, batches = opacus.PrivacyEngine(accountant="rdp").make_private(
        module=net,
        optimizer=torch.optim.SGD(net.parameters(), lr=0.5),
        data_loader=torch.utils.data.DataLoader(records, BATCH_SIZE),
        noise_multiplier=1.19,  # Our side derives the same from the budget.
        max_grad_norm=1,
    )
    for _ in range(ROUNDS):
        for batch in batches:
            optimizer.zero_grad()
            loss(watched, batch).mean().backward()
            optimizer.step()


SIDES: dict[str, Callable[[Any, Any], None]] = {
    "ours": partial(train_with_package, "ambient_vcp"),
    "before": partial(train_with_package, "earlier_vcp"),
    "Opacus": train_with_opacus,
}


def measure(side: str, name: str, as_list: bool = False) -> tuple[float, float]:
    """Returns the seconds that a side takes to train a net, and the accuracy that it reaches."""
    make_net, shape = NETS[name]
    records, net = make_records(shape), make_net()
    dataset = list(records) if as_list else records
    start = time.process_time()
    SIDES[side](net, dataset)
    seconds = time.process_time() - start
    inputs, labels = records[:1000]
    return seconds, float((net.eval()(inputs).argmax(1) == labels).float().mean())


def compare(name: str, repetitions: int, as_list: bool) -> None:
    # The sides take turns, so that other programs disturb them equally.
    runs = [{side: measure(side, name, as_list) for side in SIDES} for _ in range(repetitions)]
    seconds = {side: statistics.median(run[side][0] for run in runs) for side in SIDES}
    print(f"{name}, {sum(map(torch.numel, NETS[name][0]().parameters())):,} parameters")
    for side in SIDES:
        print(
            f"  {side:7}{seconds[side]:6.2f} s, {runs[-1][side][1]:4.0%} correct; "
            f"ours takes {seconds['ours'] / seconds[side]:.2f} of that time",
            flush=True,
        )


def unpack_package(commit: str, folder: str) -> None:
    """Gives an earlier package another name, so that one process can import both."""
    tree = f"{commit}:clients/python/src/ambient_vcp"
    archive = subprocess.check_output(["git", "archive", "--prefix=earlier_vcp/", tree], cwd=ROOT)
    subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
    for file in Path(folder).rglob("*.py"):  # It finds its data files by the package's name.
        file.write_bytes(file.read_bytes().replace(b'files("ambient_vcp', b'files("earlier_vcp'))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--nets", nargs="+", choices=NETS, default=list(NETS))
    parser.add_argument("--before", default="69aeac94", help="the commit to compare with (0.5.0)")
    parser.add_argument("--repetitions", type=int, default=3, help="the median counts")
    parser.add_argument("--list", action="store_true", help="use a list, not a TensorDataset")
    arguments = parser.parse_args()
    if arguments.repetitions < 1:
        parser.error("--repetitions must be at least 1")
    torch.set_num_threads(1)
    warnings.filterwarnings("ignore", "Secure RNG|Full backward hook")
    with tempfile.TemporaryDirectory() as folder:
        unpack_package(arguments.before, folder)
        sys.path[:0] = [str(ROOT / "clients/python/src"), folder]
        for side in SIDES:
            measure(side, "small-mlp")  # The first run imports modules and derives the noise.
        for name in arguments.nets:
            compare(name, arguments.repetitions, arguments.list)


if __name__ == "__main__":
    main()
