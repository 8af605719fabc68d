# SPDX-License-Identifier: Apache-2.0
"""Says which settings of scipy.special.seterr the sandbox can follow only in part."""

import warnings

# The errors that SciPy also infers from the processor's floating-point flags.
FLAGGED_ERRORS = ("singular", "underflow", "overflow", "domain")


def warn_about_flags(actions: dict[str, str]) -> None:
    """Warns the caller of `seterr` or `errstate` if it asks for one of those errors."""
    if any(actions.get(error, "ignore") != "ignore" for error in FLAGGED_ERRORS):
        warnings.warn(
            "the sandbox has no floating-point flags, so scipy.special misses some of the errors "
            "that it was asked to report; check its results with numpy.isfinite",
            RuntimeWarning,
            stacklevel=2,
        )
