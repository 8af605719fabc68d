# SPDX-License-Identifier: Apache-2.0
"""The interpreter that runs functions on nodes: CPython in one WebAssembly module."""

from __future__ import annotations

from hashlib import sha256
from pathlib import Path

from .errors import MeshError

SHA256 = "f92684395d55d77dddffe907550f5704d1d0cc5b43913ccd5cfc30ef1d1db1e8"
FILE = Path(__file__).parent / "python.wasm"  # shipped in wheels; built by interpreter/build


def read() -> bytes:
    """Reads the interpreter included in this package."""
    if not FILE.exists():
        raise MeshError(
            "this installation has no interpreter for functions: install the package from a wheel, "
            "run interpreter/build in its source, or name one with Mesh(python=...)"
        )
    content = FILE.read_bytes()
    if sha256(content).hexdigest() != SHA256:
        raise MeshError(f"{FILE} is not the interpreter that this version of the package expects")
    return content
