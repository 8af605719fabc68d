# SPDX-License-Identifier: Apache-2.0
"""Proves that a value cannot affect a result, by following it to all its uses. Any use that is not
known to be harmless ends the proof, so a gap here causes a needless warning and hides nothing."""

from __future__ import annotations

import ast
import datetime
import logging
import sys
import time

from .scopes import Scope

LEVELS = ("debug", "info", "warning", "error", "exception", "critical")
# These compute a value from their operands, and do nothing else.
OPERATIONS = (ast.BinOp, ast.UnaryOp, ast.JoinedStr, ast.FormattedValue, ast.Tuple, ast.keyword)
FUNCTIONS = (abs, divmod, float, format, int, max, min, repr, round, str, datetime.timedelta)
TIME_FUNCTIONS = (time.asctime, time.ctime, time.gmtime, time.localtime, time.strftime)
METHODS = {"astimezone", "date", "isoformat", "strftime", "time", "timestamp", "total_seconds"}


class Flow:
    """One proof that values reach only the log."""

    def __init__(self) -> None:
        self._followed: set[tuple[object, str]] = set()

    def is_harmless(self, scope: Scope, node: ast.AST) -> bool:
        """Returns whether all uses of an expression's value are harmless."""
        match parent := scope.tree.parents[node]:
            case ast.Call(function) if function is node:
                is_pure = isinstance(node, ast.Attribute) and node.attr in METHODS
                return is_pure and self.is_harmless(scope, parent)
            case ast.Call():
                return self._is_harmless_argument(scope, parent, node)
            case ast.Attribute(owner, _, ast.Load()) | ast.Subscript(owner, _, ast.Load()):
                return owner is node and self.is_harmless(scope, parent)
            case ast.Assign(targets):
                return all(self._is_harmless_target(scope, it) for it in targets)
            case ast.AnnAssign(target):
                return self._is_harmless_target(scope, target)
            case ast.AugAssign(ast.Name(name)):
                # It could change an array or a list that has other names.
                is_number = all(map(_keeps_constant, scope.tree.bindings[name]))
                return is_number and self._is_harmless_variable(scope, name)
        return isinstance(parent, OPERATIONS) and self.is_harmless(scope, parent)

    def _is_harmless_argument(self, scope: Scope, call: ast.Call, argument: ast.AST) -> bool:
        if is_logging(scope, call):
            return True
        match call.func:
            case ast.Attribute(ast.Constant(str()), "format"):
                return self.is_harmless(scope, call)
        if scope.is_one_of(call.func, *FUNCTIONS, *TIME_FUNCTIONS):
            return all(it.arg != "key" for it in call.keywords) and self.is_harmless(scope, call)
        if ast.Starred not in map(type, call.args) and (helper := Scope.of(scope.value(call.func))):
            parameters = helper.source.node.args
            for given, it in zip(call.args, parameters.posonlyargs + parameters.args, strict=False):
                if given is argument:
                    return self._is_harmless_variable(helper, it.arg)
        return False

    def _is_harmless_target(self, scope: Scope, target: ast.AST) -> bool:
        if isinstance(target, ast.Tuple):
            return all(self._is_harmless_target(scope, it) for it in target.elts)
        return isinstance(target, ast.Name) and self._is_harmless_variable(scope, target.id)

    def _is_harmless_variable(self, scope: Scope, name: str) -> bool:
        if scope.tree.is_opaque or name in scope.tree.outer:
            return False
        if (scope.function, name) in self._followed:
            return True
        self._followed.add((scope.function, name))
        return all(self.is_harmless(scope, it) for it in scope.tree.reads.get(name, ()))


def is_logging(scope: Scope, call: ast.Call) -> bool:
    match call.func:
        case ast.Attribute(owner, "write"):
            return _is_stream(scope, owner)
        case ast.Attribute(owner, level) if level in LEVELS:
            return _is_logger(scope, owner)
    files = (it.value for it in call.keywords if it.arg in ("file", None))
    return scope.is_one_of(call.func, print) and all(_is_stream(scope, it) for it in files)


def _is_stream(scope: Scope, node: ast.AST) -> bool:
    return scope.is_one_of(node, sys.stdout, sys.stderr)


def _is_logger(scope: Scope, node: ast.AST) -> bool:
    match scope.tree.bindings.get(node.id) if isinstance(node, ast.Name) else node:
        case ast.Call(function) | [ast.Assign(_, ast.Call(function))]:
            return scope.is_one_of(function, logging.getLogger)
    value = scope.value(node)
    return value is logging or type(value) in (logging.Logger, logging.RootLogger)


def _keeps_constant(binding: ast.AST) -> bool:
    match binding:
        case ast.AugAssign() | ast.Assign(_, ast.Constant()):
            return True
    return False
