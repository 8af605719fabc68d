# SPDX-License-Identifier: Apache-2.0
"""Puts large values into files of their own. The mesh stores files by their hashes, so a value that
many calls share is uploaded once, and reaches each node once."""

from __future__ import annotations

import json
from typing import Any

from ..calls.encoding import PLAIN, Encoder, expand, extension, type_name
from .layer import Layer
from .origins import top_level
from .riders.stored import read_array, read_value

LARGE_ITEMS = 2048
LARGE_BYTES = 8 * LARGE_ITEMS


def stored(layer: Layer, value: Any) -> Any:
    """Returns the tree for a large value, or None if it must travel in the call."""
    kind = type(value)
    package = top_level(kind.__module__)
    is_array = type_name(kind) in ("numpy.ndarray", "numpy.memmap")
    if (
        is_array
        and not value.dtype.names
        and extension("arrays").PORTABLE.fullmatch(value.dtype.str)
    ):
        if value.nbytes < LARGE_BYTES:
            return None
        order = "F" if value.flags.f_contiguous and not value.flags.c_contiguous else "C"
        layer.require("numpy")
        path = _add(layer, value.tobytes(order))
        return layer.reduce(read_array, [path, value.dtype.str, value.shape, order])
    if is_array or (package == "pandas" and kind.__name__ in ("DataFrame", "Series")):
        is_large = value.size >= LARGE_ITEMS
    elif kind in (list, dict) and len(value) >= LARGE_ITEMS:
        # Other arguments may refer to a mutable item, which must then stay the same object.
        items = [*value, *value.values()] if kind is dict else value
        is_large = set(map(type, items)) <= {*PLAIN, int}
    else:
        is_large = kind is bytes and len(value) >= LARGE_BYTES
    return _as_json(layer, value) if is_large else None


def _as_json(layer: Layer, value: Any) -> Any:
    encoder = Encoder({})
    try:
        tree = encoder.encode(value)
    except TypeError:  # It holds objects that need their classes.
        return None
    if encoder.changes:
        return None
    layer.require(type(value).__module__)
    content = json.dumps([encoder.shared, tree], default=expand, separators=(",", ":"))
    return layer.reduce(read_value, [_add(layer, content.encode())])


def _add(layer: Layer, content: bytes) -> str:
    path = f".ambient_vcp/values/{len(layer.files)}"
    layer.files[path] = content
    return f"/{path}"
