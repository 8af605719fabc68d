# SPDX-License-Identifier: Apache-2.0
"""Stands in for scipy.odr, to say why it is missing."""

raise ImportError(
    "scipy.odr is written in Fortran and is not available in the sandbox. "
    "Fit the model with scipy.optimize.least_squares instead, or run this function locally.",
    name=__name__,
)
