# SPDX-License-Identifier: Apache-2.0
"""Finds the dotted names that code reads, calls and changes."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from dataclasses import dataclass

IMPORTERS = ("__import__", "import_module")
MUTATORS = ("update", "setdefault", "append", "extend", "insert", "add")


@dataclass(frozen=True)
class Mention:
    """A use of `root.a.b`. A change can also pass calls and items, as in `root.a().b[0] = 1`."""

    root: str
    attributes: tuple[str, ...]
    call: ast.Call | None = None  # if it is called
    is_changed: bool = False
    is_imported: bool = False  # whether `root` names a module, and not a variable

    @property
    def last(self) -> str:
        return (self.root, *self.attributes)[-1]


def mentions_in(top: ast.AST) -> Iterator[Mention]:
    inner: set[ast.AST] = set()  # the beginnings of longer names
    for node in ast.walk(top):
        mention = None
        if isinstance(node, ast.Call):
            inner.add(node.func)
            mention = _of_call(node)
        elif isinstance(node, (ast.Attribute, ast.Subscript)) and type(node.ctx) is not ast.Load:
            mention = _follow(node, is_changed=True)
        elif isinstance(node, (ast.Attribute, ast.Name)) and node not in inner:
            mention = _follow(node) if type(node.ctx) is ast.Load else None
        if isinstance(node, ast.Attribute):
            inner.add(node.value)
        if mention is not None:
            yield mention


def _of_call(call: ast.Call) -> Mention | None:
    match call:
        case ast.Call(ast.Name("setattr"), [owner, ast.Constant(str(name)), _]):
            return _follow(ast.Attribute(owner, name), is_changed=True)
        case ast.Call(ast.Attribute(owner, name)) if name in MUTATORS:
            # The owner can be a module too, as in numpy.append.
            if isinstance(owner, (ast.Attribute, ast.Subscript)) or name == "update":
                return _follow(owner, is_changed=True)
    return _follow(call.func, call)


def _follow(
    node: ast.AST, call: ast.Call | None = None, is_changed: bool = False
) -> Mention | None:
    attributes: tuple[str, ...] = ()
    while True:
        match node:
            case ast.Name(root):
                return Mention(root, attributes, call, is_changed)
            case ast.Attribute(node, name):
                attributes = (name, *attributes)
            case ast.Call(ast.Name(name) | ast.Attribute(_, name), [ast.Constant(str(module))]) if (
                name in IMPORTERS
            ):
                return Mention(module, attributes, call, is_changed, is_imported=True)
            case ast.Subscript(node) | ast.Call(node, []) if is_changed:
                pass
            case _:
                return None
