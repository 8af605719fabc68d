# SPDX-License-Identifier: Apache-2.0
"""Adds up Gaussian noise on Poisson samples (Mironov, Talwar, Zhang 2019, arXiv 1908.10530).

All Rényi orders are integers, because at those the bound also holds for the discrete Gaussian.
"""

from __future__ import annotations

import math
from bisect import bisect_left
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import lru_cache

try:
    from prv_accountant import PoissonSubsampledGaussianMechanism
except ModuleNotFoundError as missing:
    raise ImportError(
        f'privacy for records needs {missing.name}: pip install "ambient-vcp[privacy]"'
    ) from missing

ORDERS = (*range(2, 64), *(round(64 * 2 ** (step / 4)) for step in range(17)))
LEAST_NOISE, MOST_NOISE = 1e-3, 1e6
LEAST_EPSILON, MOST_EPSILON = 0.05, 1e3
LEAST_DELTA, MOST_DELTA = 1e-15, 0.1
MOST_STEPS = 10**12


def check_range(name: str, value: float, least: float, most: float) -> None:
    if not least <= value <= most:  # This also refuses NaN.
        raise ValueError(f"{name} must be from {least:g} to {most:g}, not {value!r}")


@dataclass(frozen=True)
class Cost:
    """`steps` sums over Poisson samples, with noise of `noise_multiplier` × their sensitivity."""

    noise_multiplier: float
    sampling_rate: float = 1.0
    steps: int = 1

    def __post_init__(self) -> None:
        check_range("the noise multiplier", self.noise_multiplier, LEAST_NOISE, MOST_NOISE)
        check_range("sampling_rate", self.sampling_rate, 1e-6, 1)
        check_range("steps", self.steps, 1, MOST_STEPS)


@dataclass(frozen=True)
class Budget:
    epsilon: float
    delta: float

    def __post_init__(self) -> None:
        check_range("epsilon", self.epsilon, LEAST_EPSILON, MOST_EPSILON)
        check_range("delta", self.delta, LEAST_DELTA, MOST_DELTA)

    @property
    def order(self) -> int:
        """The Rényi order at which the budget allows the most Gaussian releases."""
        return max(ORDERS, key=lambda order: _allowance(self, order) / order)

    def covers(self, costs: Iterable[Cost]) -> bool:
        """Compares at an order that depends on the budget alone. Unlike the best order for these
        costs, that is sound if each was chosen after seeing the earlier results (Feldman, Zrnic
        2021, arXiv 2008.11193)."""
        order = self.order
        return _divergence(costs, order) <= _allowance(self, order)

    def noise_for(self, sampling_rate: float, steps: int) -> float:
        """Returns the smallest noise multiplier that keeps `steps` steps within the budget."""
        low, high = LEAST_NOISE, MOST_NOISE
        if not self.covers([Cost(high, sampling_rate, steps)]):
            raise ValueError(f"no noise fits {steps} steps into an epsilon of {self.epsilon:g}")
        while high > low * (1 + 1e-6):
            middle = math.sqrt(low * high)
            if self.covers([Cost(middle, sampling_rate, steps)]):
                high = middle
            else:
                low = middle
        return high * (1 + 1e-6)  # Adding the steps in another order must not tip the balance.

    def largest_epsilon(
        self, spent: Sequence[Cost], delta: float, sampling_rate: float, steps: int, clients: int
    ) -> float | None:
        """Returns the largest ε, in hundredths, of a job whose `steps` this budget still covers for
        each of `clients` clients. Returns None if even the smallest is too much."""

        def is_too_much(hundredths: int) -> bool:
            try:
                noise = Budget(hundredths / 100, delta).noise_for(sampling_rate, steps)
            except ValueError:  # No job can have so small a budget.
                return True
            return not self.covers([*spent, *[Cost(noise, sampling_rate, steps)] * clients])

        choices = range(round(100 * LEAST_EPSILON), round(100 * MOST_EPSILON) + 1)
        fitting = bisect_left(choices, True, key=is_too_much)
        return choices[fitting - 1] / 100 if fitting else None


def epsilon_of(costs: Iterable[Cost], delta: float) -> float:
    """Returns the ε of these releases together, at the order that is best for them."""
    listed = list(costs)
    if not listed:
        return 0.0
    return max(0.0, min(_divergence(listed, order) + _conversion(order, delta) for order in ORDERS))


def _allowance(budget: Budget, order: int) -> float:
    return budget.epsilon - _conversion(order, budget.delta)


def _conversion(order: int, delta: float) -> float:
    """Returns what ε has beyond the divergence (Canonne, Kamath, Steinke, arXiv 2004.00010)."""
    return math.log1p(-1 / order) - math.log(delta * order) / (order - 1)


def _divergence(costs: Iterable[Cost], order: int) -> float:
    return math.fsum(
        cost.steps * _divergence_of_step(cost.noise_multiplier, cost.sampling_rate, order)
        for cost in costs
    )


@lru_cache(maxsize=1 << 16)
def _divergence_of_step(noise_multiplier: float, sampling_rate: float, order: int) -> float:
    mechanism = PoissonSubsampledGaussianMechanism(sampling_rate, noise_multiplier)
    # The library sums logarithms, whose rounding could make a tiny cost zero or negative.
    margin = 0 if sampling_rate == 1 else 1e-14
    return max(float(mechanism.rdp(order)), 0.0) + margin
