# SPDX-License-Identifier: Apache-2.0
"""Samples records, clips what each contributes, and adds noise (Abadi et al., arXiv 1607.00133).

Sums and noise are integers, because the gaps between floating-point numbers can betray the value
that noise was added to. All randomness is the operating system's.
"""

from __future__ import annotations

import math
import os
from collections.abc import Iterable

import numpy

from ..secure.noise import discrete_gaussian
from ..tensors import Array

LARGEST_SIGMA = 2**29  # The sampler's limit is twice as high.
FINEST_GRID = 2**24  # the most integer steps that the clipping norm is divided into
RECORDS_IN_32_BITS = (2**31 - 1) // FINEST_GRID
CHUNK_VALUES = 1 << 18


def poisson_sample(count: int, rate: float) -> list[int]:
    """Returns the positions of records that were each chosen with probability `rate`."""
    draws = numpy.frombuffer(os.urandom(8 * count), numpy.uint64) >> numpy.uint64(11)
    return list(map(int, numpy.flatnonzero(draws < numpy.uint64(rate * 2**53))))


def add_noise(integers: Array, sensitivity: float, noise_multiplier: float) -> Array:
    """Returns a vector of integers with noise. One record must change it by at most `sensitivity`
    in the L2 norm. Call this only in a `Ledger.release` that has the same multiplier."""
    sigma = math.ceil(sensitivity * noise_multiplier)
    if not 1 <= sigma <= LARGEST_SIGMA:
        raise ValueError(f"the noise's deviation must be from 1 to {LARGEST_SIGMA}, not {sigma}")
    noisy = numpy.asarray(integers).astype(numpy.int64, casting="safe")
    for start in range(0, noisy.size, CHUNK_VALUES):
        chunk = noisy[start : start + CHUNK_VALUES]
        chunk += discrete_gaussian(sigma, chunk.size)
    return noisy


def noisy_sum(
    vectors: Iterable[Array], size: int, clip: float, noise_multiplier: float
) -> tuple[Array, int]:
    """Clips one vector of `size` values for each record. Returns their sum with noise, and how many
    were finite and so are in it. That number has no noise, and must not leave the site."""
    grid = min(FINEST_GRID, math.floor(LARGEST_SIGMA / noise_multiplier) - 1)
    total, used = numpy.zeros(size, numpy.int64), 0
    # Integers of 32 bits are faster, so they hold the sum of the last few records.
    recent, steps = numpy.zeros((2, size), numpy.int32)
    for vector in vectors:
        values = numpy.asarray(vector, numpy.float64)
        with numpy.errstate(all="ignore"):
            norm = math.sqrt(values.dot(values))
        if not math.isfinite(norm):
            # A NaN in the update, or an error, would show that this record exists.
            continue
        used += 1
        # The margin covers rounding in the norm. Truncation towards zero cannot raise the norm.
        scale = grid * (1 - 2**-20) / max(norm, clip)
        recent += numpy.multiply(values, scale, out=steps, casting="unsafe")
        if used % RECORDS_IN_32_BITS == 0:
            total += recent
            recent[:] = 0
    return add_noise(total + recent, grid, noise_multiplier) * (clip / grid), used
