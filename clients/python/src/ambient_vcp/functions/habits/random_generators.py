# SPDX-License-Identifier: Apache-2.0
"""Notices when several calls get copies of one random generator, and so draw the same numbers."""

from __future__ import annotations

import ast
import functools
import pickle
import sys
from collections.abc import Mapping
from types import ModuleType
from typing import Any

from .flows import is_logging
from .scopes import Scope

REMEMBERED = 1000
SEEDERS = ("seed", "setstate", "set_state")
MAX_HELPERS = 5  # that may lie between a function and the statement that seeds


class SentGenerators:
    """The random generators in the arguments of a client's recent calls."""

    def __init__(self) -> None:
        # Each entry holds its generator, so that no other object can get the same id.
        self._states: dict[int, tuple[object, int]] = {}
        self._frozen: Mapping[int, int | None] = {}

    def with_frozen(self, states: Mapping[int, int | None]) -> SentGenerators:
        """Returns a view in which the generators with these ids are sent in these states."""
        view = SentGenerators()
        view._states, view._frozen = self._states, states
        return view

    def repeats(self, generator: object) -> bool:
        """Records a generator, and returns whether it was sent before in the same state."""
        state = self._frozen.get(id(generator)) or state_of(generator)
        if state is None:
            return False
        entry = generator, state
        is_repeated = self._states.get(id(generator)) == entry
        if len(self._states) >= REMEMBERED:
            self._states.clear()
        self._states[id(generator)] = entry
        return is_repeated


def state_of(generator: object) -> int | None:
    try:
        return hash(pickle.dumps(generator))
    except (pickle.PicklingError, AttributeError):  # It may hold a lambda, for example.
        return None


def reseeds_first(function: Any, generator: object, depth: int = 0) -> bool:
    """Returns whether a function is certain to seed a generator before anything draws from it."""
    scope = Scope.of(function.func if type(function) is functools.partial else function)
    if scope is None or depth > MAX_HELPERS:
        return False
    body = scope.source.node.body
    for statement in body if isinstance(body, list) else [ast.Expr(body)]:
        call = getattr(statement, "value", None)
        if isinstance(call, ast.Call) and _cannot_draw(scope, *call.args, *call.keywords):
            match call.func:
                case ast.Attribute(owner, name) if scope.value(owner) is generator:
                    return name in SEEDERS
            if not _is_library(scope, call.func) and not is_logging(scope, call):
                return reseeds_first(scope.value(call.func), generator, depth + 1)
        # After an early return, the function's caller could draw.
        may_return = depth > 0 and ast.Return in map(type, ast.walk(statement))
        if may_return or not _cannot_draw(scope, statement):
            return False
    return False


def _cannot_draw(scope: Scope, *nodes: ast.AST) -> bool:
    """Returns whether code only applies libraries to its local variables and to constants."""
    for node in nodes:
        parts = list(ast.iter_child_nodes(node))
        if isinstance(node, ast.Call):
            if not _is_library(scope, node.func) and not is_logging(scope, node):
                return False
            parts.remove(node.func)
        elif isinstance(node, ast.Name):
            is_local = node.id in scope.tree.bindings and node.id not in scope.tree.outer
            is_constant = type(scope.value(node)) in (int, float, str, bool)
            if not (is_local or is_constant or _is_library(scope, node)):
                return False
        if not _cannot_draw(scope, *parts):
            return False
    return True


def _is_library(scope: Scope, node: ast.AST) -> bool:
    while isinstance(node, ast.Attribute):
        node = node.value
    value = scope.value(node)
    if isinstance(value, ModuleType):
        module = value.__name__
    elif isinstance(value, (type, type(len))):  # Other objects could hold the generator.
        module = str(value.__module__)
    else:
        return False
    return module.partition(".")[0] in sys.stdlib_module_names | {"numpy"}
