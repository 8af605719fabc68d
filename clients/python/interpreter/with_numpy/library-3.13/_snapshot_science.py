# SPDX-License-Identifier: Apache-2.0
"""Imports the packages that an interpreter of Python 3.13 has, for its snapshot."""

import importlib.util
import sys

import _snapshot_packages


def preload() -> object:
    """Imports the packages. Returns the capsule of numpy's global generator."""
    generator = _snapshot_packages.preload()
    sys.meta_path.remove(_snapshot_packages.ExtensionFinder)  # This Python needs no such help.
    for name in ("_snapshot_scipy", "_snapshot_sklearn"):
        if importlib.util.find_spec(name):
            importlib.import_module(name)
    # A task replaces only the generator's key, so nothing may remain of numbers drawn since.
    sys.modules["numpy.random"].seed(0)
    return generator
