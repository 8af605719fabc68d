# SPDX-License-Identifier: Apache-2.0
"""Finds the global names, attributes and modules that a function uses."""

from __future__ import annotations

import ast
import builtins
import dis
import functools
import re
from dataclasses import dataclass, field
from types import CodeType

from .function_source import Source, codes_in, field_annotations

LOADS = {"LOAD_GLOBAL", "LOAD_NAME", "LOAD_FROM_DICT_OR_GLOBALS"}
PROVIDED = {"__name__", "__annotations__", "__builtins__"}

# The modules that define built-in names. Notebooks replace a few, such as `open`, by equivalents.
BUILT_IN = {"builtins", "io", "_io", "_sitebuiltins"}
NOTEBOOKS = {"IPython", "ipykernel"}
REPLACED_BY_NOTEBOOKS = {"open", "input", "exit", "quit"}

Chain = tuple[str, ...]  # ("b", "c") stands for a.b.c, and () for a itself


@dataclass(frozen=True)
class Import:
    """One name of an import statement inside a function."""

    module: str  # with leading dots if it is relative
    member: str | None
    alias: str | None
    is_guarded: bool  # whether it is inside a try statement with a handler


@dataclass
class Usage:
    """The names used by a piece of code."""

    loaded: set[str] = field(default_factory=set)  # global variables
    stored: set[str] = field(default_factory=set)  # global variables
    mentioned: set[str] = field(default_factory=set)  # all of these, and attributes
    annotating: set[str] = field(default_factory=set)  # first names of the annotations of fields
    chains: dict[str, set[Chain]] = field(default_factory=dict)  # by variable
    imports: list[Import] = field(default_factory=list)
    searches_module: bool = False  # whether it may look up global names that it does not mention

    @staticmethod
    def of(code: CodeType, node: ast.AST) -> Usage:
        usage = Usage()
        for part in codes_in(code):
            usage._add_code(part)
        usage._add_syntax(node)
        usage.searches_module = _searches_module(node)
        for annotation in field_annotations(node):
            usage.annotating.update(re.findall(r"\w+", ast.unparse(annotation))[:1])
        return usage

    def _add_code(self, code: CodeType) -> None:
        self.mentioned.update(code.co_names)
        members = set(PROVIDED)  # A class body reads the global name until it has set its own.
        for step in dis.get_instructions(code):
            if step.opname in LOADS and step.argval not in members:
                self.loaded.add(step.argval)
            elif step.opname == "STORE_NAME":
                members.add(step.argval)
            elif step.opname == "STORE_GLOBAL":
                self.stored.add(step.argval)

    def _add_syntax(self, top: ast.AST) -> None:
        pending: list[tuple[ast.AST, Chain, bool]] = [(top, (), False)]
        while pending:
            node, chain, is_guarded = pending.pop()
            if isinstance(node, ast.Name):
                self.chains.setdefault(node.id, set()).add(chain)
            elif isinstance(node, ast.Import):
                self.imports += [Import(it.name, None, it.asname, is_guarded) for it in node.names]
            elif isinstance(node, ast.ImportFrom):
                module = "." * node.level + (node.module or "")
                self.imports += [Import(module, n.name, n.asname, is_guarded) for n in node.names]
            chain = (node.attr, *chain) if isinstance(node, ast.Attribute) else ()
            guarded = node.body if isinstance(node, ast.Try) and node.handlers else []
            children = ast.iter_child_nodes(node)
            pending += [(child, chain, is_guarded or child in guarded) for child in children]


def _searches_module(top: ast.AST) -> bool:
    found, harmless = set(), set()
    for node in ast.walk(top):
        match node:
            case ast.Attribute(owner, name) if name not in ("__dict__", "get", "items", "values"):
                harmless.add(owner)  # A missing attribute raises an error.
            case ast.Subscript(owner, ast.Constant("__name__")) | ast.Call(
                ast.Attribute(owner, "get"), [ast.Constant("__name__"), *_]
            ):
                harmless.add(owner)
        if _is_own_module(node):
            found.add(node)
    return bool(found - harmless)


def _is_own_module(node: ast.AST) -> bool:
    """Returns whether an expression gives the function's module or its global variables."""
    match node:
        case ast.Attribute(_, "__globals__" | "f_globals"):
            return True
        case ast.Call(ast.Name("getmodule") | ast.Attribute(_, "getmodule")):
            return True
        case (
            ast.Subscript(ast.Attribute(_, "modules"), key, ast.Load())
            | ast.Call(ast.Attribute(ast.Attribute(_, "modules"), "get"), [key, *_])
            | ast.Call(ast.Name("__import__" | "import_module"), [key, *_])
            | ast.Call(ast.Attribute(_, "import_module"), [key, *_])
        ):
            text = ast.unparse(key)
            return text in ("__name__", "'__main__'") or text.endswith(".__module__")
    return False


@functools.lru_cache(maxsize=4096)
def usage_of(source: Source) -> Usage:
    body = source.node.body  # Decorators, defaults and annotations do not run on a node.
    return Usage.of(source.code, ast.Module(body, []) if isinstance(body, list) else body)


def is_built_in(name: str, value: object) -> bool:
    """Returns whether a node has the same meaning for a name without being told."""
    if name not in vars(builtins):
        return False
    home = getattr(value, "__globals__", {}).get("__name__") if callable(value) else None
    home = home or getattr(value, "__module__", None)
    if str(home).partition(".")[0] in NOTEBOOKS:
        return name in REPLACED_BY_NOTEBOOKS
    is_original = home in BUILT_IN and getattr(value, "__name__", name) == name
    return value is vars(builtins)[name] and is_original
