# SPDX-License-Identifier: Apache-2.0
"""The mesh in place of local worker processes. This file gives joblib the backend "vcp".

joblib has no plug-ins, and importing it here would slow down every program that does not use it.
So the backend is registered when both packages have been imported, in either order.
"""

from __future__ import annotations

import importlib.util
import sys
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import Any


def register() -> None:
    if hasattr(sys.modules.get("joblib"), "register_parallel_backend"):
        _register_with(sys.modules["joblib"])
    else:
        sys.meta_path.insert(0, _JoblibImport())


def _register_with(joblib: ModuleType) -> None:
    if hasattr(joblib, "register_parallel_backend"):  # A user's file may have this name.
        joblib.register_parallel_backend("vcp", _backend)


def _backend(**options: Any) -> Any:
    if not hasattr(sys.modules["joblib"], "parallel_config"):
        raise ImportError('the backend "vcp" needs joblib 1.3 or newer')
    from .backend import MeshBackend

    return MeshBackend(**options)


class _JoblibImport:
    """An import hook that lets the usual loader import joblib, and then registers the backend."""

    def __init__(self) -> None:
        self._is_searching = False
        self._loader: Any = None

    def find_spec(self, name: str, *_: object, **__: object) -> ModuleSpec | None:
        if name != "joblib" or self._is_searching:
            return None
        self._is_searching = True
        try:
            spec: Any = importlib.util.find_spec(name)
        finally:
            self._is_searching = False
        if spec is None or spec.loader is None:
            return None
        self._loader, spec.loader = spec.loader, self
        return spec  # type: ignore[no-any-return]

    def __getattr__(self, name: str) -> Any:
        return getattr(self._loader, name)

    def exec_module(self, module: Any) -> None:
        module.__loader__ = module.__spec__.loader = self._loader
        self._loader.exec_module(module)
        _register_with(module)
