# SPDX-License-Identifier: Apache-2.0
"""Reads the large values that travel as files of their own."""

import json
import os
from typing import Any

from ambient_vcp.calls.decoding import Decoder


def read_array(path: str, element: str, shape: tuple[int, ...], order: Any) -> Any:
    import numpy as np

    content = bytearray(os.path.getsize(path))
    with open(path, "rb") as file:
        file.readinto(content)
    return np.frombuffer(content, element).reshape(shape, order=order)


def read_value(path: str) -> Any:
    with open(path, "rb") as file:
        shared, tree = json.load(file)
    return Decoder({}, shared).decode(tree)
