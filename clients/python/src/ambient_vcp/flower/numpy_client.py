# SPDX-License-Identifier: Apache-2.0
"""Calls an object with the methods of Flower's `NumPyClient`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, Protocol

from ..base.errors import warn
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
        result = client.evaluate(parameters, config_of(weights, weights.round))
        loss, samples, metrics = _unpack(result, "evaluate must return (loss, samples, metrics)")
        metrics = {**metrics, "loss": loss}
        newest.clear()
        newest[weights.round] = metrics
        return samples, metrics

    def train(weights: Weights) -> tuple[dict[str, Array], int, dict[str, Any]]:
        evaluated = (newest.get(weights.round) or evaluate(weights)[1]) if evaluates else {}
        newest.clear()
        order = order_of(weights, names)
        parameters = [weights[name] for name in order]
        result = client.fit(parameters, config_of(weights, weights.round))
        fitted, samples, metrics = _unpack(result, "fit must return (arrays, samples, metrics)")
        added = {name: evaluated[name] for name in SENT_WITH_UPDATE if name in evaluated}
        displaced = {f"fit_{name}": metrics[name] for name in added if name in metrics}
        for name in added.keys() & metrics.keys():
            warn(f"a round's metric {name!r} comes from evaluate; that of fit is 'fit_{name}'")
        return name_arrays(order, fitted), samples, {**displaced, **metrics, **added}

    return Learner(train, evaluate if evaluates else None)


def config_of(weights: Weights, round: int) -> dict[str, Any]:
    """Returns the `config` argument of `fit` and `evaluate`."""
    return {"proximal_mu": weights.pull, **weights.config, "server_round": round}


def implements(client: object, method: str) -> bool:
    """Returns whether the client has the method, other than Flower's empty default."""
    found = getattr(client, method, None)
    return callable(found) and not str(getattr(found, "__module__", "")).startswith("flwr.")


def _unpack(result: Any, expectation: str) -> tuple[Any, Any, Any]:
    try:
        first, samples, metrics = result
    except (TypeError, ValueError):
        raise TypeError(f"a NumPyClient's {expectation}") from None
    return first, samples, metrics
