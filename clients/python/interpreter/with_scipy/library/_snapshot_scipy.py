# SPDX-License-Identifier: Apache-2.0
"""Imports the common parts of SciPy for the interpreter's snapshot."""

import importlib
import threading

PRELOADED = """
    constants fft integrate interpolate linalg ndimage optimize signal sparse sparse.csgraph
    sparse.linalg spatial special stats
    """.split()

threading.get_native_id = threading.get_ident  # WASI lacks it, and scipy.fft.set_backend needs it.

for name in PRELOADED:
    importlib.import_module(f"scipy.{name}")
