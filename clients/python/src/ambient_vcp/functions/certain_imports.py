# SPDX-License-Identifier: Apache-2.0
"""Finds the imports that every successful call of a function executes."""

from __future__ import annotations

import ast
import contextlib
import functools
from collections.abc import Iterable, Iterator
from types import FunctionType, MethodType
from typing import Any

from .function_source import Source
from .origins import Origin, Origins, is_ours, top_level

# The syntax whose parts are all evaluated, once it is reached.
UNCONDITIONAL = (
    *(ast.Expr, ast.Assign, ast.AugAssign, ast.Return, ast.Call, ast.keyword, ast.Starred),
    *(ast.Attribute, ast.Subscript, ast.BinOp, ast.UnaryOp, ast.Tuple, ast.List, ast.Dict),
)


def certain_imports(called: Iterable[Any], origins: Origins) -> set[str]:
    """Returns the top-level modules that these functions always import, themselves or in the
    functions that they always call. In doubt, it leaves a module out."""
    modules: set[str] = set()
    pending, seen = list(called), set()
    while pending:
        function = _unwrapped(pending.pop())
        if type(function) is not FunctionType or function in seen:
            continue
        seen.add(function)
        if origins.of(function.__globals__.get("__name__")) is not Origin.LOCAL:
            continue
        for node in _always_evaluated(function):
            match node:
                case ast.Import(names):
                    modules.update(top_level(it.name) for it in names)
                case ast.ImportFrom(module, level=0):
                    modules.add(top_level(module))
                case ast.Call(ast.Name(name)):
                    pending.append(_value_of(name, function))
    return modules


def _unwrapped(function: Any) -> Any:
    if isinstance(function, functools.partial):
        return _unwrapped(function.func)
    if isinstance(function, MethodType):
        return function.__func__
    return getattr(function, "__wrapped__", None) if is_ours(function) else function


def _always_evaluated(function: FunctionType) -> Iterator[ast.AST]:
    try:
        body = Source.of(function).node.body
    except TypeError:  # Sending the function reports this.
        return
    statements: list[ast.AST] = [*body] if isinstance(body, list) else [body]
    for statement in statements:
        nodes = [statement]
        for node in nodes:  # The list grows meanwhile.
            yield node
            if isinstance(node, UNCONDITIONAL):
                nodes += ast.iter_child_nodes(node)
        is_definition = isinstance(statement, ast.FunctionDef)
        if not is_definition and any(isinstance(it, ast.Return) for it in ast.walk(statement)):
            return


def _value_of(name: str, function: FunctionType) -> Any:
    code = function.__code__
    if name in code.co_freevars and function.__closure__:
        with contextlib.suppress(ValueError):  # The variable has no value yet.
            return function.__closure__[code.co_freevars.index(name)].cell_contents
    is_local = name in (*code.co_varnames, *code.co_cellvars, *code.co_freevars)
    return None if is_local else function.__globals__.get(name)
