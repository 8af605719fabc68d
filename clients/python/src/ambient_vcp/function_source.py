# SPDX-License-Identifier: Apache-2.0
"""Reads the source code of a function that will run on nodes."""

from __future__ import annotations
import __future__

import ast
import inspect
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from importlib.machinery import SourceFileLoader
from types import CodeType, FunctionType
from typing import Any

from . import guest

LAZY_ANNOTATIONS = __future__.annotations.compiler_flag


def refusal(function: Callable[..., Any], reason: str) -> TypeError:
    """Returns the error for a function that would behave differently on a node."""
    return TypeError(f"{getattr(function, '__name__', repr(function))} cannot be sent: {reason}")


@dataclass(frozen=True)
class Source:
    """A function's definition as written in its file, without decorators."""

    function: FunctionType
    text: str
    line: int
    flags: int  # for compile()
    code: CodeType  # as a node compiles it
    defaults: dict[str, ast.expr]

    @staticmethod
    def of(function: Callable[..., Any]) -> Source:
        """Reads a function's source. Raises TypeError if the function cannot be sent."""
        plain = _plain(function)
        try:
            # Given the function itself, inspect would follow __wrapped__ to another one.
            lines, first = inspect.getsourcelines(plain.__code__)
            _check_unchanged(plain, "".join(inspect.findsource(plain.__code__)[0]))
            first = max(first, 1)
            node = _definition(ast.parse(guest.in_place("".join(lines), first)), plain)
        except (OSError, SyntaxError) as error:
            raise refusal(function, "its source cannot be read") from error
        text = "".join(lines[node.lineno - first :])
        flags = _flags(plain, node)
        whole = compile(guest.in_place(text, node.lineno), node.name, "exec", flags, True)
        code = next(part for part in codes_in(whole) if part.co_name == node.name)
        return Source(plain, text, node.lineno, flags, code, _defaults(node.args))


def codes_in(code: CodeType) -> Iterator[CodeType]:
    """Yields a code object and all code objects nested in it."""
    yield code
    for part in code.co_consts:
        if isinstance(part, CodeType):
            yield from codes_in(part)


def _plain(function: Callable[..., Any]) -> FunctionType:
    if not isinstance(function, FunctionType) or function.__code__.co_name == "<lambda>":
        raise refusal(function, "only functions defined with def are supported")
    suspends = inspect.CO_GENERATOR | inspect.CO_COROUTINE | inspect.CO_ASYNC_GENERATOR
    if function.__code__.co_flags & suspends:
        raise refusal(function, "it is a generator or a coroutine")
    if hasattr(function, "__wrapped__") and function.__code__.co_name != function.__name__:
        raise refusal(function, "another decorator has replaced it; put @mesh.function below that")
    if free := function.__code__.co_freevars:
        raise refusal(
            function,
            f"it uses {', '.join(free)} from the enclosing function; pass that as an argument",
        )
    return function


def _check_unchanged(function: FunctionType, file: str) -> None:
    """Rejects a function whose file was edited after it was loaded. Skips the check for custom
    loaders, such as pytest's, because they rewrite the code."""
    code, loader = function.__code__, function.__globals__.get("__loader__")
    if type(loader) is not SourceFileLoader or loader.path != code.co_filename:
        return
    if code not in codes_in(compile(file, code.co_filename, "exec", dont_inherit=True)):
        raise refusal(function, f"{code.co_filename} has changed since it was loaded")


def _definition(tree: ast.Module, function: FunctionType) -> ast.FunctionDef:
    node = tree.body[0].body[0] if isinstance(tree.body[0], ast.If) else tree.body[0]
    if not isinstance(node, ast.FunctionDef) or node.name != function.__code__.co_name:
        raise refusal(function, "its source cannot be read")
    return node


def _flags(function: FunctionType, node: ast.FunctionDef) -> int:
    """Returns the flags for compile(). Annotations may use names that nodes lack, so they are
    evaluated only if a class has annotated fields, which dataclasses and NamedTuple need."""
    classes = (each for each in ast.walk(node) if isinstance(each, ast.ClassDef))
    if any(isinstance(member, ast.AnnAssign) for each in classes for member in each.body):
        return function.__code__.co_flags & LAZY_ANNOTATIONS
    return LAZY_ANNOTATIONS


def _defaults(parameters: ast.arguments) -> dict[str, ast.expr]:
    positional = [*parameters.posonlyargs, *parameters.args]
    pairs = [
        *zip(reversed(positional), reversed(parameters.defaults), strict=False),
        *zip(parameters.kwonlyargs, parameters.kw_defaults, strict=True),
    ]
    return {parameter.arg: default for parameter, default in pairs if default is not None}
