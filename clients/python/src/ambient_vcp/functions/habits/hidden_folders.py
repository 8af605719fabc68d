# SPDX-License-Identifier: Apache-2.0
"""Judges what calls did with the paths in which `send` replaced the folder by a hash."""

from __future__ import annotations

import ast
import os
import re
from collections.abc import Callable, Collection, Iterator, Mapping
from pathlib import Path
from types import FunctionType

from ..function_source import Source
from ..sent_paths import hidden_folders
from .flows import Flow, is_logging
from .references import LOUD, QUIET
from .scopes import Scope

HASH = re.compile(rb"sent\W{1,3}([0-9a-f]{12})")
SIGHTING = re.compile(r"([0-9]{1,9}) ([0-9]{1,9}) ([0-9]{1,9}) (.*)")
CONVERSIONS = (ast.Call, ast.Attribute, ast.JoinedStr, ast.BinOp)
# Further functions that take a path only to reach its file. A new `Path` is watched in turn.
FILE_FUNCTIONS = {"connect", "loadmat", "makedirs", "remove", "rename", "replace", "move", "Path"}
PATH_FUNCTIONS = (os.fspath, os.path.abspath, os.path.join, os.path.realpath, os.path.splitext)


class HiddenFolders:
    """The hidden folders of the calls of one `submit` or `map`, and the code that gets them."""

    def __init__(self) -> None:
        self.folders: dict[str, Path] = {}  # by hash
        self._functions: dict[Source, FunctionType] = {}
        self._harmless: set[str] = set()

    def add(self, files: Mapping[str, Path | bytes], code: Mapping[Source, FunctionType]) -> None:
        self.folders.update(hidden_folders(files))
        if self.folders:
            self._functions.update(code)

    def local_paths(self, path: str, escape: Callable[[str], str]) -> Iterator[str]:
        """Yields what a node's path in or beside a hidden folder may stand for here."""
        top, _, below = path.removeprefix("/").partition("/")
        name, _, rest = below.partition("/")
        if top == "sent" and name in self.folders:
            yield os.path.join(escape(str(self.folders[name])), rest.lstrip("/\\"))
        elif top == "sent":
            for parent in {it.parent for it in [*self.folders.values()]}:
                yield os.path.join(escape(str(parent)), below.lstrip("/\\"))

    def were_read(self, report: Mapping[str, list[str]], output: bytes) -> bool:
        """Returns whether a call's result may depend on a hash."""
        if not self.folders:
            return False
        if report.get("named") or any(it.decode() in self.folders for it in HASH.findall(output)):
            return True
        sightings = set(report.get("seen", ())) - self._harmless
        self._harmless.update(filter(self._is_harmless, sightings))
        return not sightings <= self._harmless

    def _is_harmless(self, sighting: str) -> bool:
        if not (found := SIGHTING.fullmatch(sighting)):
            return False
        line, column, depth = map(int, found.groups()[:3])
        functions = self._functions.copy()  # Another thread may be adding calls.
        verdicts = [
            _PathFlow(depth, functions.values()).starts_harmless(Scope(function, source), node)
            for source, function in functions.items()
            if Path(function.__code__.co_filename).name == found[4]
            and (node := _expression_at(source, line, column))
        ]
        return bool(verdicts) and all(verdicts)


def _expression_at(source: Source, line: int, column: int) -> ast.AST | None:
    """Returns the innermost expression around a position."""
    around = [
        it
        for it in ast.walk(source.node)
        if isinstance(it, CONVERSIONS)
        and (it.lineno, it.col_offset) < (line, column) <= (it.end_lineno, it.end_col_offset)
    ]
    return around[-1] if around else None


class _PathFlow(Flow):
    """Also allows a path's text to reach its file, and its last `depth` names to be read."""

    def __init__(self, depth: int, own: Collection[FunctionType]) -> None:
        super().__init__()
        self._depth = depth
        self._own = own  # The names of the caller's functions prove nothing.

    def starts_harmless(self, scope: Scope, node: ast.AST) -> bool:
        """`node` is the expression that turned a path into text."""
        match node:
            case ast.Call(ast.Attribute(_, "match"), [ast.Constant(str(pattern))]):
                return pattern.count("/") < self._depth
            case ast.Call():
                return is_logging(scope, node) or self._is_harmless_call(scope, node)
            case ast.Attribute(_, "parts") if self._takes_real_name(scope, node):
                return True
        return self.is_harmless(scope, node)

    def is_harmless(self, scope: Scope, node: ast.AST) -> bool:
        match parent := scope.tree.parents[node]:
            case ast.Call(ast.Attribute(_, method) as called, [ast.Constant(str(text)), *_]):
                if called is node and method == "endswith":
                    return text.count("/") < self._depth
                if called is node and method in ("split", "rsplit") and text in ("/", "."):
                    return self._takes_real_name(scope, parent)
            case ast.Subscript(ast.Call(function), ast.Constant(1)) if self._depth > 0:
                if scope.is_one_of(function, os.path.split, os.path.splitext):
                    return True
        return super().is_harmless(scope, node)

    def _is_harmless_argument(self, scope: Scope, call: ast.Call, argument: ast.AST) -> bool:
        if self._reaches_file(scope, call) and argument in call.args[:1]:
            return True
        if scope.is_one_of(call.func, *PATH_FUNCTIONS, os.path.basename, os.path.dirname):
            return self._is_harmless_call(scope, call)
        return super()._is_harmless_argument(scope, call, argument)

    def _is_harmless_call(self, scope: Scope, call: ast.Call) -> bool:
        if scope.is_one_of(call.func, os.path.basename) and self._depth > 0:
            return True
        if scope.is_one_of(call.func, os.path.dirname):
            self._depth -= 1
        return self._reaches_file(scope, call) or self.is_harmless(scope, call)

    def _reaches_file(self, scope: Scope, call: ast.Call) -> bool:
        function = scope.value(call.func)
        name = getattr(function, "__name__", "")
        is_own = any(function is it for it in self._own)
        return not is_own and bool(name in QUIET | FILE_FUNCTIONS or LOUD.fullmatch(name))

    def _takes_real_name(self, scope: Scope, names: ast.AST) -> bool:
        match scope.tree.parents[names]:
            case ast.Subscript(_, ast.UnaryOp(ast.USub(), ast.Constant(int(index)))):
                return index <= self._depth
        return False
