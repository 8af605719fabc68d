# SPDX-License-Identifier: Apache-2.0
"""Repeats the warnings in the logs of calls. SciPy and scikit-learn use them to say that a result
is unreliable, and nobody reads the log of a call that succeeded."""

from __future__ import annotations

import re

from ..base.errors import warn

# Matches the first line of a warning. The log is untrusted, so this takes only printable text.
WARNING = re.compile(r"^[ -~]{1,300}?:\d+: (\w{0,60}Warning): ([ -~]{0,300})", re.MULTILINE)
MAX_CATEGORIES = 10


class NodeWarnings:
    """Shows the first warning of each category among a function's calls."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._categories: set[str] = set()

    def read(self, log: str) -> None:
        for category, text in WARNING.findall(log):
            if category not in self._categories and len(self._categories) < MAX_CATEGORIES:
                self._categories.add(category)
                warn(f"{self._name} warned on a node: {category}: {text.strip()}")
