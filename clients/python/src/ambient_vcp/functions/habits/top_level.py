# SPDX-License-Identifier: Apache-2.0
"""Finds the statements with which the caller's modules change other modules when they load."""

from __future__ import annotations

import ast
import contextlib
import functools
import importlib.util
import os
import re
import sys
import tokenize
from dataclasses import dataclass, field

from ...base.mentions import Mention, mentions_in
from ..origins import THIS_PACKAGE, Origin, Origins, top_level

MAX_MODULES = 200  # An editable installation can be a large package.
MAIN_TESTS = ("__name__ == '__main__'", "'__main__' == __name__")
SETTER = re.compile(
    r"(set|use|enable|disable|register|init|config(ure)?)(_\w+|[A-Z]\w*)?"
    r"|seed|set(err|state|locale|firstweekday|recursionlimit)|simplefilter|filterwarnings"
    r"|field_size_limit|add_type|putenv|add_charset|(bind)?textdomain|reset_tzpath"
)


@dataclass(frozen=True)
class Change:
    """A statement that sets something in a module that nodes import, or calls a setter there."""

    name: str  # such as "mpmath.mp.dps"
    is_call: bool
    is_named_so: bool  # false for a call that only shows its purpose by having no use for a result
    in_script: bool
    statement: str
    place: str


def changes_of(module: str, file: str) -> list[Change]:
    """Returns the changes by one of the caller's modules, and by the others that it imports."""
    try:
        return _changes_of(module, file, os.stat(file).st_mtime_ns)
    except OSError:
        return []


@functools.lru_cache(maxsize=256)
def _changes_of(module: str, file: str, version: int) -> list[Change]:
    scan = _Scan()
    with contextlib.suppress(RecursionError):
        scan.follow_import(module.rpartition(".")[0])
        scan.load(module, file)
    return scan.changes


@dataclass
class _Module:
    name: str
    file: str
    bindings: dict[str, str] = field(default_factory=dict)  # the dotted names of its variables
    functions: dict[str, ast.FunctionDef] = field(default_factory=dict)  # those not yet called

    @property
    def variables(self) -> dict[str, object]:
        return getattr(sys.modules.get(self.name), "__dict__", {})


