# SPDX-License-Identifier: Apache-2.0
"""Compares the caller's SciPy and scikit-learn with those of the interpreters.

The private attributes of an object mean something only to the version that wrote them, and the
checks in this folder hold only for the compiled code of the interpreters' versions.
"""

from __future__ import annotations

import importlib
import re

from ..packages.resolver import LINKED

PROJECTS = {"scipy": "scipy", "sklearn": "scikit-learn"}


def difference(package: str, on_node: object = None) -> str | None:
    """Describes how the versions of a package differ, with the remedy, or returns None if they
    agree. `on_node` is the version that a result names."""
    project = PROJECTS[package]
    expected = LINKED[project]
    if on_node not in (None, expected):
        shown = on_node if re.fullmatch(r"[\w.+]{1,40}", str(on_node)) else "of another version"
        return (
            f"the interpreter has {project} {shown}, but this package works with {project} "
            f"{expected}; use the interpreter that belongs to this package"
        )
    try:
        here = f"{project} {importlib.import_module(package).__version__}"
    except ImportError:
        here = f"no {project}"
    if here == f"{project} {expected}":
        return None
    return (
        f"nodes have {project} {expected}, but this Python has {here}; "
        f"run `pip install {project}=={expected}`"
    )
