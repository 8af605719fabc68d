# SPDX-License-Identifier: Apache-2.0
"""Which files make a model, and how items are batched. `vcp` embeds the same model_files.json."""

from __future__ import annotations

import json
from collections.abc import Iterable
from dataclasses import dataclass
from fnmatch import fnmatchcase
from importlib.resources import files

# The paths of a model's files, with their sizes where those are known.
FileSizes = dict[str, int | None]


@dataclass(frozen=True)
class Layout:
    about: str
    planning_export: str  # A program that exports this understands plans and batches.

    # Patterns for the files that such a program may get. No other file is ever sent.
    small_files: list[str]
    weights: list[str]

    # The files and the memory for any other program.
    unplanned_small_files: list[str]
    unplanned_weights: str
    searched_header_bytes: int  # the part of the weights that shows their types

    working_memory_mb: int  # for the tokenizer, the input and the intermediate results
    max_memory_mb: int
    planning_memory_factor: int  # memory for each byte of a plan's files
    large_item_memory_factor: int  # the same for an item beyond a batch's size
    max_outline_bytes: int
    max_batch_bytes: int
    max_batch_items: int
    max_tags: int  # of a task


LAYOUT = Layout(**json.loads((files("ambient_vcp") / "models" / "model_files.json").read_bytes()))


def matches(path: str, patterns: Iterable[str]) -> bool:
    """Returns whether a path matches one of the patterns as in a shell."""
    names = path.split("/")
    if "\\" in path or any(name.startswith(".") for name in names):
        return False
    split = (pattern.split("/") for pattern in patterns)
    return any(
        len(parts) == len(names) and all(map(fnmatchcase, names, parts, strict=True))
        for parts in split
    )
