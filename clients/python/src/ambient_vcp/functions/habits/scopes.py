# SPDX-License-Identifier: Apache-2.0
"""Finds the objects that the expressions of a function stand for, without running any code."""

from __future__ import annotations

import ast
import builtins
import functools
import inspect
import sys
from collections import defaultdict
from contextlib import suppress
from types import FunctionType
from typing import Any

from ..function_names import usage_of
from ..function_source import Source

UNKNOWN = object()


class Tree:
    """An index of a function's syntax. Nested functions count as parts of it."""

    def __init__(self, source: Source) -> None:
        nodes = list(ast.walk(source.node))
        self.parents = {child: node for node in nodes for child in ast.iter_child_nodes(node)}
        self.reads: dict[str, list[ast.Name]] = defaultdict(list)
        self.bindings: dict[str, list[ast.AST]] = defaultdict(list)  # except imports
        self.outer: set[str] = set()  # the variables that are declared global or nonlocal
        for node in nodes[1:]:
            match node:
                case ast.Name(name, ast.Load()):
                    self.reads[name].append(node)
                case ast.Name(name):
                    self.bindings[name].append(self.parents[node])
                case ast.arg(name) | ast.FunctionDef(name) | ast.ClassDef(name):
                    self.bindings[name].append(node)
                case ast.Global(names) | ast.Nonlocal(names):
                    self.outer.update(names)
        # Variables can then be read in other ways than by their names.
        self.is_opaque = ast.ClassDef in map(type, nodes) or bool(
            usage_of(source).mentioned & {"locals", "vars", "eval", "exec", "f_locals"}
        )


_tree_of = functools.lru_cache(maxsize=256)(Tree)


class Scope:
    def __init__(self, function: FunctionType, source: Source) -> None:
        self.function = function
        self.source = source
        self.tree = _tree_of(source)

    @staticmethod
    def of(function: Any) -> Scope | None:
        """Returns None for anything but an ordinary function whose source is known."""
        if type(function) is FunctionType:
            lazy = inspect.CO_GENERATOR | inspect.CO_COROUTINE | inspect.CO_ASYNC_GENERATOR
            if not function.__code__.co_flags & lazy:
                with suppress(TypeError):
                    return Scope(function, Source.of(function))
        return None

    def value(self, node: ast.AST) -> Any:
        """Returns the object that a dotted name stands for, or UNKNOWN."""
        match node:
            case ast.Attribute(inner, name) if (owner := self.value(inner)) is not UNKNOWN:
                return inspect.getattr_static(owner, name, UNKNOWN)
            case ast.Name(name) if not self.tree.bindings.get(name):
                return self._variable(name)
        return UNKNOWN

    def is_one_of(self, node: ast.AST, *values: Any) -> bool:
        return id(self.value(node)) in map(id, values)

    def _variable(self, name: str) -> Any:
        for it in usage_of(self.source).imports:
            if name == (it.alias or it.member or it.module.partition(".")[0]):
                module = sys.modules.get(it.module if it.alias or it.member else name, UNKNOWN)
                return inspect.getattr_static(module, it.member, UNKNOWN) if it.member else module
        function = self.function
        cells = dict(zip(function.__code__.co_freevars, function.__closure__ or (), strict=True))
        if name not in cells:
            return function.__globals__.get(name, vars(builtins).get(name, UNKNOWN))
        try:
            return cells[name].cell_contents
        except ValueError:
            return UNKNOWN
