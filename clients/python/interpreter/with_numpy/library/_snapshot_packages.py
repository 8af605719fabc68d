# SPDX-License-Identifier: Apache-2.0
"""Imports numpy, and pandas if it is present, for the interpreter's snapshot."""

import importlib.util
import sys
from importlib.machinery import BuiltinImporter, ModuleSpec

PRELOADED = """
    decimal numpy.ctypeslib numpy.fft numpy.linalg numpy.ma numpy.polynomial numpy.random numpy.rec
    """.split()


class ExtensionFinder:
    """Finds built-in modules inside packages, which Python 3.11 does not look for."""

    @staticmethod
    def find_spec(name: str, *_: object) -> ModuleSpec | None:
        return BuiltinImporter.find_spec(name)


def preload() -> object:
    """Imports the packages. Returns the capsule of numpy's global generator."""
    sys.meta_path.insert(0, ExtensionFinder)
    # numpy works without ctypes, but would try to use our stand-in.
    sys.modules["ctypes"] = None  # type: ignore[assignment]
    for name in PRELOADED:
        importlib.import_module(name)
    del sys.modules["ctypes"]
    if importlib.util.find_spec("_snapshot_pandas"):
        importlib.import_module("_snapshot_pandas")
    sys.modules["numpy"].__file__ = "<frozen>/numpy/__init__.py"  # numpy.testing needs a name.
    sys.modules["numpy.random"].seed(0)  # This drops the seed sequence, which tasks would share.
    return sys.modules["numpy.random"].get_bit_generator().capsule
