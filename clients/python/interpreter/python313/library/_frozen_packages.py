# SPDX-License-Identifier: Apache-2.0
"""Lets `importlib.resources`, `importlib.metadata` and `pkgutil` look into frozen packages.

Their paths begin with <frozen>, and cannot be opened like those of real files.
"""

import _imp
import sys
from collections.abc import Iterator
from importlib.machinery import BuiltinImporter, FrozenImporter, ModuleSpec
from typing import Any

ROOT = "<frozen>/"


def frozen_names() -> list[str]:
    """Returns the names of all frozen modules, and the paths of all data files."""
    names: list[str] = _imp._frozen_module_names()  # type: ignore[attr-defined]
    return names


def _path(text: str) -> Any:
    from _frozen_path import FrozenPath  # Few tasks need pathlib.

    return FrozenPath(text)


class Folder:
    """Finds the modules and the resources in a package's folder."""

    def __init__(self, path: str) -> None:
        if not path.startswith(ROOT[:-1]):
            raise ImportError("not a frozen package", path=path)
        self._path = path

    def files(self) -> Any:
        return _path(self._path)

    def find_spec(self, name: str, target: object = None) -> ModuleSpec | None:
        return FrozenImporter.find_spec(name) or BuiltinImporter.find_spec(name)

    def iter_modules(self, prefix: str = "") -> Iterator[tuple[str, bool]]:
        package = self._path[len(ROOT) :].replace("/", ".")
        for name in sorted({*frozen_names(), *sys.builtin_module_names}):
            parent, _, last = name.rpartition(".")
            if parent == package and not name.startswith(ROOT):
                yield prefix + last, _imp.is_frozen(name) and _imp.is_frozen_package(name)


def get_resource_reader(name: str) -> Folder:
    package = name if _imp.is_frozen_package(name) else name.rpartition(".")[0]
    return Folder(ROOT + package.replace(".", "/"))


def get_data(path: str) -> bytes:
    content: bytes = _path(path).read_bytes()
    return content


def find_distributions(context: Any) -> Iterator[object]:
    from importlib.metadata import PathDistribution, Prepared  # type: ignore[attr-defined]

    if context.path is not sys.path:  # The caller asks about particular folders.
        return
    for folder in _path(ROOT).iterdir():
        name = Prepared.normalize(folder.name.partition("-")[0])
        if folder.suffix == ".dist-info" and name == Prepared.normalize(context.name or name):
            yield PathDistribution(folder)


for _function in (get_resource_reader, get_data, find_distributions):
    setattr(FrozenImporter, _function.__name__, staticmethod(_function))
sys.path_hooks.insert(0, Folder)
