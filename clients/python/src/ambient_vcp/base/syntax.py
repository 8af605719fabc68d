# SPDX-License-Identifier: Apache-2.0
"""Parses source code in one thread at a time."""

import ast
import threading

_parsing = threading.RLock()


def parse(source: str | bytes, feature_version: tuple[int, int] | None = None) -> ast.Module:
    """Like `ast.parse`, which can raise SystemError in Python 3.11 if two threads are in it."""
    with _parsing:
        return ast.parse(source, feature_version=feature_version)
