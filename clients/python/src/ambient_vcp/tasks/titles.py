# SPDX-License-Identifier: Apache-2.0
"""Tags calls with their function and their job, by which the web page names and groups them.

A task's `name` stays the user's, because scripts cancel and delete tasks by it.
"""

from __future__ import annotations

import functools
from collections.abc import Mapping
from typing import Any

from ..base.reserved_tags import FUNCTION_TAG, JOB_TAG

MAX_TAGS, MAX_VALUE_BYTES = 16, 128  # the coordinator's limits


def title_of(function: Any) -> str:
    while isinstance(function, functools.partial) and not hasattr(function, "__name__"):
        function = function.func
    name = str(getattr(function, "__name__", type(function).__name__))
    printable = "".join(filter(str.isprintable, name))
    return printable.encode()[:MAX_VALUE_BYTES].decode(errors="ignore")


def with_title(options: dict[str, Any], title: str, job: str | None) -> dict[str, Any]:
    """Adds as many of the two tags as the user's own leave room for."""
    given = {} if options.get("tags") is None else options["tags"]
    if not isinstance(given, Mapping):  # The coordinator explains what is wrong.
        return options
    tags = {**given}
    for key, value in ((FUNCTION_TAG, title), (JOB_TAG, job)):
        if value and len(tags) < MAX_TAGS:
            tags.setdefault(key, value)
    return {**options, "tags": tags}
