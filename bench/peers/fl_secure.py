#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""One round of secure aggregation among ten clients, by us and by Flower's SecAgg+, in one run.

    pip install "./clients/python[fl]" flwr==1.47.0
    bench/peers/fl_secure.py build/release/bin/fl_secure_round [--parameters N] [--dropped N]

Both sides pair every client with every other, have a threshold of 7, and add no noise. Times are
processor times, without a network; our files are in --folder. With --memory, only our side runs,
and reports the peak memory of the server and what masking allocates in a client.
"""

import argparse
import hashlib
import json
import logging
import os
import subprocess
import sys
import tempfile
import time
import tracemalloc
from collections.abc import Iterable
from functools import partial
from importlib import import_module
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import numpy

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests/e2e"), str(ROOT / "clients/python/src")]
os.environ.update(FLWR_TELEMETRY_ENABLED="0")

from ambient_vcp.fl import tensors  # noqa: E402
from ambient_vcp.fl.learner import Learner, Update  # noqa: E402
from ambient_vcp.fl.secure import encoding, primitives  # noqa: E402
from ambient_vcp.fl.secure.attempt import Attempt  # noqa: E402
from ambient_vcp.fl.secure.messages import STEPS, Prompt  # noqa: E402
from ambient_vcp.fl.secure.site import Journal  # noqa: E402
from ambient_vcp.secure import Charter  # noqa: E402
from harness.fakes.secure import MockCoordinator  # noqa: E402

NAMES = "abcdefghij"
THRESHOLD = 7
SAMPLES = {name: 550 + 50 * index for index, name in enumerate(NAMES)}
REPETITIONS = 3  # The fastest counts, because other programs disturb the rest.

Updates = dict[str, Any]  # the weights of the clients that do not drop out
Figures = dict[str, float]


def error_of(mean: Any, updates: Updates) -> float:
    total = sum(SAMPLES[name] * each.astype("f8") for name, each in updates.items())
    return float(abs(mean - total / sum(SAMPLES[name] for name in updates)).max())


def run_ours(program: str, folder: Path, model: Any, updates: Updates) -> Figures:
    file = tensors.save({"w": model}, {"w": "F32"}, {})
    mock = MockCoordinator(folder, file, lambda name, _: ({"w": updates[name]}, SAMPLES[name]))
    began = time.process_time()
    mock.run("keys", "shares")
    prepared = time.process_time()
    mock.run("upload", "confirm", "reveal", names=list(updates))
    client = (prepared - began) / len(NAMES) + (time.process_time() - prepared) / len(updates)

    messages = [each.json() for step in mock.heard.values() for each in step.values()]
    (folder / "charter").write_text(mock.charter)
    (folder / "messages").write_text("\n".join(json.dumps(each) for each in messages))
    (folder / "model").write_bytes(file)
    for name, path in mock.uploads.items():
        path.rename(folder / f"{name}.upload")
    server, peak = subprocess.check_output([program, folder, mock.model_digest]).split()
    sent = sum(len(json.dumps(each)) for each in messages if each["client_id"] == "a")
    return {
        "client (s)": client_in_memory(mock, updates),
        "client with files (s)": client,
        "server (s)": float(server),
        "upload (MB)": (sent + (folder / "a.upload").stat().st_size) / 1e6,
        "error of the mean": error_of(
            tensors.load((folder / "next").read_bytes())[0]["w"], updates
        ),
        "server's peak (MiB)": int(peak) / 1024,
        "masking's peak (MiB)": masking_peak(Charter(mock.charter), model, updates["a"]) / 2**20,
    }


class MemoryJournal(Journal):
    def __init__(self) -> None:
        self.entries = {}

    def replace(self, **entries: bytes) -> None:
        self.entries = entries


def client_in_memory(mock: MockCoordinator, updates: Updates) -> float:
    """Times a client's steps with its state in memory, where Flower's client keeps it."""
    charter = Charter(mock.charter)
    journals, seconds = {name: MemoryJournal() for name in NAMES}, dict.fromkeys(NAMES, 0.0)

    def hide(name: str, masks: primitives.Masks) -> bytes:
        primitives.sha256(mock.model)  # A client checks the model that it has downloaded.
        update = Learner(partial(mock.train, name), None).make_update(mock.model, 1, charter.terms)
        encoder = encoding.Encoder(charter, 1, tensors.load(mock.model)[0], update, None)
        hashed = hashlib.sha256()
        for part in encoder.masked(masks):
            hashed.update(part)
        return hashed.digest()

    for step in STEPS:
        for name in list(mock.heard[step]):
            prompt = Prompt(1, 1, mock.model_digest, step, mock.honest_messages(name, step))
            began = time.process_time()
            attempt = Attempt(mock.sites[name], charter, journals[name], prompt)
            mock.heard[step][name] = attempt.answer(partial(hide, name))
            seconds[name] += time.process_time() - began
    return sum(seconds[name] for name in updates) / len(updates)


def masking_peak(charter: Charter, model: Any, weights: Any) -> int:
    tracemalloc.start()
    encoder = encoding.Encoder(charter, 1, {"w": model}, Update({"w": weights}, {}, 1, {}), None)
    for _ in encoder.masked(primitives.Masks((1, os.urandom(32)) for _ in NAMES)):
        pass
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    return peak


class FlowerClients:
    """Stands in for Flower's grid: hands each message to the client's SecAgg+ mod, and times it."""

    def __init__(self, updates: Updates) -> None:
        self.app = import_module("flwr.app")
        self.seconds = dict.fromkeys(NAMES, 0.0)
        self.sent = dict.fromkeys(NAMES, 0)
        self._updates = updates
        self._contexts = {name: self.context(ord(name)) for name in NAMES}
        self._apps = {name: self._client_app(name) for name in NAMES}

    def context(self, node: int) -> Any:
        return self.app.Context(1, node, {}, self.app.RecordDict(), {})

    def send_and_receive(self, messages: Iterable[Any], timeout: object) -> list[Any]:
        replies = []
        for message in messages:
            name = chr(message.metadata.dst_node_id)
            if message.content.array_records and name not in self._updates:
                continue
            # Clients consume their settings, of which a network would have given each a copy.
            settings = message.content.config_records.items()
            copies = {key: self.app.ConfigRecord(dict(each)) for key, each in settings}
            message.content = self.app.RecordDict({**message.content, **copies})
            began = time.process_time()
            replies.append(self._apps[name](message, self._contexts[name]))
            self.seconds[name] += time.process_time() - began
            self.sent[name] += sum(each.count_bytes() for each in replies[-1].content.values())
        return replies

    def _client_app(self, name: str) -> Any:
        client = import_module("flwr.client")
        members: dict[str, Any] = {"fit": lambda *_: ([self._updates[name]], SAMPLES[name], {})}
        site = type("Site", (client.NumPyClient,), members)()
        mods = [import_module("flwr.client.mod").secaggplus_mod]
        return client.ClientApp(client_fn=lambda context: site.to_client(), mods=mods)


def run_flower(model: Any, updates: Updates) -> Figures:
    server, keys = import_module("flwr.server"), import_module("flwr.server.workflow.constant")
    logging.getLogger("flwr").setLevel(logging.ERROR)
    identity = import_module("flwr.supercore.task_identity").TaskIdentity
    identity.run_id = identity.node_id = identity.task_id = 1
    clients = FlowerClients(updates)
    context = server.LegacyContext(clients.context(1))
    for name in NAMES:
        context.client_manager.register(SimpleNamespace(cid=name, node_id=ord(name)))
    context.state[keys.MAIN_CONFIGS_RECORD] = clients.app.ConfigRecord({keys.Key.CURRENT_ROUND: 1})
    context.state[keys.MAIN_PARAMS_RECORD] = clients.app.ArrayRecord([model])
    began = time.process_time()
    server.workflow.SecAggPlusWorkflow(len(NAMES), THRESHOLD)(clients, context)
    seconds = time.process_time() - began
    [mean] = context.state[keys.MAIN_PARAMS_RECORD].to_numpy_ndarrays()
    client = sum(clients.seconds[name] for name in updates) / len(updates)
    return {
        "client (s)": client,
        "client with files (s)": client,
        "server (s)": seconds - sum(clients.seconds.values()),
        "upload (MB)": clients.sent["a"] / 1e6,
        "error of the mean": error_of(mean, updates),
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("--parameters", type=int, default=1_000_000)
    parser.add_argument("--dropped", type=int, default=0, choices=range(4))
    parser.add_argument("--folder", default="/dev/shm")
    parser.add_argument("--memory", action="store_true")
    options = parser.parse_args()

    # The models are overlapping views of one array, so that large ones fit in memory.
    size = options.parameters
    values = numpy.random.default_rng(1).standard_normal(size + len(NAMES), "f4") * 0.05
    survivors = NAMES[: len(NAMES) - options.dropped]
    model = values[-size:]
    updates = {name: values[index : index + size] for index, name in enumerate(survivors)}

    def ours() -> Figures:
        with tempfile.TemporaryDirectory(dir=options.folder) as folder:
            return run_ours(options.program, Path(folder), model, updates)

    if options.memory:
        for name, figure in ours().items():
            print(f"{name:22}{figure:10.3g}")
        return
    runs = [(ours(), run_flower(model, updates)) for _ in range(REPETITIONS)]
    print(f"{'':22}{'ours':>10}{'Flower':>10}{'ratio':>10}")
    for name in runs[0][1]:
        our, their = (min(run[side][name] for run in runs) for side in (0, 1))
        print(f"{name:22}{our:10.3g}{their:10.3g}{our / their:10.3f}")


if __name__ == "__main__":
    main()
