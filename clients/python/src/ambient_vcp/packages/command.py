# SPDX-License-Identifier: Apache-2.0
"""Prepares the packages of `vcp submit --package`, and prints what the task needs as JSON."""

from __future__ import annotations

import json
import os
import sys
from pathlib import Path

from ..interpreter import ALL, DEFAULT_VERSION, NEWEST_VERSION, SKLEARN
from . import bundle
from .resolver import PackageError


def describe(packages: bundle.Bundle) -> dict[str, object]:
    description: dict[str, object] = {
        "loader": bundle.LOADER,
        "files": _as_flags(packages.files()),
        "unpacked_mb": packages.unpacked_mb,
    }
    if not packages.is_compiled:
        description["compilation"] = {
            "argv": bundle.COMPILATION_ARGV,
            "files": _as_flags(packages.compilation_files()),
            "time_limit": bundle.COMPILATION_SECONDS,
            "output": bundle.COMPILATION_OUTPUT,
            "path": bundle.BYTECODE,
        }
    return description


def _as_flags(files: dict[str, Path]) -> list[str]:
    return [f"{name}={path}" for name, path in files.items()]


def _prepare(interpreter: str, requirements: list[str]) -> bundle.Bundle:
    """`interpreter` is a module's name or file. For others than ours, VCP_PYTHON_VERSION counts."""
    name = Path(interpreter).name.removesuffix(".wasm")
    versions = {it.name: it.version for it in ALL}
    if versions.get(name, os.environ.get("VCP_PYTHON_VERSION")) != NEWEST_VERSION:
        return bundle.prepare(requirements, DEFAULT_VERSION)
    # With this requirement, the packages must accept the pure ones that the interpreter contains.
    more = ["scikit-learn"] if name == SKLEARN.name else []
    return bundle.prepare([*requirements, *more], NEWEST_VERSION)


def main() -> None:
    words = sys.argv[1:]
    interpreter = words.pop(0).partition("=")[2] if words[0].startswith("--interpreter=") else ""
    try:
        print(json.dumps(describe(_prepare(interpreter, words))))
    except PackageError as error:
        print(json.dumps({"error": str(error)}))
