# SPDX-License-Identifier: Apache-2.0
"""Exercises the installed Python package. Arguments: URL, token, and an echo program."""

import sys
import threading
from pathlib import Path

import numpy as np
from flwr.client import NumPyClient

import ambient_vcp
from ambient_vcp import Mesh, fl, flower

ROUNDS = 12


class Line(NumPyClient):
    """A Flower client that fits y = ax + b to its share of the data."""

    def __init__(self, begin):
        self.x = np.linspace(begin, begin + 1, 20)
        self.y = 3 * self.x - 1
        self.weights = [np.zeros(1, np.float32), np.zeros(1, np.float32)]
        self.rounds = []

    def get_parameters(self, config):
        return self.weights

    def loss(self, parameters):
        return float(np.mean((parameters[0] * self.x + parameters[1] - self.y) ** 2))

    def fit(self, parameters, config):
        self.rounds.append(config["server_round"])
        a, b = parameters
        for _ in range(50):
            error = a * self.x + b - self.y
            a, b = a - 0.1 * np.mean(error * self.x), b - 0.1 * np.mean(error)
        return [a, b], len(self.x), {}

    def evaluate(self, parameters, config):
        return self.loss(parameters), len(self.x), {"accuracy": 1.0}


def learn(mesh, url):
    clients = [Line(begin) for begin in (-1, 0, 1)]
    job = fl.Job.create(mesh, flower.model(clients[0]), rounds=ROUNDS, clients=3)

    def take_part(name, client):
        with Mesh(url, job.token(name)) as own:
            fl.Job(own, job.id).join(flower.train(client))

    threads = [threading.Thread(target=take_part, args=(f"c{number}", client))
               for number, client in enumerate(clients)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(60)
    assert job.info()["state"] == "completed"
    assert all(client.rounds == list(range(1, ROUNDS + 1)) for client in clients)
    learned = [job.model()[name] for name in sorted(job.model())]
    assert max(client.loss(learned) for client in clients) < 0.05, learned


def main(url, token, echo):
    assert Path(sys.prefix) in Path(ambient_vcp.__file__).parents, ambient_vcp.__file__
    assert (Path(ambient_vcp.__file__).parent / "py.typed").exists()
    with Mesh(url, token) as mesh:
        answer = mesh.run(echo.encode(), input="hello")
        assert answer.text == "hello"
        answer.receipt.verify()
        learn(mesh, url)
    print("works")


if __name__ == "__main__":
    main(*sys.argv[1:])
