# SPDX-License-Identifier: Apache-2.0
"""Calls an object with the methods of Flower's `NumPyClient`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, Protocol

from ..fl import Array, Weights
from ..fl.learner import Learner
from .lists import name_arrays, order_of

# These results of `evaluate` also go with the next update, because programs that were written for
# release 0.2.0 read them in the round's `metrics`.
SENT_WITH_UPDATE = ("loss", "accuracy")


class NumPyClient(Protocol):
    """The part of `flwr.client.NumPyClient` that every client must have."""

    def fit(
        self, parameters: list[Array], config: dict[str, Any]
    ) -> tuple[list[Array], int, dict[str, Any]]: ...


def adapt_numpy_client(client: Any, names: Sequence[str] | None) -> Learner:
    evaluates = implements(client, "evaluate")
    newest: dict[int, dict[str, Any]] = {}  # by round, so that a model is evaluated only once

    def evaluate(weights: Weights) -> tuple[int, dict[str, Any]]:
        parameters = [weights[name].copy() for name in order_of(weights, names)]
        loss, samples, metrics = client.evaluate(parameters, config_of(weights, weights.round))
        metrics = {**metrics, "loss": loss}
        newest.clear()
        newest[weights.round] = metrics
        return samples, metrics

    def train(weights: Weights) -> tuple[dict[str, Array], int, dict[str, Any]]:
        evaluated = (newest.get(weights.round) or evaluate(weights)[1]) if evaluates else {}
        newest.clear()
        order = order_of(weights, names)
        parameters = [weights[name] for name in order]
        fitted, samples, metrics = client.fit(parameters, config_of(weights, weights.round))
        added = {name: evaluated[name] for name in SENT_WITH_UPDATE if name in evaluated}
        return name_arrays(order, fitted), samples, {**metrics, **added}

    return Learner(train, evaluate if evaluates else None)


def config_of(weights: Weights, round: int) -> dict[str, Any]:
    """Returns the `config` argument of `fit` and `evaluate`."""
    return {"proximal_mu": weights.pull, **weights.config, "server_round": round}


def implements(client: object, method: str) -> bool:
    """Returns whether the client has the method, other than Flower's empty default."""
    found = getattr(client, method, None)
    return callable(found) and not str(getattr(found, "__module__", "")).startswith("flwr.")
