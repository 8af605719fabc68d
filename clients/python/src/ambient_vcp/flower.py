# SPDX-License-Identifier: Apache-2.0
"""Runs unmodified Flower clients in Ambient VCP jobs.

    job = fl.Job.create(mesh, flower.model(client), rounds=20, clients=10)
    job.join(flower.train(client), "clinic-3")

Flower itself does not need to be installed.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, Protocol

from .fl import Array, Train, Weights

METRICS = ("loss", "accuracy")


class NumPyClient(Protocol):
    """The part of `flwr.client.NumPyClient` that is used here."""

    def get_parameters(self, config: dict[str, Any]) -> list[Array]: ...

    def fit(
        self, parameters: list[Array], config: dict[str, Any]
    ) -> tuple[list[Array], int, dict[str, Any]]: ...


def model(client: NumPyClient) -> dict[str, Array]:
    """Returns the client's parameters as an initial model, named by their position."""
    parameters = client.get_parameters({})
    return {f"{place:06}": parameter for place, parameter in enumerate(parameters)}


def train(client: NumPyClient, names: Sequence[str] | None = None) -> Train:
    """Adapts the client for `fl.Job.join`.

    `names` lists the arrays in the client's order, if the model did not come from `model`, such as
    `list(net.state_dict())`. The client gets "server_round" and "proximal_mu", as from Flower. Its
    "loss" and "accuracy" are reported. If it can evaluate, it evaluates each global model.
    """

    def once(weights: Weights) -> tuple[dict[str, Array], int, dict[str, float]]:
        order = list(names or sorted(weights))
        if set(order) != set(weights) or not (names or all(name.isdecimal() for name in order)):
            raise ValueError(f"pass `names` to give the client's order of {sorted(weights)}")
        parameters = [weights[name] for name in order]
        config = {"server_round": weights.round, "proximal_mu": weights.pull}
        metrics: dict[str, Any] = {}
        if _evaluates(client):
            loss, _, metrics = client.evaluate(parameters, config)  # type: ignore[attr-defined]
            metrics = {**metrics, "loss": loss}
        fitted, samples, of_fit = client.fit(parameters, config)
        said = {name: value for name, value in {**of_fit, **metrics}.items() if name in METRICS}
        return dict(zip(order, fitted, strict=False)), samples, said

    return once


def _evaluates(client: object) -> bool:
    """Returns whether the class overrides Flower's empty `evaluate`."""
    owner = next((each for each in type(client).__mro__ if "evaluate" in vars(each)), None)
    return owner is not None and owner.__module__.partition(".")[0] != "flwr"
