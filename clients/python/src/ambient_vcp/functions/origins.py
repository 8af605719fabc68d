# SPDX-License-Identifier: Apache-2.0
"""Tells the caller's own modules, which are sent, from those that a node imports."""

from __future__ import annotations

import enum
import functools
import importlib.util
import os
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path
from types import FunctionType, MethodType, ModuleType
from typing import Any

THIS_PACKAGE = __name__.partition(".")[0]
# The modules that export compiled functions which do not tell where they come from.
WITH_NAMELESS_FUNCTIONS = ("scipy.special", "scipy.linalg.blas", "scipy.linalg.lapack")
# No interpreter has these submodules, and code may well use their names for something else.
TOO_NEW = {"concurrent.futures.interpreter", "pathlib.types", "string.templatelib", "xml.utils"}


class Origin(enum.Enum):
    STANDARD = enum.auto()
    PACKAGE = enum.auto()  # installed, for example by pip
    LOCAL = enum.auto()  # scripts, notebooks, the files beside them, and editable installations
    MISSING = enum.auto()


def top_level(module: object) -> str:
    return str(module).partition(".")[0]


def is_ours(value: object) -> bool:
    """Returns whether a value is an object of this package, such as a mesh or a task."""
    return top_level(type(value).__module__) == THIS_PACKAGE


class Origins:
    """Looks up where modules come from. `known` overrides that for some top-level modules."""

    def __init__(self, known: Mapping[str, Origin]) -> None:
        self._origins = {**known, "__main__": Origin.LOCAL}
        self._members: dict[str, dict[int, str]] = {}

    def of(self, module: object) -> Origin:
        name = top_level(module)
        if name not in self._origins:
            self._origins[name] = _origin(name)
        return self._origins[name]

    def is_imported(self, module: object) -> bool:
        """Returns whether a node imports a module instead of receiving it."""
        return self.of(module) in (Origin.STANDARD, Origin.PACKAGE)

    def import_path(self, value: Any) -> list[str] | None:
        """Returns the module and attributes that lead to a value, if a node can import it."""
        name = getattr(value, "__qualname__", None) if callable(value) else None
        for module in self._homes(value):
            found: object = sys.modules[module]
            path = name.split(".") if isinstance(name, str) else []
            if path and functools.reduce(_member, path, found) is value:
                return [module, *path]
            if module not in self._members:
                members = sorted(vars(found).items(), reverse=True)
                self._members[module] = {id(it): key for key, it in members if key != "_"}
            if (key := self._members[module].get(id(value))) and vars(found).get(key) is value:
                return [module, key]
        return None

    def owner_of(self, method: FunctionType | MethodType) -> tuple[object, str] | None:
        """Returns the object and the attribute that give a library's method, if its function has
        no import path, as that of a class method or a static method has not."""
        function = method.__func__ if isinstance(method, MethodType) else method
        if not isinstance(function, FunctionType) or not self.is_imported(function.__module__):
            return None
        if not self.is_imported(function.__globals__.get("__name__")) or self.import_path(function):
            return None
        *classes, name = function.__qualname__.split(".")
        if isinstance(method, MethodType):
            owner = method.__self__
        else:
            module: object = sys.modules.get(function.__module__)
            owner = functools.reduce(_member, classes, module)
        is_found = owner is not None and getattr(owner, name, None) == method
        return (owner, name) if is_found else None

    def _homes(self, value: Any) -> Iterator[str]:
        """Yields the modules that may export a value. Parents come first, because the private
        modules behind them change between versions."""
        homes: list[object] = [type(value).__module__]
        if callable(value):
            owner = type(getattr(value, "__self__", None))  # as for random.random
            homes = [getattr(value, "__module__", None), owner.__module__, *homes, "types"]
            homes += filter(sys.modules.__contains__, WITH_NAMELESS_FUNCTIONS)
        if isinstance(value, FunctionType):
            homes.append(value.__globals__.get("__name__"))
        for home in homes:
            if isinstance(home, str) and self.is_imported(home):
                parts = home.split(".")
                parents = (".".join(parts[: i + 1]) for i in range(len(parts)))
                yield from (parent for parent in parents if parent in sys.modules)


def _member(owner: object, name: str) -> object:
    return getattr(owner, "__dict__", {}).get(name)  # getattr would run a module's lazy imports.


def location(name: str) -> Path | None:
    """Returns the file or folder of a top-level module, if it has one."""
    try:
        spec = importlib.util.find_spec(name)
    except (ImportError, ValueError):  # The module was not created by an import.
        return None
    if spec is not None and spec.submodule_search_locations:
        return Path(next(iter(spec.submodule_search_locations)))
    return Path(spec.origin) if spec is not None and spec.has_location and spec.origin else None


def _origin(name: str) -> Origin:
    place = location(name)
    if name in sys.stdlib_module_names and (place is None or _is_standard(place.parent)):
        return Origin.STANDARD
    if place is None:
        return Origin.LOCAL if name in sys.modules else Origin.MISSING
    return Origin.PACKAGE if _has_installations(place.parent) else Origin.LOCAL


def _is_standard(folder: Path) -> bool:
    library = Path(os.__file__).parent
    return folder.name in ("lib-dynload", "DLLs") or folder.resolve() == library.resolve()


def _has_installations(folder: Path) -> bool:
    return folder.name in ("site-packages", "dist-packages") or any(folder.glob("*.dist-info"))


def submodules(package: ModuleType, mentioned: set[str]) -> Iterator[str]:
    """Yields the submodules that code may reach as attributes, as after `import urllib.parse`."""
    members = vars(package)
    for name in sorted(mentioned & members.keys()):
        module = members[name]
        dotted = f"{package.__name__}.{name}"
        if isinstance(module, ModuleType) and module.__name__ == dotted and dotted not in TOO_NEW:
            yield dotted
            yield from submodules(module, mentioned)
