# SPDX-License-Identifier: Apache-2.0
"""Prepares the packages of `vcp submit --package`, and prints what the task needs as JSON."""

from __future__ import annotations

import json
import sys
from pathlib import Path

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


def main() -> None:
    try:
        print(json.dumps(describe(bundle.prepare(sys.argv[1:]))))
    except PackageError as error:
        print(json.dumps({"error": str(error)}))