class _Scan:
    """Follows the top level of modules, their imports, and the functions that they call."""

    def __init__(self) -> None:
        self.changes: list[Change] = []
        self._origins = Origins({})
        self._modules: dict[str, _Module] = {}

    def follow_import(self, name: str) -> None:
        """Loads the caller's own modules among a dotted name and its beginnings."""
        parts = name.split(".")
        for parent in (".".join(parts[: i + 1]) for i in range(len(parts))):
            file = getattr(sys.modules.get(parent), "__dict__", {}).get("__file__")
            if file and parts[0] != THIS_PACKAGE and self._origins.of(parent) is Origin.LOCAL:
                self.load(parent, file)

    def load(self, name: str, file: str) -> None:
        if name in self._modules or len(self._modules) == MAX_MODULES:
            return
        module = self._modules[name] = _Module(name, file)
        try:
            with tokenize.open(file) as source:
                tree = ast.parse(source.read())
        except (OSError, SyntaxError, ValueError):  # It is compiled, or has been edited.
            return
        self._run(module, tree)

    def _run(self, module: _Module, node: ast.AST) -> None:
        if isinstance(node, (ast.Import, ast.ImportFrom)):
            self._import(module, node)
        elif isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)):
            module.bindings[node.name] = f"{module.name}.{node.name}"
            for decorator in node.decorator_list:
                self._examine(module, decorator)
            # A decorator may send the function to nodes.
            if isinstance(node, ast.FunctionDef) and not node.decorator_list:
                module.functions[node.name] = node
        elif isinstance(node, ast.If) and ast.unparse(node.test) in MAIN_TESTS:
            for statement in node.body if module.name == "__main__" else node.orelse:
                self._run(module, statement)
        elif hasattr(node, "body") or isinstance(node, ast.Match):
            for part in ast.iter_child_nodes(node):
                if isinstance(part, (ast.stmt, ast.ExceptHandler, ast.match_case)):
                    self._run(module, part)
        elif isinstance(node, ast.stmt):
            self._examine(module, node)
            self._bind(module, node)

    def _import(self, module: _Module, node: ast.Import | ast.ImportFrom) -> None:
        for alias in node.names:
            if isinstance(node, ast.Import):
                name = alias.name
                first = top_level(name)
                module.bindings[alias.asname or first] = name if alias.asname else first
            else:
                try:
                    package = str(module.variables.get("__package__") or "")
                    home = importlib.util.resolve_name(
                        "." * node.level + (node.module or ""), package
                    )
                except ImportError:
                    return
                name = f"{home}.{alias.name}"
                if alias.name == "*":
                    members = getattr(sys.modules.get(home), "__dict__", ())
                    module.bindings.update((it, f"{home}.{it}") for it in list(members))
                module.bindings[alias.asname or alias.name] = name
            self.follow_import(name)

    def _bind(self, module: _Module, statement: ast.stmt) -> None:
        """Follows `a = b.c` and `a = b.get_c()`, and forgets what other assignments replace."""
        name = None
        match statement:
            case ast.Assign([ast.Name()], ast.Call(value, []) | (ast.Attribute() as value)):
                text = ast.unparse(value)
                root, *attributes = text.split(".")
                is_alias = value is statement.value or text.split(".")[-1].startswith("get")
                if is_alias and re.fullmatch(r"[\w.]+", text):
                    name = self._resolve(module, Mention(root, tuple(attributes)))
        for node in ast.walk(statement):
            if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
                module.bindings.pop(node.id, None)
                if name:
                    module.bindings[node.id] = name

    def _resolve(self, module: _Module, mention: Mention) -> str | None:
        start = mention.root if mention.is_imported else module.bindings.get(mention.root)
        if start is None:
            return None
        parts = [*start.split("."), *mention.attributes]
        for length in range(len(parts) - 1, 0, -1):  # One of the caller's modules may pass it on.
            if (owner := self._modules.get(".".join(parts[:length]))) is not None:
                if (inner := owner.bindings.get(parts[length])) is not None:
                    return ".".join([inner, *parts[length + 1 :]])
        return ".".join(parts)

    def _examine(self, module: _Module, node: ast.stmt | ast.expr) -> None:
        for mention in mentions_in(node):
            name = self._resolve(module, mention) if mention.call or mention.is_changed else None
            if name is None:
                continue
            home, _, last = name.rpartition(".")
            if mention.call and home in self._modules:
                if (function := self._modules[home].functions.pop(last, None)) is not None:
                    for statement in function.body:
                        self._run(self._modules[home], statement)
                continue
            is_setter = SETTER.fullmatch(last) is not None or name == "copyreg.pickle"
            is_named_so = mention.is_changed or is_setter
            is_alone = isinstance(node, ast.Expr) and node.value is mention.call
            if (is_named_so or is_alone) and self._origins.is_imported(name):
                if not _works_on_an_object(module, mention.call, top_level(name)):
                    place = f"{os.path.basename(module.file)}, line {node.lineno}"
                    facts = bool(mention.call), is_named_so, module.name == "__main__"
                    self.changes.append(Change(name, *facts, ast.unparse(node), place))


def _works_on_an_object(module: _Module, call: ast.Call | None, package: str) -> bool:
    """Returns whether a call is like `networkx.set_node_attributes(graph, ...)`."""
    if package in sys.stdlib_module_names:  # It has methods for that purpose.
        return False
    match call:
        case ast.Call(args=[ast.Name(variable), _, *_]) if variable not in module.variables:
            return True
        case ast.Call(args=[ast.Name(variable), *_]):
            return top_level(type(module.variables.get(variable)).__module__) == package
    return False
