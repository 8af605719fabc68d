# SPDX-License-Identifier: Apache-2.0
"""Imports the runtime's modules on a node. `runtime` makes one script of this file and their
sources, which is also the module `_ambient_vcp` of our interpreters."""

import sys
from collections.abc import Callable
from functools import cache
from importlib import import_module
from importlib.machinery import ModuleSpec
from types import CodeType, ModuleType

SOURCES: dict[str, str] = {}  # by module name; empty for a package

_preloaded: dict[str, ModuleType] = {}


@cache
def _code(name: str) -> CodeType:
    return compile(SOURCES[name], name, "exec", dont_inherit=True, optimize=2)


class Loader:
    def find_spec(self, name: str, *_: object) -> ModuleSpec | None:
        if name not in SOURCES:
            return None
        return ModuleSpec(name, self, is_package=not SOURCES[name])  # type: ignore[arg-type]

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        exec(_code(module.__name__), vars(module))


def preload() -> None:
    """Imports the modules for an interpreter's snapshot, and hides them from other programs."""
    sys.meta_path.insert(0, Loader())
    for name in SOURCES:
        try:
            import_module(name)
        except ModuleNotFoundError as error:
            if error.name not in ("numpy", "pandas"):
                raise
    del sys.meta_path[0]
    _preloaded.update((name, sys.modules.pop(name)) for name in SOURCES if name in sys.modules)


def _read_file(path: str) -> bytes:
    with open(path, "rb", buffering=0) as file:
        return file.read()


def main(read: Callable[[str], bytes] = _read_file) -> None:
    """Runs a call. `read` returns one of the files that calls share."""
    sys.meta_path.insert(0, Loader())
    sys.modules.update(_preloaded)
    import_module("ambient_vcp.guest").main(read)
