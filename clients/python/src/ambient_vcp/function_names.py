# SPDX-License-Identifier: Apache-2.0
"""Recreates a function's global names on a node, or rejects the function."""

from __future__ import annotations

import builtins
import dis
import functools
import importlib.util
import inspect
import os
import sys
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path
from types import CodeType, FunctionType, ModuleType

from .errors import warn
from .function_source import codes_in, refusal

LOADS = {"LOAD_GLOBAL", "LOAD_NAME", "LOAD_FROM_DICT_OR_GLOBALS"}
PROVIDED = {"__name__", "__annotations__", "__builtins__"}
DYNAMIC = {"eval", "exec", "globals"}

# The modules that define built-in names. Notebooks replace a few, such as `open`, by equivalents.
BUILT_IN = {"builtins", "io", "_io", "_sitebuiltins"}
NOTEBOOKS = {"IPython", "ipykernel"}


@dataclass
class Usage:
    """The names used by a piece of code."""

    loaded: set[str] = field(default_factory=set)  # global variables
    stored: set[str] = field(default_factory=set)  # global variables
    imported: set[str] = field(default_factory=set)  # top-level modules
    mentioned: set[str] = field(default_factory=set)  # all of these, and attributes

    @staticmethod
    def of(codes: Iterable[CodeType]) -> Usage:
        usage = Usage()
        for code in codes:
            for part in codes_in(code):
                usage._add(part)
        return usage

    def _add(self, code: CodeType) -> None:
        self.mentioned.update(code.co_names)
        members = set(PROVIDED)  # A class body reads the global name until it has set its own.
        for step in dis.get_instructions(code):
            if step.opname in LOADS and step.argval not in members:
                self.loaded.add(step.argval)
            elif step.opname == "STORE_NAME":
                members.add(step.argval)
            elif step.opname == "STORE_GLOBAL":
                self.stored.add(step.argval)
            elif step.opname == "IMPORT_NAME":
                self.imported.add(step.argval.partition(".")[0])


@dataclass
class Globals:
    """How a node recreates the global names of a function."""

    imports: dict[str, tuple[str, str | None]] = field(default_factory=dict)  # module and member
    submodules: list[str] = field(default_factory=list)  # as in `import urllib.parse`
    aliases: list[str] = field(default_factory=list)  # names of the function itself

    @staticmethod
    def of(function: FunctionType, usage: Usage, stand_in: object | None) -> Globals:
        """Resolves the names to their current values. `stand_in` is the decorator's return value,
        or None while the decorator is running and the function's own name is still unbound."""
        found = Globals()
        for module in sorted(usage.imported & sys.stdlib_module_names):
            _check_standard(function, module)
        for name in sorted(usage.loaded):
            found._add(function, name, usage, stand_in)
        if usage.stored:
            names = ", ".join(sorted(usage.stored))
            warn(f"{function.__name__} sets the global {names} on the node only, for one call")
        if dynamic := ", ".join(sorted(usage.loaded & DYNAMIC)):
            warn(f"{function.__name__} uses {dynamic}, which cannot see the file's names on a node")
        modules = usage.imported | {module for module, _ in found.imports.values()}
        if "decimal" in modules and _decimal_is_adjusted():
            warn(f"{function.__name__} runs with the default decimal context, not with yours")
        return found

    def _add(
        self, function: FunctionType, name: str, usage: Usage, stand_in: object | None
    ) -> None:
        is_own = name == function.__code__.co_name
        is_global = name in function.__globals__
        value = function.__globals__.get(name, vars(builtins).get(name))
        if (is_own and stand_in is None) or _is_wrapper(value, function):
            if stand_in is not None and value is not function and value is not stand_in:
                warn(f"on a node, {function.__name__} calls itself without its other decorators")
            self.aliases.append(name)
        elif _is_built_in(name, value):
            return
        elif name not in usage.stored or (is_global and name in vars(builtins)):
            module, member = self.imports[name] = _import_of(function, name, value)
            if member is None:
                self.submodules += _submodules(module, usage.mentioned)


def _is_wrapper(value: object, function: FunctionType) -> bool:
    return callable(value) and inspect.unwrap(value, stop=lambda f: f is function) is function


def _is_built_in(name: str, value: object) -> bool:
    if name not in vars(builtins) or name.startswith("_"):
        return False
    home = getattr(value, "__globals__", {}).get("__name__") or getattr(value, "__module__", None)
    if str(home).partition(".")[0] in NOTEBOOKS:
        return True
    is_constant = value is Ellipsis or value is NotImplemented
    is_original = home in BUILT_IN and (
        isinstance(value, type) or getattr(value, "__name__", name) == name
    )
    return value is vars(builtins)[name] and (is_constant or is_original)


def _import_of(function: FunctionType, name: str, value: object) -> tuple[str, str | None]:
    """Returns the module and member that a global name refers to."""
    module, member = getattr(value, "__module__", None), getattr(value, "__name__", None)
    if isinstance(value, ModuleType):
        module, member = value.__name__, None
    elif member is None or getattr(sys.modules.get(str(module)), member, None) is not value:
        module = None
    if not isinstance(module, str) or module == function.__module__:
        hides = " and hides the built-in one" if name in vars(builtins) else ""
        raise refusal(
            function,
            f"it uses {name}, which is defined outside of it{hides}; "
            "pass that as an argument or define it inside",
        )
    package = module.partition(".")[0]
    if package not in sys.stdlib_module_names:
        used = module if member is None else f"{name} of {module}"
        raise refusal(function, f"it uses {used}, and nodes have the standard library only")
    _check_standard(function, package)
    return module, member


def _check_standard(function: FunctionType, module: str) -> None:
    if (file := _file_that_hides(module)) is not None:
        raise refusal(
            function, f"it uses {file}, where nodes have {module} of the standard library"
        )


@functools.cache
def _file_that_hides(module: str) -> Path | None:
    """Returns the user's file that shadows a standard module, if any."""
    try:
        spec = importlib.util.find_spec(module)
    except ValueError:  # The module was not created by an import.
        return None
    if spec is None or not spec.has_location or spec.origin is None:
        return None
    file = Path(spec.origin)
    folder = file.parent.parent if spec.submodule_search_locations else file.parent
    is_standard = folder.name in ("lib-dynload", "DLLs") or (
        folder.resolve() == Path(os.__file__).parent.resolve()
    )
    return None if is_standard else file


def _submodules(package: str, mentioned: set[str]) -> list[str]:
    found = []
    members = vars(sys.modules[package]) if package in sys.modules else {}
    for name in sorted(mentioned & members.keys()):
        module = f"{package}.{name}"
        if isinstance(members[name], ModuleType) and members[name].__name__ == module:
            found += [module, *_submodules(module, mentioned)]
    return found


def _decimal_is_adjusted() -> bool:
    if (decimal := sys.modules.get("decimal")) is None:
        return False
    context = decimal.getcontext()
    return bool((context.prec, context.rounding) != (28, decimal.ROUND_HALF_EVEN))
