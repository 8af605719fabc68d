# SPDX-License-Identifier: Apache-2.0
"""Trains in a job with `record_privacy`, and lets nothing else leave the site.

An update is computed here from the round's model and from noisy sums alone. The user's function
supplies single records' gradients; what it returns is checked, but never sent.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Sequence
from contextvars import ContextVar
from dataclasses import dataclass, field
from functools import lru_cache

import numpy

from ...base.errors import MeshError, warn
from .. import tensors
from ..learner import Learner, Terms, Update, read_weights
from ..secure.primitives import sha256
from ..tensors import Array
from .accounting import Budget, Cost, check_range
from .gradients import Arrays, Gradients, Survey, read_only
from .ledger import Payer
from .mechanism import noisy_sum, poisson_sample
from .randomness import borrowed_generators

MEMBERS = {"epsilon", "delta", "clip", "sampling_rate", "steps", "batch_size"}

# Takes the weights and a noisy gradient, and returns the weights that change.
Step = Callable[[Arrays, Arrays], Arrays]


@dataclass(frozen=True)
class Plan:
    """A job's `record_privacy`, with the cost of a round as this site has worked it out."""

    budget: Budget
    cost: Cost
    clip: float
    batch_size: float

    @staticmethod
    def of(terms: Terms) -> Plan:
        asked = terms.get("record_privacy")
        if not asked:
            raise MeshError(
                "this job has no record_privacy, so a site that passes ledger= sends it nothing"
            )
        if odd := asked.keys() ^ MEMBERS:
            raise MeshError(
                f"cannot follow the job's record_privacy.{min(odd)}; upgrade this package"
            )
        check_range("clip", asked["clip"], 1e-9, 1e9)
        check_range("batch_size", asked["batch_size"], 1, 1e9)
        budget, rate, steps = (
            Budget(asked["epsilon"], asked["delta"]),
            asked["sampling_rate"],
            asked["steps"],
        )
        cost = Cost(_noise_for(budget, rate, steps * terms["rounds"]), rate, steps)
        return Plan(budget, cost, asked["clip"], asked["batch_size"])


_noise_for = lru_cache(Budget.noise_for)


class Round:
    """One round at this site. `start` is the model that it trains from."""

    def __init__(
        self, payer: Payer, survey: Survey, model: bytes, round: int, terms: Terms
    ) -> None:
        self.plan = Plan.of(terms)
        self.start = read_weights(model, round, terms)
        self.result: dict[str, Array] | None = None
        self._payer = payer
        self._survey = survey
        self._terms = terms
        self._sampled = self._used = 0  # These have no noise, so they serve only a local warning.
        self._question = json.dumps([round, sha256(model).hex(), repr(self.plan)]).encode()

    def can_train(self, name: str) -> bool:
        return self.start[name].dtype.kind == "f" and not tensors.is_frozen(name, self._terms)

    def train(self, names: Sequence[str], gradients: Gradients, step: Step) -> dict[str, Array]:
        """Returns the model after the round's steps on the tensors `names`, once it is charged."""
        if self.result is not None:
            raise MeshError("a round has already taken its steps; for more, raise the job's steps")
        if not names:
            raise ValueError("the model has no floating-point tensor that is not frozen")

        def compute() -> bytes:
            weights = read_only(self.start)
            with borrowed_generators():
                gradients.prepare(weights, self._survey)
            for _ in range(self.plan.cost.steps):
                sample = poisson_sample(gradients.count, self.plan.cost.sampling_rate)
                self._sampled += len(sample)
                with borrowed_generators():
                    vectors = gradients.of_sample(weights, sample)
                    gradient = self._noisy_gradient(weights, names, vectors)
                weights = read_only({**weights, **step(weights, gradient)})
            return tensors.save(weights, self.start.types, tensors.describe_order(weights))

        file = self._payer.release(self._question, self.plan.cost, compute)
        if gradients.failure:
            warn(f"a record is left out of a step, because it failed: {gradients.failure!r}")
        if self._used < self._sampled:
            warn(
                f"{self._sampled - self._used} of {self._sampled} sampled records are left out of "
                "a round's steps, because their gradients failed or are not finite"
                + ("" if self._used else "; the round spent its budget on noise alone")
            )
        self.result = tensors.load(file)[0]
        return {name: array.copy() for name, array in self.result.items()}

    def _noisy_gradient(
        self, weights: Arrays, names: Sequence[str], vectors: Iterable[Array]
    ) -> Arrays:
        plan, ends = self.plan, numpy.cumsum([weights[name].size for name in names])
        total, used = noisy_sum(vectors, ends[-1], plan.clip, plan.cost.noise_multiplier)
        self._used += used
        parts = numpy.split(total / plan.batch_size, ends[:-1])
        return {
            name: part.reshape(weights[name].shape)
            + self.start.pull * (weights[name] - self.start[name])
            for name, part in zip(names, parts, strict=True)
        }


_ROUND: ContextVar[Round] = ContextVar("round")


def current_round() -> Round:
    """Returns the round for which `join` has called the user's function."""
    if (round := _ROUND.get(None)) is None:
        raise MeshError("call this in the function that job.join(train, ledger=...) trains with")
    return round


@dataclass(frozen=True)
class RecordLearner(Learner):
    """Withholds sample counts and metrics, and refuses weights that `Round.train` did not make."""

    payer: Payer
    survey: Survey = field(default_factory=Survey)

    @classmethod
    def replacing(
        cls, learner: Learner, ledger: object, terms: Terms, client: Callable[[], str]
    ) -> RecordLearner:
        """Checks the job before the site announces itself."""
        plan = Plan.of(terms)
        payer = Payer(ledger, terms["job_id"], client(), plan.budget)
        payer.check_fit(plan.cost, terms["rounds"], terms.get("round", 1) - 1)
        if learner.evaluate:
            warn(
                "a job with record_privacy takes no evaluations; evaluate job.model() yourself, or "
                "with noise through fl.Statistics.evaluation"
            )
        return cls(learner.train, None, payer)

    def make_update(self, model: bytes, round: int, terms: Terms) -> Update:
        private = Round(self.payer, self.survey, model, round, terms)
        token = _ROUND.set(private)
        try:
            returned = super().make_update(model, round, terms).arrays
        finally:
            _ROUND.reset(token)
        if private.result is None:
            raise MeshError(
                "nothing was sent: in a job with record_privacy, train must get its weights from "
                "privacy.descend or privacy.train_torch"
            )
        for name, array in returned.items():
            made = private.result.get(name)
            if made is None or not numpy.array_equal(array, made.astype(array.dtype), True):
                raise MeshError(
                    f"nothing was sent: train changed {name!r} outside privacy.descend and "
                    "privacy.train_torch, so no noise covers that change"
                )
        return Update(private.result, private.start.types, 1, {})

    def claim(self, terms: Terms) -> dict[str, float]:
        return self.payer.claim()
