#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Clients with different handwriting learn scikit-learn's digits together.

    pip install "./clients/python[fl]" scikit-learn
    export VCP_TOKEN=$(cat DATA_DIR/admin.token)
    examples/fl/digits.py --server http://127.0.0.1:8080 --rounds 20
    examples/fl/digits.py --strategy fedadam --epsilon 8
    examples/fl/digits.py --on-nodes build/release

Each client sees mostly a few of the ten digits, trains in a thread of its own with a token that is
good for this job and this client only, and sends nothing but its model. Prints the accuracy of each
round's global model on digits that no client has. With --on-nodes a vcp-node for each client keeps
its digits, and the module examples/digits/digits.c trains there.
"""
import argparse
import os
import subprocess
import sys
import tempfile
import threading
import time

import numpy as np
from ambient_vcp import Mesh, fl
from sklearn.datasets import load_digits

HIDDEN, CLASSES = 32, 10


# The model: 64 pixels, a hidden layer, ten classes; cross-entropy, plain stochastic gradient descent.

def new_model(random):
    return {"hidden.weight": random.normal(0, 0.1, (64, HIDDEN)).astype(np.float32),
            "hidden.bias": np.zeros(HIDDEN, np.float32),
            "out.weight": random.normal(0, 0.1, (HIDDEN, CLASSES)).astype(np.float32),
            "out.bias": np.zeros(CLASSES, np.float32)}


def forward(model, pixels):
    hidden = np.maximum(pixels @ model["hidden.weight"] + model["hidden.bias"], 0)
    scores = hidden @ model["out.weight"] + model["out.bias"]
    scores = np.exp(scores - scores.max(axis=1, keepdims=True))
    return hidden, scores / scores.sum(axis=1, keepdims=True)


def gradient(model, pixels, labels):
    hidden, probabilities = forward(model, pixels)
    error = (probabilities - np.eye(CLASSES)[labels]) / len(labels)
    back = (error @ model["out.weight"].T) * (hidden > 0)
    return {"hidden.weight": pixels.T @ back, "hidden.bias": back.sum(axis=0),
            "out.weight": hidden.T @ error, "out.bias": error.sum(axis=0)}


def train(model, pixels, labels, random, mu, epochs=5, rate=0.1, batch=16):
    """Local training; `mu` is FedProx's pull towards the global model."""
    start = {name: values.copy() for name, values in model.items()}
    for _ in range(epochs):
        for rows in np.array_split(random.permutation(len(labels)), max(1, len(labels) // batch)):
            for name, slope in gradient(model, pixels[rows], labels[rows]).items():
                step = rate * (slope + mu * (model[name] - start[name]))
                model[name] = (model[name] - step).astype(np.float32)
    return model


def accuracy(model, pixels, labels):
    return float((forward(model, pixels)[1].argmax(axis=1) == labels).mean())


def split(labels, clients, random, skew=0.5):
    """Rows for each client: every digit is dealt out by a Dirichlet distribution of its own."""
    rows = [[] for _ in range(clients)]
    for digit in range(CLASSES):
        of_digit = random.permutation(np.flatnonzero(labels == digit))
        shares = np.cumsum(random.dirichlet([skew] * clients))[:-1]
        for client, part in enumerate(np.split(of_digit, (shares * len(of_digit)).astype(int))):
            rows[client].extend(part)
    return [part for part in rows if part]


def run_client(url, token, job, client, pixels, labels):
    """Trains once in each round until the job is done."""
    random = np.random.default_rng(client)

    def once(weights):
        metrics = {"accuracy": accuracy(weights, pixels, labels)}
        return train(weights, pixels, labels, random, weights.pull), len(labels), metrics

    with Mesh(url, token) as mesh:
        fl.Job(mesh, job).join(once)


def train_in_threads(job, options, parts):
    threads = [threading.Thread(target=run_client, args=(
        options.server, job.token(str(client)), job.id, client, *part))
        for client, part in enumerate(parts)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


def run_node(options, token, directory, client, pixels, labels):
    """A node whose owner lets modules of federated learning read one client's digits."""
    data = os.path.join(directory, f"digits-{client}")
    os.mkdir(data)
    rows = np.column_stack([labels, pixels * 16])
    np.savetxt(os.path.join(data, "digits.csv"), rows, fmt="%g", delimiter=",")
    return subprocess.Popen(
        [f"{options.on_nodes}/bin/vcp-node", "--coordinator", options.server,
         "--token-file", token, "--node-id", f"digits-{os.getpid()}-{client}", "--slots", "1",
         "--data-dir", f"{data}.state", "--fl-data", f"digits={data}", "--log-level", "error"])


def train_on_nodes(job, options, parts):
    with tempfile.TemporaryDirectory() as directory:
        token = os.environ.get("VCP_TOKEN_FILE")
        if "VCP_TOKEN" in os.environ:
            token = os.path.join(directory, "token")
            with open(token, "w", opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
                file.write(os.environ["VCP_TOKEN"])
        nodes = [run_node(options, token, directory, client, *part)
                 for client, part in enumerate(parts)]
        while job.info()["state"] == "running":
            time.sleep(0.5)
        for node in nodes:
            node.terminate()
        for node in nodes:
            node.wait()


def start_job(mesh, options, clients, random):
    wish = {"name": "digits", "strategy": {"name": options.strategy}, "round_timeout_sec": 60}
    if options.epsilon:
        wish["privacy"] = {"mechanism": "gaussian", "clip": options.clip,
                           "epsilon": options.epsilon, "delta": 1e-5}
    if options.on_nodes:
        wish["client"] = {"module_id": mesh.upload(f"{options.on_nodes}/examples/digits.wasm"),
                          "labels": {"data.digits": True}}
    return fl.Job.create(mesh, new_model(random), rounds=options.rounds, clients=clients, **wish)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", default=os.environ.get("VCP_SERVER", "http://127.0.0.1:8080"))
    parser.add_argument("--clients", type=int, default=10)
    parser.add_argument("--rounds", type=int, default=20)
    parser.add_argument("--strategy", default="fedavg")
    parser.add_argument("--epsilon", type=float, help="makes the job private, with delta 1e-5")
    parser.add_argument("--clip", type=float, default=1.0)
    parser.add_argument("--on-nodes", metavar="BUILD",
                        help="train on nodes, started here from this build directory")
    options = parser.parse_args()

    random = np.random.default_rng(0)
    digits = load_digits()
    order = random.permutation(len(digits.target))
    pixels, labels = digits.data[order] / 16, digits.target[order]
    test = slice(0, 360)
    rest_pixels, rest_labels = pixels[360:], labels[360:]

    mesh = Mesh(options.server)
    rows = split(rest_labels, options.clients, random)
    job = start_job(mesh, options, len(rows), random)
    print(f"job {job.id}", flush=True)
    train_everywhere = train_on_nodes if options.on_nodes else train_in_threads
    train_everywhere(job, options, [(rest_pixels[some], rest_labels[some]) for some in rows])

    done = job.info()
    for number in range(1, done["round"] + 1):
        reached = accuracy(job.model(number), pixels[test], labels[test])
        print(f"after {number - 1:3} rounds: {reached:.1%}")
    if done["epsilon_spent"] is not None:
        print(f"epsilon spent: {done['epsilon_spent']:.3f}")
    if done["reason"]:
        sys.exit(f"the job is {done['state']}: {done['reason']}")


if __name__ == "__main__":
    main()
