# SPDX-License-Identifier: Apache-2.0
"""Finds the modules that a Python script imports from its own folder, as `vcp` does."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from pathlib import Path, PurePosixPath


def modules_beside(script: Path) -> list[PurePosixPath]:
    """Returns the files that a script imports, directly or not, relative to its folder."""
    found = [PurePosixPath(script.name)]
    for importer in found:  # The list grows meanwhile.
        for module in _imports(script.parent / importer, importer):
            for file in (PurePosixPath(f"{module}.py"), module / "__init__.py"):
                if file not in found and (script.parent / file).is_file():
                    found.append(file)
    return found[1:]


def _imports(file: Path, importer: PurePosixPath) -> Iterator[PurePosixPath]:
    try:
        tree = ast.parse(file.read_bytes())
    except (SyntaxError, ValueError):  # The node will report it.
        return
    # A script may well run without what it imports in a function or a `try`, such as passwords.
    for node in tree.body:
        if isinstance(node, ast.Import):
            start, names = PurePosixPath(), [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom) and node.level < len(importer.parts):
            start = importer.parents[node.level - 1] if node.level else PurePosixPath()
            names = [f"{node.module or ''}.{alias.name}" for alias in node.names]
        else:
            continue
        for name in names:
            module = start.joinpath(*name.split("."))
            yield from (module, *list(module.parents)[:-1])
