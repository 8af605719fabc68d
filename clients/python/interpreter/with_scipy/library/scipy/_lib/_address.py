# SPDX-License-Identifier: Apache-2.0
"""Replaces ctypes.c_void_p where SciPy passes data to its own LowLevelCallable objects."""

from typing import Any


class Address:
    """The address of an array's elements, which keeps the array alive."""

    def __init__(self, array: Any) -> None:
        self.array = array
        self.value: int = array.__array_interface__["data"][0]
