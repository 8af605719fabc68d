# SPDX-License-Identifier: Apache-2.0
"""Adds the modules of `riders` to a layer."""

from __future__ import annotations
import __future__

import ast
import functools
import inspect
import sys
from types import FunctionType
from typing import Any

from ..packages.loader import list_files
from .layer import Layer
from .riders import refusals, watch

FOLDER = watch.__name__.rpartition(".")[0]


def is_rider(function: FunctionType) -> bool:
    return str(function.__globals__.get("__name__")).startswith(FOLDER)


def send_rider(layer: Layer, function: FunctionType) -> Any:
    """Returns the tree that refers to a function of a rider."""
    name = function.__module__
    module = {"__sent__": name}
    source = ""
    if layer.is_new("rider", name):
        layer.step("create", "module", name, name, False, {})
        source = _source(name)
    if name == refusals.__name__:  # A call needs few of its watchers, and compiling costs gas.
        parts = _parts_for(name, function.__name__)
        source = "".join(it for it in parts if layer.is_new("part of a rider", it))
    if source:
        flags = __future__.annotations.compiler_flag
        code = _call("compile", source, name, "exec", flags, True, 2)
        layer.step("create", "set", module, "_", _call("exec", code, _call("vars", module)))
    return {"__evaluate__": [module, function.__name__]}


def run_first(layer: Layer, function: Any, *args: Any) -> None:
    """Lets a node call a rider's function once, before the user's code gets its variables."""
    if layer.is_new("run", function):
        call = layer.reduce(function, args)
        layer.step("create", "set", {"__sent__": function.__module__}, "_", call)


def _call(built_in: str, *trees: Any) -> Any:
    return {"__reduce__": [{"__import__": ["builtins", built_in]}, trees, None, None, None]}


@functools.cache
def _parts_for(module: str, function: str) -> list[str]:
    """Returns the source of the top-level statements that a function needs, in their order."""
    lines, statements = _source(module).splitlines(keepends=True), _statements(module)
    needed, wanted = set(), [function]
    while wanted:
        if (statement := statements.get(wanted.pop())) and statement not in needed:
            needed.add(statement)
            wanted += (it.id for it in ast.walk(statement) if isinstance(it, ast.Name))
    ordered = sorted(needed, key=lambda it: it.lineno)
    return ["".join(lines[it.lineno - 1 : it.end_lineno]) for it in ordered]


@functools.cache
def _statements(module: str) -> dict[str, ast.stmt]:
    """Returns the top-level statements by the names that they define."""
    found: dict[str, ast.stmt] = {}
    for statement in ast.parse(_source(module)).body:
        match statement:
            case ast.Import(aliases) | ast.ImportFrom(_, aliases):
                found.update((it.asname or it.name, statement) for it in aliases)
            case ast.FunctionDef(name) | ast.Assign([ast.Name(name)]):
                found[name] = statement
            case ast.AnnAssign(ast.Name(name)):
                found[name] = statement
    return found


@functools.cache
def _source(name: str) -> str:
    source = inspect.getsource(sys.modules[name])
    return source + inspect.getsource(list_files) if name == watch.__name__ else source
