# SPDX-License-Identifier: Apache-2.0
"""The discrete Gaussian and its privacy loss (Canonne, Kamath, Steinke 2020, arXiv 2004.00010).

The sampler uses integers only, because the gaps between floating-point numbers can betray the
value that noise was added to.
"""

from __future__ import annotations

import math
import os

import numpy

from .primitives import Array


def epsilon_after(rounds: int, multiplier: float, delta: float) -> float:
    """Converts the concentrated privacy of `rounds` sums to ε, at the best Rényi order 1 + x."""
    rho = rounds / (2 * multiplier**2)
    low, x = 0.0, math.sqrt(-math.log(delta) / rho)
    for _ in range(100):
        middle = (low + x) / 2
        if rho * middle**2 + math.log1p(middle) < -math.log(delta):
            low = middle
        else:
            x = middle
    return max(0.0, (1 + x) * rho - math.log1p(1 / x) - (math.log(delta) + math.log1p(x)) / x)


def discrete_gaussian(sigma: int, count: int) -> Array:
    """Draws integers y with a probability proportional to exp(-y²/2σ²). σ is below 2³⁰."""
    drawn = numpy.empty(0, numpy.int64)
    while drawn.size < count:
        y = _discrete_laplace(sigma, (count - drawn.size) * 17 // 8 + 16)  # 48 % are accepted.
        # Accept with probability exp(-(|y| - σ)²/2σ²), in two factors that fit in 64 bits.
        q, r = numpy.divmod(numpy.abs(numpy.abs(y) - sigma), sigma)
        accepted = _flip_exp(q * (q * sigma + 2 * r), 2 * sigma) & _flip_exp(r * r, 2 * sigma**2)
        drawn = numpy.concatenate([drawn, y.compress(accepted)])
    return drawn[:count]


def _discrete_laplace(scale: int, tries: int) -> Array:
    """Draws at most `tries` integers y with a probability proportional to exp(-|y|/scale)."""
    remainders = _uniform(scale, tries)
    remainders = remainders.compress(_flip_small_exp(remainders, scale))
    magnitudes = remainders + scale * _geometric(remainders.size)
    negative = _uniform(2, magnitudes.size) == 1
    return numpy.where(negative, -magnitudes, magnitudes)[~negative | (magnitudes > 0)]


def _geometric(count: int) -> Array:
    """Draws integers that are at least k with probability exp(-k)."""
    drawn = numpy.zeros(count, numpy.int64)
    rising = numpy.arange(count)
    while rising.size:
        rising = rising.compress(_flip_small_exp(numpy.ones(rising.size, numpy.int64), 1))
        drawn[rising] += 1
    return drawn


def _flip_exp(numerators: Array, denominator: int) -> Array:
    """Returns True with probability exp(-numerator/denominator), for each numerator."""
    wholes, rests = numpy.divmod(numerators, denominator)
    heads = _flip_small_exp(rests, denominator)
    large = numpy.flatnonzero(wholes)
    heads[large] &= _geometric(large.size) >= wholes[large]
    return heads


def _flip_small_exp(numerators: Array, denominator: int) -> Array:
    """Does the same for fractions x ≤ 1: flips coins of bias x/1, x/2, x/3, … until one fails,
    and returns whether its number is odd."""
    heads = numpy.ones(numerators.size, bool)
    going = numpy.flatnonzero(_uniform(denominator, numerators.size) < numerators)
    k = 2
    while going.size:
        heads[going] = k % 2 == 1
        # With a random mask, compress is several times faster than indexing.
        going = going.compress(_uniform(k, going.size) == 0)
        going = going.compress(_uniform(denominator, going.size) < numerators[going])
        k += 1
    return heads


def _uniform(bound: int, count: int) -> Array:
    """Draws unbiased integers in [0, bound) from the operating system's generator."""
    if bound == 1 or count == 0:
        return numpy.zeros(count, numpy.int64)
    word = numpy.min_scalar_type(4 * bound)
    words = numpy.frombuffer(os.urandom(count * word.itemsize), word)
    drawn = (words // word.type(256**word.itemsize // bound)).astype(numpy.int64)
    beyond = numpy.flatnonzero(drawn >= bound)
    drawn[beyond] = _uniform(bound, beyond.size)
    return drawn
