# SPDX-License-Identifier: Apache-2.0
"""Finds the modules that a Python script imports from its own folder, and warns if they read the
clock, as `vcp` does."""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path, PurePosixPath

from ..base.clocks import arguments_of, is_reading
from ..base.errors import warn, warn_of_difference
from ..base.mentions import mentions_in
from ..tasks.submission import Input, read_input

MAX_SKIPPED_LINES = 100


def modules_beside(
    script: Path, replacement: Callable[[PurePosixPath], Input], running_clock: bool
) -> list[PurePosixPath]:
    """Returns the files that a script imports, directly or not, relative to its folder.
    `replacement` returns the content that the user sends under such a path, or None."""

    def versions_of(file: PurePosixPath) -> list[Input]:
        beside = script.parent / file if (script.parent / file).is_file() else None
        given = replacement(file)
        return [it for it in (given, None if beside == given else beside) if it is not None]

    found = [PurePosixPath(script.name)]
    for importer in found:  # The list grows meanwhile.
        trees = [_parsed(read_input(version), importer) for version in versions_of(importer)]
        reading = next(_clock_readings(trees[0]), None) if trees else None
        if reading and running_clock:
            warn_of_difference(
                f"{importer} uses {reading}; the running clock counts gas instead of real time, "
                "and all tasks have the same process id"
            )
        elif reading:
            warn_of_difference(
                f"{importer} uses {reading}, but all tasks have the same simulated clock and "
                "process id. Seeds from them give identical replicates, timings are wrong, and "
                "waiting for the clock runs into the time limit. Pass a seed or the date as an "
                "argument, and count steps"
            )
        for module in (it for tree in trees for it in _imports(tree, importer)):
            for file in (PurePosixPath(f"{module}.py"), module / "__init__.py"):
                if file not in found and versions_of(file):
                    found.append(file)
    return found[1:]


def _parsed(source: bytes, name: PurePosixPath) -> ast.Module:
    """Parses a file without the lines that this Python rejects, because the node's may be newer."""
    lines = source.splitlines()
    with suppress(IndexError, ValueError):
        for _ in range(MAX_SKIPPED_LINES):
            try:
                return ast.parse(b"\n".join(lines))
            except SyntaxError as error:
                line = lines[at := (error.lineno or 1) - 1]
                indentation = line.removesuffix(line.lstrip())
                lines[at] = indentation + (b"if 1:" if line.rstrip().endswith(b":") else b"0,")
    warn(f"this Python cannot parse {name}, so send the modules that it imports with files=")
    return ast.Module([], [])


def _clock_readings(tree: ast.Module) -> Iterator[str]:
    imported: dict[str, str] = {}
    starred: set[str] = set()
    for node in ast.walk(tree):
        if isinstance(node, (ast.Import, ast.ImportFrom)):
            start = f"{'.' * node.level}{node.module}." if isinstance(node, ast.ImportFrom) else ""
            for it in node.names:
                name = it.name if it.asname else it.name.partition(".")[0]
                if name != "*":
                    imported[it.asname or name] = start + name
                elif start in ("datetime.", "os.", "time."):
                    starred.add(start)
    for mention in mentions_in(tree):
        roots = [imported[mention.root]] if mention.root in imported else []
        for root in roots + [start + mention.root for start in sorted(starred)]:
            name = ".".join((root, *mention.attributes))
            if "." in name and is_reading(name + arguments_of(mention.call)):
                yield name


def _imports(tree: ast.Module, importer: PurePosixPath) -> Iterator[PurePosixPath]:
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
