# SPDX-License-Identifier: Apache-2.0
"""Repeats the warnings in the logs of calls. SciPy and scikit-learn use them to say that a result
is unreliable, and nobody reads the log of a call that succeeded."""

from __future__ import annotations

import builtins
import os
import re
import sys
import warnings

from ..base.errors import MeshWarning, log_once, warn, warn_of_difference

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

    def compare_filters(self, log: str) -> None:
        """Warns if a call went on after a warning that the program's filters make an error."""
        # These filters are for finding faults, and no result is meant to depend on them.
        if sys.warnoptions or "PYTEST_CURRENT_TEST" in os.environ:
            return
        for category, text in WARNING.findall(log):
            if _is_error(category, text):
                message = (
                    f"{self._name} went on after a {category}, which your warning filters make an "
                    "error; nodes lack them, so call warnings.simplefilter inside the function"
                )
                # A filter for all warnings must not cost the program its result.
                try:
                    warn_of_difference(message)
                except MeshWarning:
                    log_once(message)
                return


def _is_error(category: str, text: str) -> bool:
    """The log has only the name of a category, and most of those in packages are UserWarnings."""
    kind = getattr(builtins, category, UserWarning)
    for action, message, filtered, module, _ in warnings.filters:
        if getattr(filtered, "__name__", "") == category or issubclass(kind, filtered):
            if not module and (not message or message.match(text)):
                return action == "error"
    return False
