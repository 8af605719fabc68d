# SPDX-License-Identifier: Apache-2.0
"""Adds the modules of `riders` to a layer."""

from __future__ import annotations
import __future__

import functools
import inspect
import sys
from types import FunctionType
from typing import Any

from ..packages.loader import list_files
from .layer import Layer
from .riders import watch

FOLDER = watch.__name__.rpartition(".")[0]


def is_rider(function: FunctionType) -> bool:
    return str(function.__globals__.get("__name__")).startswith(FOLDER)


def send_rider(layer: Layer, function: FunctionType) -> Any:
    """Returns the tree that refers to a function of a rider."""
    name = function.__module__
    module = {"__sent__": name}
    if layer.is_new("rider", name):
        flags = __future__.annotations.compiler_flag
        code = _call("compile", _source(name), name, "exec", flags, True, 2)
        layer.step("create", "module", name, name, False, {})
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
def _source(name: str) -> str:
    source = inspect.getsource(sys.modules[name])
    return source + inspect.getsource(list_files) if name == watch.__name__ else source
