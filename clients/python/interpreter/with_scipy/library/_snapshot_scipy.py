# SPDX-License-Identifier: Apache-2.0
"""Imports the common parts of SciPy for the interpreter's snapshot."""

import importlib

PRELOADED = """
    constants fft integrate interpolate linalg ndimage optimize signal sparse sparse.csgraph
    sparse.linalg spatial special stats
    """.split()

for name in PRELOADED:
    importlib.import_module(f"scipy.{name}")
