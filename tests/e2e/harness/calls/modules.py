# SPDX-License-Identifier: Apache-2.0
"""Imports source code as the modules of a user."""

import importlib
import sys
from contextlib import contextmanager

import pytest


@contextmanager
def users_folder(folder):
    """Works in a folder, and yields a function that writes modules there and imports the first."""
    def load(source, **others):
        for name, text in {"study": source, **others}.items():
            (folder / f"{name}.py").write_text(text)
        importlib.invalidate_caches()
        return importlib.import_module("study")

    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.syspath_prepend(folder)
        patch.setattr(sys, "dont_write_bytecode", True)
        yield load
    for name, module in list(sys.modules.items()):
        if str(folder) in str(vars(module).get("__spec__")):
            del sys.modules[name]
