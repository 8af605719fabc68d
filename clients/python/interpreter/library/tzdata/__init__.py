# SPDX-License-Identifier: Apache-2.0
"""The time zone database that `zoneinfo` reads, served from the embedded wheel of tzdata."""

import importlib
import io
import sys
import zipfile
from importlib.machinery import ModuleSpec
from importlib.resources.abc import Traversable
from types import ModuleType

_WHEEL = zipfile.ZipFile(io.BytesIO(importlib.import_module("tzdata._wheel").BYTES))


class _Folder:
    """Gives `importlib.resources` the files of one package in the wheel."""

    def __init__(self, path: str) -> None:
        self._path = path

    def get_resource_reader(self, _: str) -> "_Folder":
        return self

    def files(self) -> Traversable:
        return zipfile.Path(_WHEEL, self._path + "/")


def _add_package(path: str) -> None:
    name = path.replace("/", ".")
    package = sys.modules.setdefault(name, ModuleType(name))
    package.__spec__ = ModuleSpec(name, _Folder(path), is_package=True)  # type: ignore[arg-type]
    package.__path__ = []


exec(_WHEEL.read("tzdata/__init__.py"))  # It defines the version numbers.
for _file in _WHEEL.namelist():
    if _file.endswith("/__init__.py"):
        _add_package(_file.removesuffix("/__init__.py"))
