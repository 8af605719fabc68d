# SPDX-License-Identifier: Apache-2.0
"""Stands in for ctypes.util."""


def find_library(name: str) -> None:
    """Finds nothing: the sandbox has no shared libraries."""
