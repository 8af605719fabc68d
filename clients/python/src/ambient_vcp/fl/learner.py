# SPDX-License-Identifier: Apache-2.0
"""Calls the user's functions for training and evaluation, and checks what they return."""

from __future__ import annotations

import copy
import importlib
import math
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from ..base.errors import warn
from . import advice, tensors
from .tensors import Array

Terms = Mapping[str, Any]  # a job in the API's format


class Weights(dict[str, Array]):
    """The model that `round` starts from: a dict of arrays by name.

    `pull` is FedProx's mu, which pulls the client toward this model, or 0 for other strategies.
    `config` has the job's settings for the round. `types` has each tensor's type in the model's
    file, such as "BF16".
    """

    def __init__(self, arrays: Mapping[str, Array], round: int, pull: float) -> None:
        super().__init__(arrays)
        self.round = round
        self.pull = pull
        self.config: dict[str, Any] = {}
        self.types: dict[str, str] = {}

    def to_torch(self) -> dict[str, Any]:
        """Returns a copy of the model as PyTorch tensors, for `load_state_dict`."""
        torch = importlib.import_module("torch")
        narrow = {name: torch.bfloat16 for name, kind in self.types.items() if kind == "BF16"}
        return {name: torch.tensor(array, dtype=narrow.get(name)) for name, array in self.items()}


# Returns the updated weights, the number of samples, and optionally metrics by name.
Train = Callable[
    [Weights],
    tuple[Mapping[str, Array], int] | tuple[Mapping[str, Array], int, Mapping[str, Any]],
]
# Returns the number of test samples, and metrics by name.
Evaluate = Callable[[Weights], tuple[int, Mapping[str, Any]]]


class Update(NamedTuple):
    arrays: dict[str, Array]
    types: dict[str, str]
    samples: int
    metrics: dict[str, float]


class Evaluation(NamedTuple):
    samples: int
    metrics: dict[str, float]


@dataclass(frozen=True)
class Learner:
    """A training function that brings its own evaluation."""

    train: Train
    evaluate: Evaluate | None

    def __post_init__(self) -> None:
        if hasattr(self.train, "fit") and not callable(self.train):
            raise TypeError(
                f"train must be a function, not {type(self.train).__name__}; "
                "for a Flower client, pass flower.train(client)"
            )

    def __call__(self, weights: Weights) -> Any:
        return self.train(weights)

    def make_update(self, model: bytes, round: int, terms: Terms) -> Update:
        """Trains from the model that `round` starts with."""
        weights = read_weights(model, round, terms)
        scalars = {name: array.shape for name, array in weights.items() if _is_scalar(array)}
        result = self.train(weights)
        if not isinstance(result, Sequence) or len(result) < 2:
            raise TypeError("train must return (weights, samples) or (weights, samples, metrics)")
        trained, samples, *metrics = result
        arrays, types = tensors.convert(trained)
        for name, shape in scalars.items():
            # Jobs that release 0.2.0 created have the shape (1,) for every scalar.
            if name in arrays and _is_scalar(arrays[name]):
                arrays[name] = arrays[name].reshape(shape)
        advice.check_discarded(arrays, weights.types, model, terms)
        advice.check_clipping(arrays, model, terms)
        reported = _numbers(metrics[0]) if metrics else {}
        return Update(arrays, types | weights.types, _count(samples), reported)

    def claim(self, terms: Terms) -> dict[str, float]:
        """Returns the query that says what the job has spent on each record, if that is counted."""
        return {}

    def make_evaluation(self, model: bytes, round: int, terms: Terms) -> Evaluation | None:
        """Evaluates the model that `round` produced. Returns None if there is nothing to report."""
        if self.evaluate is None:
            return None
        weights = read_weights(model, round + 1, terms)
        weights.config = _config_of(round, terms)
        result = self.evaluate(weights)
        if not isinstance(result, Sequence) or len(result) != 2:
            raise TypeError("evaluate must return (samples, metrics)")
        if not (samples := _count(result[0])):
            return None
        metrics = _numbers(result[1])
        if (rule := terms.get("keep_best")) and rule["metric"] not in metrics:
            warn(
                f"keep_best cannot use this site's evaluation: it needs the metric "
                f"{rule['metric']!r}, and evaluate returned {sorted(metrics)}"
            )
        return Evaluation(samples, metrics)


def declaration_for(terms: Terms) -> dict[str, bool]:
    """Returns the query without which a job with `record_privacy` turns a client away."""
    return {"record_privacy": True} if terms.get("record_privacy") else {}


def read_weights(model: bytes, round: int, terms: Terms) -> Weights:
    """Reads the file of the model that `round` starts from."""
    arrays, types = tensors.load(model)
    weights = Weights(arrays, round, terms["strategy"].get("mu", 0.0))
    weights.config, weights.types = _config_of(round, terms), types
    return weights


def _config_of(round: int, terms: Terms) -> dict[str, Any]:
    """Derives a round's settings here, because a secure job takes them only from its charter."""
    config = dict(terms.get("config") or {})
    for change in terms.get("config_schedule") or []:
        if change["from_round"] <= round:
            config |= change["config"]
    return copy.deepcopy(config)


def _is_scalar(array: Array) -> bool:
    return array.shape in ((), (1,))


def _count(samples: Any) -> int:
    count = _as_float(samples)
    if not (count.is_integer() and count >= 0):
        raise ValueError(f"the number of samples must be a whole number, not {samples!r}")
    return int(count)


def _numbers(metrics: Mapping[str, Any]) -> dict[str, float]:
    """Returns the metrics that can be averaged, and warns of the others."""
    if not hasattr(metrics, "items"):
        raise TypeError(f"metrics must be a dict of numbers by name, not {type(metrics).__name__}")
    numbers = {}
    for key, value in metrics.items():
        for name, number in _flatten(str(key), value):
            if math.isfinite(number):
                numbers[name] = number
            else:
                warn(f"the metric {name!r} is left out, because it is not a finite number")
    return numbers


def _flatten(name: str, value: Any) -> Iterator[tuple[str, float]]:
    """Turns a list, such as a score for each class, into the metrics `name.0`, `name.1`, …"""
    if hasattr(value, "tolist"):
        value = value.item() if math.prod(value.shape) == 1 else value.tolist()
    if isinstance(value, list | tuple):
        for position, item in enumerate(value):
            yield from _flatten(f"{name}.{position}", item)
    else:
        yield name, _as_float(value)


def _as_float(value: Any) -> float:
    try:
        return float(value)
    except (TypeError, ValueError, OverflowError):
        return math.nan
