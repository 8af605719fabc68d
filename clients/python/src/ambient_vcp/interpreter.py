# SPDX-License-Identifier: Apache-2.0
"""The interpreter that runs functions on nodes: CPython in one WebAssembly module."""

from __future__ import annotations

from hashlib import sha256
from pathlib import Path

from .errors import MeshError

SHA256 = "4f28363984742d1272ed9ecad688a0f6ea15c097b6edac5dcabc392922cad4f0"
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
