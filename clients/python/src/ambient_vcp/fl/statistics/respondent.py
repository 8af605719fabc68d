# SPDX-License-Identifier: Apache-2.0
"""Answers a question at a site."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from ...base.errors import MeshError, warn
from ..learner import Learner, Terms, Weights
from .policy import Policy
from .question import Question
from .tables import Table, check_repeated_rows
from .tally import Obstacle, encode_obstacle

Sums = dict[str, list[int]]  # by tensor


@dataclass(frozen=True)
class _Respondent(Learner):
    """Tells the job what the answer has cost, so that the round's receipt shows it."""

    spent: Callable[[], dict[str, float]]

    def claim(self, terms: Terms) -> dict[str, float]:
        return self.spent()


def respondent_for(
    table: Table, policy: Policy, ledger: object, terms: Terms, client: Callable[[], str]
) -> Learner:
    question, is_secure = Question.of(terms), bool(terms.get("secure"))
    compute = partial(_sums, table, policy, question, is_secure)
    if ledger is None:
        if question.privacy:
            raise MeshError("these statistics ask for noise; pass this site's ledger=")
        return Learner(partial(_update, compute), None)

    from ..records.accounting import Cost
    from ..records.ledger import Payer

    cost = Cost(question.noise.multiplier)
    payer = Payer(ledger, terms["job_id"], client(), question.budget)
    if all(policy.obstacle_to_noise(*each, question.by) for each in question.columns.items()):
        # This answer follows from the policy alone, so it is free.
        return _Respondent(partial(_update, compute), None, payer.claim)
    payer.check_fit(cost, rounds=1)
    check_repeated_rows(table)
    # Without groups, these are the bytes by which release 0.4.0 saved its answers.
    asked = [
        question.columns,
        question.privacy,
        policy.columns,
        not is_secure,
        *question.by.items(),
    ]

    def release() -> Sums:
        key = json.dumps(asked).encode()
        return dict(json.loads(payer.release(key, cost, lambda: json.dumps(compute()).encode())))

    return _Respondent(partial(_update, release), None, payer.claim)


def _update(compute: Callable[[], Sums], _: Weights) -> tuple[dict[str, list[float]], int]:
    # Each site has the weight 1, so the mean times their number is the sum.
    return {name: list(map(float, numbers)) for name, numbers in compute().items()}, 1


def _sums(table: Table, policy: Policy, question: Question, is_secure: bool) -> Sums:
    sums = {}
    for name, bins in question.columns.items():
        if question.privacy:
            tallies = policy.noisy_tallies(table, name, bins, question.by, question.noise)
        else:
            tally = policy.tally(table, name, bins)
            tallies = tally if isinstance(tally, Obstacle) else [tally]
        tensors = question.tensors(name)
        if isinstance(tallies, Obstacle):
            asked = " by ".join(map(repr, [name, *question.by]))
            warn(f"this site does not answer for the column {asked}: {tallies.value}")
            sums.update({tensor: encode_obstacle(tallies, bins) for tensor in tensors})
        else:
            sums.update(zip(tensors, (each.encode(is_secure) for each in tallies), strict=True))
    return sums
